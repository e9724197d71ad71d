#!/usr/bin/env bats

# Scripts go on working: on the same data and the same cluster the released
# programs and ours print the same to standard output, and exit alike.

load both

setup_file() {
	find_both
	tar -xf "$BATS_TEST_DIRNAME/format-1.tar.xz" -C "$BATS_FILE_TMPDIR"
}

setup() {
	cd "$BATS_FILE_TMPDIR" || return
}

# What `command` prints to standard output, and its status, with BIN first.
by() { # BIN
	local status=0
	PATH=$1:$PATH bash -c "$command" </dev/null 2>errors || status=$?
	printf 'exit %d\n' "$status"
}

# Run each line of standard input by both, one after the other.
same_by_both() {
	local command differs=
	while read -r command; do
		for _ in 1 2 3; do
			by "$OLD" >old
			by "$NEW" >new
			cmp -s old new && continue 2
			# These give each member only a second, and show one that lags.
			[[ $command == raft-status* || $command == raft-member*list ]] || break
		done
		printf 'not as before: %s\n' "$command"
		diff old new | head -n 6 | cut -c 1-200
		tail -n 2 errors
		differs=1
	done
	[ -z "$differs" ]
}

# The released programs pass control characters beyond ASCII to a pipe, which is wrong.
# Run a command, and escape these in its output.
escaped() {
	"$@" | perl -pe 's{\xc2[\x80-\x9f]|\xe2\x80[\xaa-\xae]|\xe2\x81[\xa6-\xa9]}
		{sprintf "\\x%*v02x", "\\x", $&}ge'
	return "${PIPESTATUS[0]}"
}

