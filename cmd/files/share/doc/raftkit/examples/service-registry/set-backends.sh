#!/bin/sh
set -eu
umask 077
cd /etc/haproxy
cat base.cfg - >haproxy.new <<end

frontend loaded
  mode http
  bind /run/haproxy-loaded.sock
  monitor-uri /$$
listen web
  bind :80
  retries 3
  option redispatch 1
end
awk -F'\t' '
BEGIN {
    byte = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])"
    address = "^" byte "[.]" byte "[.]" byte "[.]" byte
    address = address ":[1-9][0-9]*$"
}
$2 !~ address || substr($2, index($2, ":") + 1) + 0 > 65535 {
    print "not an address: " $0 | "cat >&2"
    next
}
!seen[$2]++ { print "  server", $2, $2, "check" }
' >>haproxy.new
haproxy -c -f haproxy.new
mv haproxy.new haproxy.cfg
systemctl reload-or-restart haproxy
# HAProxy may ignore a reload. Fail unless it runs this file.
curl -fs --retry 3 --retry-all-errors -m 10 -o /dev/null \
    --unix-socket /run/haproxy-loaded.sock "localhost/$$"
