#!/bin/bash
set -eu -o pipefail
key=app.json file=/etc/app.json
check() { python3 -m json.tool "$1" >/dev/null; }
copy=$(mktemp)
trap 'rm "$copy"' EXIT

case ${1-} in
put) # FILE REASON
    cat <"$2" >"$copy"
    check "$copy"
    { printf '%s\n' "${3//$'\n'/ }"; cat "$copy"; } |
        raft-append -1 -k $key ;;
log)
    raft-dump -q -k $key --format='%i %T [%u] %b\n' >"$copy"
    while IFS= read -r line; do
        echo "${line% *} $(base64 -d <<<"${line##* }" |
            head -n 1 | tr -d '[:cntrl:]')"
    done <"$copy" ;;
show) # INDEX
    raft-dump -k $key -i "$2" --raw | tail -n +2 ;;
back) # INDEX
    "$0" show "$2" >"$copy"
    "$0" put "$copy" "back to $2" ;;
install)
    umask 077
    [ ! -e $file ] || cp -p $file $file.new  # Its owner and mode.
    tail -n +2 >$file.new
    check $file.new
    sync $file.new
    mv $file.new $file
    systemctl try-reload-or-restart app ;;
*)
    echo 'usage: appconf put FILE REASON | log | show N | back N' >&2
    exit 2
esac
