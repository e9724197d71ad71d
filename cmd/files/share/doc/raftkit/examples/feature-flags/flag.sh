#!/bin/sh
tls=/etc/flags-tls
for member in host1 host2 host3; do
    flags=$(curl -sf -m 3 --cacert $tls/ca.pem \
        --cert $tls/cert.pem --key $tls/key.pem \
        "https://$member:7400/v1/keys/flags") || continue
    printf %s "$flags" |
        jq -es --arg f "$1" '.[0][$f] == true' >/dev/null
    exit
done
echo "flag: cannot read the flags" >&2
exit 2
