#!/usr/bin/env bats
# kept.bats - every way of reading gets the entries that retention keeps; see kept.c

load examples

setup() {
	provide_library
	cluster_start 1 '--keep=logs/*=30d,20GiB --keep=ledger=forever'
}

dump() { # OPTION...
	raft-dump -q -J -k ledger "$@"
}

kept() { # WAY FROM TO LAST [PATH]
	"$LIBRARY_TESTS/kept" "$@"
}

python_follow() { # START
	python3 -c 'import raftkit, sys
for e in raftkit.Client().follow("ledger", start=int(sys.argv[1])):
    print(e.index, e.key, e.time, e.data)
    if e.data == b"35":
        break' "$1"
}

# Exit 3 for status 410, as the programs do.
get() { # PATH
	local status
	status=$(curl -sS -o body -w '%{http_code}' "$RAFT_ENDPOINTS/v1/log$1")
	[ "$status" != 410 ] || return 3
	[ "$status" = 200 ] && grep . body
}

get_pages() {
	local from='' kept=0
	while curl -sSf -D headers -o page "$RAFT_ENDPOINTS/v1/log?key=ledger&limit=7$from" &&
		[ -s page ]; do
		cat page
		[ "$kept" != 0 ] || kept=$(tr -d '\r' <headers | sed -n 's/^Raft-First: //p')
		from="&from=$(($(tail -n 1 page | jq .index) + 1))&kept=$kept"
	done
}

append_ledger() { # FIRST LAST
	seq "$1" "$2" | sed 's|.*|ledger=&\nlogs/web=line &|' | raft-append --print=none -K=
}

save() {
	mkdir -p backups
	raft-snapshot save -q plain.snap >/dev/null
	mv "$(raft-backup -q -z backups)" packed.zst
}

# A command, and what it gives once 30 of the 35 entries have only copies: `all' that it gave
# before, or an exit status.
ways() {
	cat <<-end
		get '?key=ledger'                          | all
		get '?key=ledger&raw'                      | all
		get '?key=ledger&since=2020-01-01T00:00Z'  | all
		get '?key=ledger&follow=1&to=$end'         | all
		get '?key=ledger&wait=1s'                  | all
		get '?key=ledger&from=-9999'               | all
		get '?key=ledger&from=$tenth'              | all
		get '?key=ledger&from=$tenth&follow=1&to=$end' | all
		get '?key=ledger&from=1'                   | =3
		get '?key=l*&from=$tenth'                  | =3
		get /$tenth                                | all
		get /$((tenth + 1))                        | =3
		get_pages                                  | all
		kept read 0 0 0                            | all
		kept read 0 $tenth 0                       | all
		kept read 0 0 12                           | all
		kept read 0 $tenth 3                       | all
		kept read -9999 0 0                        | all
		kept read $tenth 0 0                       | all
		kept read $tenth 0 12                      | all
		kept read $tenth $tenth 0                  | all
		kept fetch 0 $end 0                        | all
		kept fetch $tenth $end 0                   | all
		kept follow 0 $end 0                       | all
		kept follow 0 $end 12                      | all
		kept follow $tenth $end 0                  | all
		kept skip 1 $end 0                         | all
		python_follow 0                            | all
		dump                                       | all
		dump -n 12                                 | all
		dump -i $tenth                             | all
		dump -i $tenth:                            | all
		dump -i -9999:                             | all
		dump -f -i :$end                           | all
		dump --since=1h --stats -y data >s && jq .entries s | all
		kept file 0 0 0 $RAFT_CLUSTER_DIR/1        | all
		kept tail 0 $end 0 $RAFT_CLUSTER_DIR/1     | all
		kept file 0 0 12 plain.snap                | all
		kept file -9999 0 0 plain.snap             | all
		kept file $tenth $tenth 0 plain.snap       | all
		kept file $tenth 0 0 plain.snap            | =3
		dump $RAFT_CLUSTER_DIR/1                   | all
		dump plain.snap                            | all
		dump packed.zst                            | all
		dump -n 12 packed.zst                      | all
	end
}

@test "kept: every way of reading gives what it gave before, or fails" {
	local tenth end command expected status row=0
	append_ledger 1 15
	tenth=$(raft-dump -J -k ledger | jq 'select(.data == "10").index')
	append_ledger 16 30
	cut=$(raft-append -k logs/web 'the first that stays')
	append_ledger 31 35
	end=$(raft-dump -J -k ledger -n 1 | jq .index)
	save
	ways | sed 's/ *| */|/' >rows
	while IFS='|' read -r command expected; do
		((++row))
		eval "$command" >"before.$row" </dev/null
		[ -s "before.$row" ]
	done <rows
	# Two steps leave the copies apart, with entries in between.
	raft-forget -q --before="$tenth"
	raft-append -k logs/web between
	raft-forget -q --before="$cut"
	save
	row=0
	while IFS='|' read -r command expected; do
		status=0
		eval "$command" >after </dev/null || status=$?
		echo "$command: status $status, $(wc -l <after) lines; expected $expected"
		((++row))
		case $expected in
		all) [ "$status" = 0 ] && cmp after "before.$row" ;;
		*) [ "=$status" = "$expected" ] && [ ! -s after ] ;;
		esac || return
	done <rows
}

@test "kept: a follower that skips gets what is kept, and then hears of the gap" {
	local cut end
	append_ledger 1 3
	cut=$(raft-append -k logs/web 'the first that stays')
	end=$(raft-append -k ledger 4)
	raft-forget -q --before="$cut"
	KEPT_KEY='l*' run -3 kept follow 2 "$end" 0
	KEPT_KEY='l*' run -0 --separate-stderr kept skip 2 "$end" 0
	[ "$stderr" = "reset $((cut - 1))" ]
	[ "$(jq -r .data <<<"$output" | paste -sd ,)" = '1,2,3,the first that stays,4' ]
}
