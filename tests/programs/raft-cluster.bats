#!/usr/bin/env bats

load helpers

alive() { # ID
	! dead "$1"
}

dead() { # ID
	flock -n "$RAFT_CLUSTER_DIR/$1.lock" true
}

@test "raft-cluster: without a command says how it is used and exits 2" {
	run -2 --separate-stderr raft-cluster
	[ -z "$output" ]
	[[ $stderr == usage:* ]]
}

@test "raft-cluster: --help goes to standard output" {
	run -0 --separate-stderr raft-cluster --help
	[[ $output == usage:* ]]
	[ -z "$stderr" ]
}

@test "raft-cluster: --version names this program" {
	run -0 raft-cluster --version
	[ "$output" = "raft-cluster $(raft-node --version | cut -d ' ' -f 2-)" ]
}

@test "raft-cluster: an unknown option or count exits 2" {
	run -2 --separate-stderr raft-cluster up -x
	[[ $stderr == $'raft-cluster: unknown option -x\nusage: '*$'\nTry \'raft-cluster --help\'.' ]]
	run -2 raft-cluster up --size=3
	[[ $output == 'raft-cluster: unknown option --size'$'\n'usage:* ]]
	run -2 raft-cluster up -n
	[[ $output == 'raft-cluster: option -n needs a value'$'\n'usage:* ]]
	run -2 raft-cluster start
	[[ $output == "raft-cluster: unknown command 'start'"$'\n'usage:* ]]
	run -2 raft-cluster up --count
	[[ $output == 'raft-cluster: option --count needs a value after ='* ]]
	run -2 raft-cluster up -n 0
	run -2 raft-cluster up -n three
	[ ! -e "$RAFT_CLUSTER_DIR" ]
}

@test "raft-cluster: options have long names" {
	local dir=$BATS_TEST_TMPDIR/long
	raft-cluster run --encrypt --count=1 --dir="$dir" --node-options=--sync=off -- true
	[ "$(wc -l <"$dir/members")" -eq 1 ]
	[ -e "$dir/tls/ca.pem" ]
	grep -qx -e --sync=off "$dir/options"
}

@test "raft-cluster: a directory without a cluster exits 3" {
	run -3 raft-cluster status
	run -3 raft-cluster down -d "$BATS_TEST_TMPDIR"
}

@test "raft-cluster: up refuses a directory that holds something else" {
	mkdir "$RAFT_CLUSTER_DIR"
	touch "$RAFT_CLUSTER_DIR/other"
	run -2 raft-cluster up
	[ "$(ls -A "$RAFT_CLUSTER_DIR")" = other ]
}

@test "raft-cluster: up begins a cluster in an empty directory" {
	mkdir "$RAFT_CLUSTER_DIR"
	cluster_start 1
	raft-append x
}

@test "raft-cluster: up refuses another program than the cluster's own" {
	cluster_start 1
	run -2 --separate-stderr raft-cluster up -- cat
	[[ $stderr == *'does not serve that program'* ]]
	export RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/cat
	raft-cluster up -n 1 -- sed -u 's/^/a  b /'
	raft-cluster up -- sed -u 's/^/a  b /'
	run -2 raft-cluster up -- sed -u 's/^/a b /'
	raft-cluster kill all
	RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/cluster
}