@test "programs: files are read as by the released ones" {
	export -f escaped
	same_by_both <<-'EOF'
		escaped raft-dump c/1
		raft-dump -J --all -i 2000:5000 c/1
		raft-dump -J -y noop,configuration c/2
		raft-dump -0 -n 100 c/3
		raft-dump --raw -i 1:9 saved.snap
		raft-dump --raw -n 1 c/1
		raft-dump --format='%i %t %y %T %s %n %x %b\n' -i -3000: c/1
		raft-dump --since=2026-12-20T22:16:41Z c/1
		raft-dump --until=2026-12-20T22:16:40Z --stats c/1
		escaped raft-dump c/1/log/*.seg
		raft-dump -i 99999 c/1
		raft-dump -i 9:3 c/1
		raft-dump --check c/1
		raft-dump --check c
		raft-dump --diff c/1 c/2
		raft-dump --diff c/1 nothing
		raft-dump --meta c/1
		raft-dump --meta -J c/2
		raft-dump --meta -J saved.snap
		raft-snapshot inspect saved.snap
		raft-snapshot inspect --verify saved.snap
		raft-snapshot -J inspect saved.snap
		raft-snapshot extract saved.snap
		raft-snapshot extract all.ndjson
		raft-snapshot restore saved.snap -D c --id=1 --cluster=1=h:1
		raft-append -J --print=all x
		raft-append -t 100ms -e 127.0.0.1:1 x
		raft-node serve --id=1 -D c/2 -l 127.0.0.1:0
		raft-node serve --sync=perhaps
	EOF
}

@test "programs: a cluster is spoken to as by the released ones" {
	cluster_start 3 --election-timeout-min=5s --election-timeout-max=9s
	seq 1000 | raft-append --session=first --print=none
	raft-status --wait=healthy
	raft-snapshot take
	same_by_both <<-'EOF'
		seq 1000 | raft-append --session=first
		seq 20 | raft-append --session=first --print=json
		seq 20 | raft-append --session=first --format='%i %r %d\n'
		seq 2 9 | raft-append --session=first
		raft-dump
		raft-dump -J --all
		raft-dump --raw -i -10:
		raft-dump --stale -n 3
		raft-dump --stats
		raft-dump -i 99999
		raft-dump --cluster=0123456789abcdef
		raft-member list
		raft-member -J list
		raft-member add -n 4 127.0.0.1:1
		raft-member add -n --voter 4 127.0.0.1:1
		raft-member remove -n 3
		raft-member remove 9
		raft-member promote 1
		raft-snapshot list
		raft-snapshot -J list
		raft-status --leader
		raft-status --check
		raft-status --is-leader -e "$(raft-status --leader)"
		raft-status | awk '{ print $1, $2, $3, $4, $5, $6, $7, $8, $9 }'
		raft-status -t 1s --wait=members=4
	EOF
}

@test "programs: odd input is taken as by the released ones" {
	cluster_start 1
	same_by_both <<-'EOF'
		printf 'no newline' | raft-append --print=none; raft-dump --raw -n 1
		printf '\n\na\n\n' | raft-append --print=none; raft-dump -J -n 4 | jq -c .data
		printf 'a\r\nb\r\n' | raft-append --print=none; raft-dump --raw -n 2
		printf 'a\0b\nc' | raft-append --print=none; raft-dump --raw -n 2
		printf 'a\nb\0\0c' | raft-append -0 --print=none; raft-dump -0 -n 3
		printf '\377\376\n\303\n' | raft-append --print=none; raft-dump -J -n 2 | jq -c '[.data, .base64]'
		printf 'a\n\nb' | raft-append -1 --print=none; raft-dump --raw -n 1
		raft-append --print=none '' -- -x; raft-dump -J -n 2 | jq -c .data
		head -c 1048577 /dev/zero | raft-append --print=none; raft-dump --raw -n 1 | wc -c
		raft-append -J --print=none <<<'{"data":"a","x":{"data":"b"}}'; raft-dump --raw -n 1
		raft-append -J --print=none <<<'{"data":"\u0000\ud83d\ude00"}'; raft-dump --raw -n 1
		raft-append -J --print=none <<<'{"base64":"AAE="}'; raft-dump --raw -n 1
		raft-append -J --print=none <<<'{}'
		raft-append -J --print=none <<<'{"data":7}'
		raft-append -J --print=none <<<'{"data":"a","data":"b"}'
		raft-append -J --print=none <<<'{"data":"a","base64":"AAE="}'
		raft-append -J --print=none <<<'{"base64":"?"}'
		raft-append -J --print=none <<<'["a"]'
		raft-append -J --print=none <<<'{"data":"a"'
		raft-append --session='a b' x
		raft-append -t soon x
		raft-append -e http:// x
		raft-dump -i x
		raft-dump -i 0:1
		raft-dump -i -0:
		raft-dump -i 18446744073709551616:
		raft-dump -n -1
		raft-dump --since=soon
		raft-dump --format='%q'
		raft-dump /dev/null
		raft-member add x 127.0.0.1:1
		raft-member add 9007199254740992 127.0.0.1:1
		raft-member remove ''
		raft-status --wait=strange
		raft-snapshot inspect /dev/null
		raft-snapshot extract /dev/zero | head -c 9
	EOF
}

# Prints the status of each of these requests.
say_statuses() {
	local -a request
	while read -ra request; do
		printf '%s %s\n' "$(curl -sS -m 20 -o /dev/null -w '%{http_code}' \
			"${request[@]:1}" "$RAFT_ENDPOINTS${request[0]}")" "${request[*]}"
	done
}

@test "programs: odd requests get the status of the released members" {
	local which
	local -x RAFT_CLUSTER_DIR
	cat >requests <<-'EOF'
		/v1/log?from=x
		/v1/log?from=0
		/v1/log?from=-1&limit=1
		/v1/log?from=9&to=3
		/v1/log?from=99999
		/v1/log?limit=-1
		/v1/log?limit=1&limit=2
		/v1/log?level=odd
		/v1/log?%
		/v1/log/
		/v1/log/0
		/v1/log/x
		/v1/log/99999
		/v1/log/18446744073709551616
		/v1/../v1/status --path-as-is
		//v1/status
		/V1/status
		/v1/status/
		/v1/status -X DELETE
		/v1/log -X PATCH
		/v1/log -X DELETE
		/v1/log -d x -H Raft-Cluster:0123456789abcdef
		/v1/log -d x -H Raft-Cluster:x
		/v1/log -d x -H Raft-Wait-Ms:x
		/v1/log -d x -H Idempotency-Key:x
		/v1/log -d x -H Idempotency-Key:s/0
		/v1/log -d x -H Content-Encoding:gzip
		/v1/log -d x -H Host:example.org
		/v1/log -d x -H Origin:http://example.org
		/v1/log -d {} -H Content-Type:application/x-ndjson
		/v1/log -d {"data":7} -H Content-Type:application/x-ndjson
		/v1/members -d x
		/v1/members -d {}
		/v1/members -d {"id":0,"url":"http://127.0.0.1:1"}
		/v1/members/x -X DELETE
		/v1/members/9 -X DELETE
		/v1/leader/transfer -d {"to":9}
		/v1/snapshots/x
		/v1/snapshots/9-9
		/v1/peer/vote -d {}
		/v1/peer/append -d x
	EOF
	for which in OLD NEW; do
		RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/$which
		PATH=${!which}:$PATH cluster_start 1
		say_statuses <requests >"$which.said"
		raft-cluster down
	done
	diff OLD.said NEW.said
}

@test "programs: raft-once shares its jobs with that of 458e4b4" {
	local old since
	old=$(sh "$BATS_TEST_DIRNAME/build.sh" 458e4b4)/raft-once
	cluster_start 1
	run -7 "$old" --every=1d a -- sh -c 'exit 7'
	run -7 raft-once --every=1d a -- true
	run -2 raft-once --check a
	raft-once --force a -- true
	"$old" --every=1d a -- false
	run -7 raft-once --every=1d --grace=1h b -- sh -c 'exit 7'
	run -7 "$old" --every=1d b -- true
	"$old" --every=1d --tries=2 b -- true
	raft-once --every=1d b -- false
	raft-once --check=1d b
	# A forced run does not cancel the scheduled one of an older host.
	since=$(date -u -d -13hours +%FT%T.000Z)
	curl -fsS -X PUT "$(url_of 1)/v1/keys/@once/c?reserved=1" \
		--data-binary "failed web1 status=1 try=1 since=$since"
	raft-once --force c -- true
	[ "$("$old" --every=1d c -- echo ran)" = ran ]
}

@test "programs: released members show their groups, and are named by --work" {
	OLD=$(sh "$BATS_TEST_DIRNAME/build.sh" 458e4b4)
	PATH=$OLD:$PATH cluster_start 1
	seq 5 | raft-append --print=none
	"$OLD/raft-each" -g all --drain -- true
	same_by_both <<<'raft-status --groups'
	grep '^all ' new
	run -7 raft-status --work
	[[ $output == *'member 1 at 127.0.0.1:'*' has an older version'* ]]
}
