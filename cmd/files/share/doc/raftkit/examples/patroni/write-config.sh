#!/bin/sh
umask 077
# shellcheck disable=SC2012 # ls sorts the versions.
cat >/etc/patroni/config.yml <<end
scope: main
name: "$(hostname)"
raftkit: {tls: /etc/patroni/tls}
restapi:
  listen: 0.0.0.0:8008
  connect_address: $(hostname):8008
  authentication: {username: patroni, password: secret1}
bootstrap:
  initdb: [data-checksums, encoding: UTF8]
  dcs:
    ttl: 20
    loop_wait: 5
    retry_timeout: 5
    synchronous_mode: true
    postgresql: {use_pg_rewind: true}
postgresql:
  listen: 0.0.0.0:5432
  connect_address: $(hostname):5432
  bin_dir: $(ls -dv /usr/lib/postgresql/*/bin | tail -n 1)
  data_dir: /var/lib/postgresql/patroni
  pgpass: /var/lib/postgresql/patroni.pgpass
  authentication:
    superuser: {username: postgres, password: secret2}
    replication: {username: replicator, password: secret3}
  pg_hba:
    - host all all samenet scram-sha-256
    - host replication replicator samenet scram-sha-256
end