# Every file there, as any may lead to a command.
# bats test_tags=full
@test "raft-cluster: files of another user are neither run nor printed" {
	[ "$(id -u)" -eq 0 ] || skip 'only root can give files away'
	cluster_start 1
	for file in "$RAFT_CLUSTER_DIR" "$RAFT_CLUSTER_DIR"/*; do
		chown nobody "$file"
		for verb in up env down status 'kill all'; do
			# shellcheck disable=SC2086 # Words.
			run -2 --separate-stderr raft-cluster $verb
			case $verb in
			up | env) [ "$output" = $'export RAFT_ENDPOINTS=unix:/dev/null/raft-cluster-has-failed\nfalse' ] ;;
			*) [ -z "$output" ] ;;
			esac
			[[ $stderr == *"$file belongs to nobody: run this as nobody"* ]]
		done
		run -2 raft-cluster run -d "$RAFT_CLUSTER_DIR" -- true
		chown root "$file"
	done
	alive 1
}

# bats test_tags=full
@test "raft-cluster: links to and of another user are not followed" {
	[ "$(id -u)" -eq 0 ] || skip 'only root can give files away'
	cluster_start 1
	ln -s "$RAFT_CLUSTER_DIR" "$BATS_TEST_TMPDIR/link"
	raft-cluster env -d "$BATS_TEST_TMPDIR/link"
	chown -h nobody "$BATS_TEST_TMPDIR/link"
	run -2 raft-cluster env -d "$BATS_TEST_TMPDIR/link"
	mv "$RAFT_CLUSTER_DIR/options" "$BATS_TEST_TMPDIR/options"
	ln -s "$BATS_TEST_TMPDIR/options" "$RAFT_CLUSTER_DIR/options"
	raft-cluster env
	chown nobody "$BATS_TEST_TMPDIR/options"
	run -2 raft-cluster env
	rm "$RAFT_CLUSTER_DIR/options"
}

@test "raft-cluster: addresses are quoted for the shell, too" {
	cluster_start 1
	cp -r "$RAFT_CLUSTER_DIR" "$BATS_TEST_TMPDIR/copy"
	echo "1 http://127.0.0.1:1';>ran;'" >"$BATS_TEST_TMPDIR/copy/members"
	cd "$BATS_TEST_TMPDIR"
	endpoints=$(eval "$(raft-cluster env -d copy)" && echo "$RAFT_ENDPOINTS")
	[ "$endpoints" = "http://127.0.0.1:1';>ran;'" ]
	[ ! -e ran ]
}

@test "raft-cluster: up starts members that elect a leader" {
	cluster_start 3
	for id in 1 2 3; do alive "$id"; done
	[ -d "$RAFT_CLUSTER_DIR/2" ]
	raft-status --wait=leader
	[ "$(raft-cluster env)" = "export RAFT_CLUSTER_DIR='$RAFT_CLUSTER_DIR'\
 RAFT_ENDPOINTS='$RAFT_ENDPOINTS'" ]
}

@test "raft-cluster: a new cluster waits for no election timeout" {
	cluster_start 3 --election-timeout-min=40s --election-timeout-max=60s
	raft-append one >/dev/null
}

@test "raft-cluster: up of a cluster that is up changes nothing" {
	cluster_start 1
	cp "$RAFT_CLUSTER_DIR/1.pid" "$BATS_TEST_TMPDIR/before"
	raft-cluster up
	cmp "$RAFT_CLUSTER_DIR/1.pid" "$BATS_TEST_TMPDIR/before"
}

@test "raft-cluster: down, then up goes on with the same log" {
	cluster_start 3
	raft-append 'kept'
	raft-cluster down
	for id in 1 2 3; do dead "$id"; done
	raft-cluster up
	[ "$(raft-dump --raw)" = kept ]
}

@test "raft-cluster: kill leader leaves a cluster that elects another" {
	cluster_start 3 "$STEADY"
	leader=$(raft-status --leader)
	raft-cluster kill leader
	raft-append 'after'
	run -0 --separate-stderr raft-status --leader
	[ "$output" != "$leader" ]
}

@test "raft-cluster: restart brings a killed member back" {
	cluster_start 3
	raft-cluster kill 2
	dead 2
	raft-cluster restart 2
	alive 2
	raft-status --wait=healthy
}

@test "raft-cluster: pause and resume a follower" {
	cluster_start 3 "$STEADY"
	raft-cluster pause follower
	one_is_stopped() {
		sed 's|.*|/proc/&/status|' "$RAFT_CLUSTER_DIR"/*.pid |
			xargs grep -l '^State:.*stopped'
	}
	wait_for one_is_stopped
	raft-append 'two of three are enough'
	raft-cluster resume follower
	raft-status --wait=healthy
}

@test "raft-cluster: down ends paused members, too" {
	cluster_start 3
	raft-cluster pause all
	raft-cluster down
	for id in 1 2 3; do dead "$id"; done
}

@test "raft-cluster: kill of nobody's id exits 3 and kills nobody" {
	cluster_start 1
	run -3 --separate-stderr raft-cluster kill 4
	[ "$stderr" = 'raft-cluster: 4: no such member' ]
	alive 1
}

@test "raft-cluster: a member that does not start is named with its reason" {
	run -1 --separate-stderr raft-cluster up -o --no-such-option
	[[ $stderr == *no-such-option*'member 1 did not start'* ]]
	run -1 --separate-stderr raft-cluster run -o --no-such-option -- true
	[[ $stderr == *'member 1 did not start' ]] # The directory is gone.
	run -1 --separate-stderr raft-cluster run -o --time=1 -- true
	[[ $stderr == 'raft-node: unknown option --time'*Usage:* ]]
}

@test "raft-cluster: after a failure, eval fails, and no cluster is used" {
	local words
	cd "$BATS_TEST_TMPDIR"
	cluster_start 1
	for words in 'up -d other -o --no-such-option' 'up -x' 'env -d none' start '-n 1 up'; do
		run -1 sh -c "eval \"\$(raft-cluster $words)\""
		run -4 sh -c "eval \"\$(raft-cluster $words)\"; raft-append -t 1s x"
	done
	prints_nothing raft-dump --raw
}

@test "raft-cluster: up exits 6 when its output cannot be written" {
	run -6 --separate-stderr sh -c 'raft-cluster up -n 1 >/dev/full'
	[[ $stderr == *'raft-cluster: the cluster is running'* ]]
	alive 1
}

@test "raft-cluster: run passes on input, output and status, leaves nothing" {
	export TMPDIR=$BATS_TEST_TMPDIR/tmp
	mkdir "$TMPDIR"
	unset RAFT_CLUSTER_DIR
	run -7 --separate-stderr raft-cluster run -n 3 -- sh -c \
		'seq 3 | raft-append --print=none; raft-dump --raw; exit 7' <<<'in'
	[ "$output" = $'1\n2\n3' ]
	prints_nothing ls -A "$TMPDIR"
	[ "$(raft-cluster run -n 1 -- cat <<<'in')" = in ]
	RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/cluster
}

@test "raft-cluster: the command and the members get the caller's variables" {
	local given=(machine=a dir=$'it\'s\n$b' count=c port=d program=e)
	run -0 env "${given[@]}" raft-cluster run -n 1 -- printenv "${given[@]%%=*}"
	[ "$output" = "$(printf '%s\n' "${given[@]#*=}")" ]
	port=mine cluster_start 1
	grep -zx port=mine "/proc/$(<"$RAFT_CLUSTER_DIR/1.pid")/environ"
}

@test "raft-cluster: run removes the cluster of a killed run, once it is unused" {
	local left member
	export TMPDIR=$BATS_TEST_TMPDIR/tmp
	mkdir "$TMPDIR"
	cd "$BATS_TEST_TMPDIR"
	# shellcheck disable=SC2016 # For that shell.
	raft-cluster run -n 1 -- sh -c 'echo $$ >pid; exec sleep 600' 3>&- &
	wait_for test -s pid
	kill -9 $!
	wait $! || true
	left=$(echo "$TMPDIR"/*)
	exec {member}<"$left/1.lock"
	raft-cluster run -n 1 -- true
	run ! flock -n "$member"
	kill "$(cat pid)"
	flock -w 60 "$left" true
	raft-cluster run -n 1 -- true
	prints_nothing ls -A "$TMPDIR"
	flock -n "$member"
}

@test "raft-cluster: clusters side by side do not meet" {
	cluster_start 3
	raft-append 'here'
	raft-cluster run -n 3 -- raft-append 'there'
	[ "$(raft-dump --raw)" = here ]
}

@test "raft-cluster: --help helps behind a verb, unknown arguments exit 2" {
	run -0 --separate-stderr raft-cluster up --help
	[[ $output == usage:* ]]
	run -2 raft-cluster up three
	run -2 raft-cluster up --size=3
	run -2 raft-cluster run -n 1
	[ ! -e "$RAFT_CLUSTER_DIR" ]
	cluster_start 1
	run -2 raft-cluster kill
	run -2 raft-cluster kill 1 2
	run -2 raft-cluster down 1
	alive 1
	[ "$(raft-cluster run -n 1 -- printf %s --help)" = --help ]
}

@test "raft-cluster: what up and env print is shell, whatever the directory" {
	cd "$BATS_TEST_TMPDIR"
	export RAFT_CLUSTER_DIR="$BATS_TEST_TMPDIR/it's & a|b \\ \$HOME"
	eval "$(raft-cluster up -n 1)"
	[ "$RAFT_CLUSTER_DIR" = "$BATS_TEST_TMPDIR/it's & a|b \\ \$HOME" ]
	[ "$RAFT_ENDPOINTS" = "$(url_of 1)" ]
	[ "$(env -i PATH="$PATH" sh -c \
		"$(RAFT_CONFIG='' raft-cluster env)"'; raft-append x >&2; raft-dump --raw')" = x ]
}

@test "raft-cluster: it works with an empty environment" {
	cd "$BATS_TEST_TMPDIR"
	run -0 --separate-stderr env -i "$(command -v raft-cluster)" run -n 1 -- \
		sh -c 'raft-append --print=none x && raft-dump --raw'
	[ "$output" = x ]
}

@test "raft-cluster: called by its path it finds the other programs" {
	local bin
	bin=$(dirname "$(command -v raft-cluster)")
	run -0 env PATH=/usr/bin:/bin "$bin/raft-cluster" run -n 1 -- \
		sh -c 'raft-append x >&2 && raft-dump --raw'
	[[ $output == *x ]]
	ln -s "$bin/raft-cluster" "$BATS_TEST_TMPDIR/link"
	run -0 env PATH=/usr/bin:/bin "$BATS_TEST_TMPDIR/link" run -n 1 -- \
		raft-append x
}

@test "raft-cluster: SIGTERM to run ends the command, then the cluster" {
	local run command
	export TMPDIR=$BATS_TEST_TMPDIR/tmp
	mkdir "$TMPDIR"
	# shellcheck disable=SC2016 # For that shell.
	raft-cluster run -n 1 -- sh -c \
		'echo $$ >"$0"; exec sleep 600' "$BATS_TEST_TMPDIR/pid" &
	run=$!
	wait_for test -s "$BATS_TEST_TMPDIR/pid"
	command=$(cat "$BATS_TEST_TMPDIR/pid")
	kill "$run"
	wait "$run" || [ $? -eq 143 ]
	run ! kill -0 "$command"
	prints_nothing ls -A "$TMPDIR"
}

@test "raft-cluster: options may follow WHO" {
	cluster_start 1
	env -u RAFT_CLUSTER_DIR raft-cluster kill leader -d "$RAFT_CLUSTER_DIR"
	env -u RAFT_CLUSTER_DIR raft-cluster restart 1 --dir="$RAFT_CLUSTER_DIR"
	raft-append x
}
