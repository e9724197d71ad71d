#!/bin/sh
# shellcheck disable=SC2016 # The inner shell expands these.
exec raft-each -g factor -k numbers --arg -- sh -ec '
    line=$(factor -- "${1#* }")
    raft-append -k "result/${1%% *}" --print=none -- "$line"' sh
