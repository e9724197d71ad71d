#!/bin/sh
set -eu
umask 077
cd /var/lib/app
if [ -e db/app.db ]; then
    rm -rf previous
    mv db previous
fi
rm -rf db
litestream restore /var/lib/app/db/app.db
trap : TERM
litestream replicate -exec /usr/local/bin/app || true
litestream replicate -once
