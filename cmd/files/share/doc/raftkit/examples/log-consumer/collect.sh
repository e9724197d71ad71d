#!/bin/bash
set -eu -o pipefail
umask 077
awk -F '\t' -v q="'" '
    BEGIN {
        print "BEGIN IMMEDIATE; CREATE TABLE IF NOT EXISTS"
        print "lines (id INTEGER PRIMARY KEY, time, key, line);"
    }
    {
        gsub(q, q q, $3)
        print "INSERT OR IGNORE INTO lines VALUES (" $1 ","
        print q $2 q "," q $3 q ", CAST(x" q $4 q " AS TEXT));"
    }
    END { print "COMMIT;" }
' | sqlite3 -bail -cmd '.timeout 60000' /srv/logs.db
