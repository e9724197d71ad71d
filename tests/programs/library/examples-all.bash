# examples-all.bash - the tests of the programs in share/doc/raftkit/examples/client
#
# All languages pass the same ones. Each has a file, so that they wait side by side.

load examples
load ../awkward

NAMES='never-twice table only-one store'

# Build them as their first lines say.
build() { # EXTENSION
	local name
	cp "$EXAMPLES"/*.* .
	for name in $NAMES; do
		if [ "$1" = py ]; then
			provide "$name" "python3 $name.py"
			mv "bin/$name" .
		else
			sh -ec "$(grep -m 1 -o $'\tc[c+].*' "$name.$1")"
		fi
		[ -x "$name" ]
	done
}

# Run COMMAND in the background, with its output in FD.out. What is written to the
# descriptor FD, from 5 to 8, is its input. Sets pids[FD].
start() { # FD COMMAND [ARG...]
	rm -f "$1.in"
	mkfifo "$1.in"
	"${@:2}" >"$1.out" <"$1.in" 3>&- 5>&- 6>&- 7>&- 8>&- &
	pids[$1]=$!
	eval "exec $1>$1.in"
}

# End its input, and wait for it.
finish() { # FD [STATUS]
	local status=0
	eval "exec $1>&-"
	wait "${pids[$1]}" || status=$?
	[ "$status" -eq "${2:-0}" ]
}

has_more_lines() { # FILE COUNT
	[ "$(wc -l <"$1")" -gt "$2" ]
}

answers() { # FD LINE ANSWER
	local before
	before=$(wc -l <"$1.out")
	printf '%s\n' "$2" >&"$1"
	wait_for has_more_lines "$1.out" "$before" && [ "$(tail -n 1 "$1.out")" = "$3" ]
}

invoices() { # [OPTION...]
	raft-dump --raw "$@" | grep -c '^invoice'
}

never_twice() {
	local count before
	start 5 ./never-twice 1000000000
	wait_for invoices
	kill -KILL "${pids[5]}"
	finish 5 137
	count=$(($(invoices) + 100))

	start 5 ./never-twice "$count"
	start 6 ./never-twice "$count"
	raft-cluster kill leader
	finish 5
	finish 6
	raft-dump --raw | cmp - <(seq -f 'invoice %.0f' "$count")

	# It does not send again what the cluster has.
	before=$(invoices --all)
	./never-twice "$count"
	[ "$(invoices --all)" -lt $((before + count)) ]
	eval "$(raft-cluster up)"
}

table() {
	# The first answer already comes from the whole table.
	[ "$(echo config/color | ./table)" = '(none)' ]
	seq -f 'config/%.0f=x' 1000 | raft-append -K = --print=none
	raft-append -K = config/color=red other=x
	start 5 ./table
	answers 5 config/color red
	answers 5 $'config/1000\r' x
	answers 5 other '(none)'

	raft-append -k config/color blue
	wait_for answers 5 config/color blue
	raft-append -k config/1 --delete
	wait_for answers 5 config/1 '(none)'
	raft-cluster pause all
	answers 5 config/color blue
	raft-cluster resume all

	# A deletion is forgotten before the program has seen it.
	kill -STOP "${pids[5]}"
	raft-cluster restart all 5>&-
	raft-append -k config/2 --delete
	raft-forget --yes --before="$(raft-append x)"
	kill -CONT "${pids[5]}"
	wait_for answers 5 config/2 '(none)'
	answers 5 config/color blue
	finish 5
}

report_is() { # LINE...
	[ "$(raft-dump --raw -k report)" = "$(printf '%s\n' "$@")" ]
}

only_one() {
	local pid
	seq 20 | ./only-one 3>&- &
	pid=$!
	seq 20 | ./only-one
	wait "$pid"
	report_is {1..20} {1..20}
}

# A holder that hangs loses the lock, and cannot write afterwards. COMMAND runs while
# the lease expires.
only_one_hangs() { # COMMAND [ARG...]
	start 8 ./only-one
	echo first >&8
	wait_for report_is {1..20} {1..20} first
	kill -STOP "${pids[8]}"
	"$@"
	echo second | ./only-one
	echo late >&8
	kill -CONT "${pids[8]}"
	finish 8 7
	report_is {1..20} {1..20} first second
}

store() {
	local id members=''
	local -x RAFT_ENDPOINTS=unix:$PWD/nobody
	run -2 ./store
	start 5 ./store alone
	answers 5 motd '(none)'
	answers 5 motd=a=b ok
	run -7 ./store alone </dev/null
	kill -KILL "${pids[5]}"
	finish 5 137
	[ "$(echo motd | ./store alone)" = a=b ]

	for id in 5 6 7; do
		members+=${members:+,}$id=127.0.0.1:$(free_port)
	done
	for id in 5 6 7; do
		start "$id" ./store "data$id" "$id" "$members"
	done
	answers 5 motd=one ok
	answers 6 motd one
	answers 7 motd one
	kill -KILL "${pids[5]}"
	finish 5 137
	answers 6 motd=two ok
	[ "$(echo motd | ./store data5 5 "$members")" = two ]
	finish 6
	finish 7
}

# Each line of the awkward entries comes back unchanged, as does one with a CR inside.
awkward_lines() {
	local file
	awkward_entries set
	printf 'a\rb' >set/cr
	rm set/{two-lines,crlf}
	for file in set/*; do
		cat "$file" <(echo) >>wanted
		raft-append --one -k "config/$file" --print=none <"$file"
		cat <(printf '%s=' "$file") "$file" <(echo) >>writes
	done
	printf 'config/%s\n' set/* | ./table | cmp - wanted
	[ "$(printf 'config/color\0x\n%0300d\n' 0 | ./table)" = $'(none)\n(none)' ]
	./store awkward <writes
	printf '%s\n' set/* | ./store awkward | cmp - wanted
	./only-one <wanted
	raft-dump -k report --raw | tail -n "$(wc -l <wanted)" | cmp - wanted
}

all_work() { # EXTENSION
	local name
	build "$1"
	for name in never-twice table only-one; do
		RAFT_TIMEOUT=1s RAFT_ENDPOINTS=unix:$PWD/nobody run -4 "./$name" <<<x
		[[ $output == *nobody* ]]
	done
	cluster_start 3
	never_twice
	table
	only_one
	only_one_hangs store
	awkward_lines
}
