#!/usr/bin/env bats

# What 0.6.0 wrote. In 0.6.0.tar.xz:
#
#   alone          a sole voter with the lines that were shipped; it was killed
#   logs, ship     files that were in /var/log, and their states of raft-ship, version 1:
#                    rotated      converted from 0.5.0; half a line is held back
#                    unconfirmed  converted; a pending batch in the session of 0.5.0
#                    copied       converted; a message that is not printed yet
#                    pending      a pending batch that the log already has
#                    unsent       a pending batch that only the state has
#                    long         files of more than 8 KiB, and a skipped archive
#                    dated-*.log  a pattern
#                    linked/app   a link in the path, so the state has two names
#   queue          a sole voter with authors, and jobs that are empty, binary, of two
#                  lines, without a key, or retried
#   expected/jobs  the input that raft-each gave its commands for these jobs
#
# The states are used byte for byte. The unpacked files have other inodes, so only the
# hashes of their content tell where they continue.

# shellcheck disable=SC2016 # The command's own shell expands them.

load sample

# A state has the paths of its files, so raft-ship must find `logs' at /var/log.
SHIP=(unshare --map-root-user --mount sh -c
	'mount --bind logs /var/log && exec raft-ship --state=ship "$@"' sh)

setup() {
	unpack 0.6.0
}

ship() { # NAME
	"${SHIP[@]}" -k "${1%%[-/]*}" "/var/log/$1"
}

has_lines() { # KEY COUNT
	[ "$(lines_of "$1")" = "$(seq -s , "$2")" ]
}

@test "0.6.0: converted and pending states of raft-ship go on, and repeat no line" {
	local name
	needs_namespaces
	serve_alone alone
	run -3 ship copied
	printf '\n6\n' >>logs/rotated
	printf '5\n6\n' | tee -a logs/{unconfirmed,copied,pending}
	for name in rotated unconfirmed copied pending; do
		ship "$name"
		has_lines "$name" 6
	done
}

@test "0.6.0: raft-ship goes on in compressed files, with a pattern, and behind a changed link" {
	needs_namespaces
	serve_alone alone
	echo 6001 >>logs/long
	mv logs/long.2.gz logs/long.3.gz
	mv logs/long.1 logs/long.2
	mv logs/long logs/long.1
	gzip logs/long.2 logs/long.1
	echo 6002 >logs/long
	ship long
	has_lines long 6002

	echo 5 >>logs/dated-20270102.log
	echo 6 >logs/dated-20270103.log
	ship 'dated-*.log'
	has_lines dated 6

	echo 5 >>logs/linked/app
	mkdir logs/second
	ln -sfn second logs/linked
	echo 6 >logs/linked/app
	ship linked/app
	has_lines linked 6
}

@test "0.6.0: a pending batch goes only to its cluster, and again only with the file resend" {
	needs_namespaces
	serve_alone other
	run -8 ship unsent
	stop_all
	serve_alone alone
	rm logs/unsent
	run -3 ship unsent
	[ "$(lines_of unsent)" = a,b,c,d ]
	touch "$(echo ship/pending.*)/resend"
	ship pending
	[ "$(lines_of pending)" = 1,2,3,4,3,4 ]
}

@test "0.6.0: raft-ship refuses a damaged state, and one of an unknown version" {
	needs_namespaces
	serve_alone alone
	sed -i '1s/state 1/state 9999/' ship/rotated.*/state
	run -9 ship rotated
	echo 5 >>"$(echo ship/copied.*)/state"
	run -9 ship copied
}

# A run of 0.6.0 locks the file `lock', and a follower also locks the directory.
@test "0.6.0: raft-ship respects the locks of a released run and follower, and holds them" {
	local dir command=("${SHIP[@]}" -k pending /var/log/pending)
	needs_namespaces
	serve_alone alone
	dir=$(echo ship/pending.*)
	run -124 flock "$dir/lock" timeout 3 "${command[@]}"
	run -1 flock "$dir" flock "$dir/lock" timeout 120 "${command[@]}"
	[[ $output == *'raft-ship -f'* ]]
	"${command[@]}" -f 2>follower.trace 3>&- &
	pids+=("$!")
	echo 5 >>logs/pending
	wait_for has_lines pending 5
	run -1 flock -ns "$dir" true
	run -1 flock -n "$dir/lock" true
}

print_inputs() { # BATCH OPTION...
	echo "== --batch=$*"
	raft-each -q -g "group$((++groups))" --batch="$1" "${@:2}" --drain -- \
		sh -c 'echo "<$RAFT_INDEX>"; cat'
}

@test "0.6.0: raft-each -J and --format give commands the same input" {
	local batch groups=0
	serve_alone queue
	{
		for batch in 1 4; do
			print_inputs "$batch" --json
			print_inputs "$batch" '--format=%i %y %T %s %k %u %d %x %b %%\t\\\x41\0\n'
			print_inputs "$batch" --format=%i
			print_inputs "$batch" --format=%i --newline
		done
		echo '== jobs that are retried'
		raft-each -q -g again -k again -J --drain -- cat
	} >inputs
	diff -a expected/jobs inputs
}

@test "0.6.0: the request of a released worker for a large batch gets all of it" {
	local query='authors=1&level=leader&keys=1&key=large&from=1&to=99999&type=data,delete'
	serve_alone queue
	seq -f %0100.0f 40000 | raft-append -k large --print=none
	curl -sSf -o body "$RAFT_ENDPOINTS/v1/log?$query&limit=39000&wait=0ms&partial=1&stream=1"
	[ "$(grep -c '^{"index"' body)" -eq 39000 ]
}
