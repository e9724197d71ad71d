#!/bin/sh -e
case $(hostname) in
host1) id=1 ;;
host2) id=2 ;;
host3) id=3 ;;
*) echo "$(hostname) is not a member" >&2; exit 2 ;;
esac
tls=/var/lib/raftkit/tls
if [ ! -e $tls ]; then
    rm -rf $tls.new
    install -d -m 700 $tls.new
    cp -RL /srv/secrets/ca/. $tls.new
    test -s $tls.new/tokens
    raft-cert member $tls.new $id "$(hostname)"
    mv $tls.new/member-$id/cert.pem $tls.new/member-$id/key.pem \
        $tls.new
    rm -r $tls.new/member-$id
    chmod -R u+w,go= $tls.new
    chown -R raftkit: $tls.new
    sync
    mv $tls.new $tls
fi
cat >/etc/raftkit/$id.conf <<end
cluster = 1=host1:7400,2=host2:7400,3=host3:7400
listen = 0.0.0.0:7400
tls = $tls
require-tls = yes
authors = yes
end
cat >/etc/raftkit/client.conf <<end
endpoints = unix:/run/raftkit/,host1,host2,host3
tls = $tls
end
systemctl start raftkit@$id
