#!/usr/bin/env bats
#
# The machines that users find in share/doc/raftkit/examples/machine.

load helpers
load awkward

setup() {
	recipes=$(cd "$BATS_TEST_DIRNAME/../../cmd/files/share/doc/raftkit/examples/machine" && pwd)
	cd "$BATS_TEST_TMPDIR" || return
}

# Two machines that do the same have to answer all of this alike.
commands() {
	printf '%s\n' 'set motd hello world' 'get motd' 'get nobody' 'cas motd x y' \
		'cas lock  host1' 'cas lock  host2' 'get lock' 'cas lock host1 1' \
		'cas lock 1.0 2' 'cas lock 1 2' 'get lock' '' ' ' get 'set a' \
		'set a b  c ' 'get a' 'get a b' $'set \xff \xfe' $'get \xff'
}

answers() {
	printf '%s\n' ok 'hello world' '' no ok no host1 ok no ok 2 \
		'unknown command' 'unknown command' 'unknown command' \
		'unknown command' ok 'b  c ' 'b  c ' ok $'\xfe'
}

@test "machine-recipes: kv.pl is a replicated key-value store" {
	cluster_start_with perl "$recipes/kv.pl"
	commands | raft-append >got
	answers | diff - got
}

@test "machine-recipes: kv.awk does the same as kv.pl" {
	cluster_start_with awk -W interactive -f "$recipes/kv.awk"
	commands | raft-append >got
	answers | diff - got
}

@test "machine-recipes: counter.awk counts, also beyond 32 bits" {
	cluster_start_with awk -W interactive -f "$recipes/counter.awk"
	[ "$(raft-append visits visits 'visits 5' 'other 0' 'visits -1' 'visits 3000000000' \
		'visits 0' | paste -sd ' ')" = '1 2 7 0 6 3000000006 3000000006' ]
}

@test "machine-recipes: kv.pl saves its state, so old entries can be forgotten" {
	cluster_start_with -o "--save='hush save %f' --load='hush load %f'
		--snapshot-logs-since-last=50" perl "$recipes/kv.pl" hush
	raft-append 'set first 1'
	seq 300 | sed 's/.*/set n &/' | raft-append --print=none
	raft-forget --before=200
	raft-cluster restart all
	[ "$(raft-append 'get first' 'get n' 'save x' | paste -sd ' ')" = '1 300 unknown command' ]
}

@test "machine-recipes: database.sh is a member with an SQL database" {
	members_start sh "$recipes/database.sh" --snapshot-logs-since-last=20
	raft-append 'create table part(name text primary key, stock int);' \
		"insert into part values('bolt', 5), ('nut', 7)"
	[ "$(raft-append "update part set stock = stock - 2 where name = 'bolt' and stock >= 2 returning stock;")" = 3 ]
	# What is wrong changes nothing, and the next entry gets its own answer.
	raft-append 'insert into part values(;' "insert into part values('x" 'select "' \
		'select 1 /* and' 'create trigger t after insert on part begin select 1;' \
		.quit '.system touch here' '.trace here' '.testcase here' '.mode json' '#' 'begin;' /
	[ "$(raft-append 'select count(*) from part;')" = 2 ]
	prints_nothing find . -name here
	seq 50 | sed 's/.*/update part set stock = stock + 1;/' | raft-append --print=none
	wait_for test -e 1/state
	members_kill
	members_start sh "$recipes/database.sh"
	[ "$(raft-append 'select * from part order by name;')" = $'bolt|53\nnut|57' ]
	wait_for grep -q 'the machine resumes after entry' 1.trace
}

@test "machine-recipes: questions to a database do not go through the log" {
	cluster_start_with -o "$STEADY --marker='.print %m' --query='sqlite3 -safe -readonly parts.db'" \
		sqlite3 parts.db
	raft-append 'create table part(name text);' "insert into part values('bolt');"
	for id in 1 2 3; do
		[ "$(curl -sSG --data-urlencode 'q=select * from part;' "$(url_of "$id")/v1/query")" = bolt ]
	done
	curl -sSG --data-urlencode 'q=delete from part;' "$(url_of 1)/v1/query"
	[ "$(raft-append 'select * from part;')" = bolt ]
}

@test "machine-recipes: config.sh installs what is valid, on each host" {
	cluster_start_with -o --one-shot sh "$recipes/config.sh" app.json
	[ "$(raft-append -1 <<<$'{\n"port": 80}')" = '0 ' ]
	run raft-append -1 <<<'{"port": '
	[[ $output == [1-9]*' '* ]]
	for id in 1 2 3; do
		wait_for holds '.port == 80' "$RAFT_CLUSTER_DIR/$id/program/app.json"
	done
}

# Each awkward entry comes back unchanged. The cluster refuses one that has a newline.
stores_awkward() { # [NAME-TO-LEAVE-OUT]
	local file
	awkward_entries set
	for file in set/*; do
		[ "$file" != "set/${1-}" ] || continue
		if [ "$(wc -l <"$file")" != 0 ]; then
			fails raft-append -1 < <(printf 'set x ' && cat "$file")
			continue
		fi
		raft-append --one <"$file" | grep -x 'unknown command'
		cat <(printf 'set x ') "$file" | raft-append -1
		raft-append 'get x' | cmp - <(cat "$file" && echo)
	done
	prints_nothing find . -name ran
}

@test "machine-recipes: kv.pl returns any line, also one with a NUL" {
	cluster_start_with perl "$recipes/kv.pl"
	stores_awkward
}

@test "machine-recipes: kv.awk returns any line without a NUL" {
	cluster_start_with awk -W interactive -f "$recipes/kv.awk"
	stores_awkward nul
}

@test "machine-recipes: counter.awk answers any line without a NUL" {
	cluster_start_with awk -W interactive -f "$recipes/counter.awk"
	awkward_entries set
	rm set/{nul,two-lines,crlf}
	for file in set/*; do
		raft-append --one <"$file" | grep -x '[01]'
	done
	prints_nothing find . -name ran
}

# Run the rest of the test with SHELL as sh.
use_shell() { # SHELL
	mkdir -p bin
	ln -sf "$(command -v "$1")" bin/sh
	PATH=$PWD/bin:$PATH
}

answers_errors() { # SHELL
	local file error='Runtime error: UNIQUE constraint failed: t.a'
	use_shell "$1"
	awkward_entries set
	members_start sh "$recipes/database.sh" --snapshot-logs-since-last=20
	prints_nothing raft-append 'create table t(a unique);' 'begin; insert into t values(1);' VACUUM\; ''
	[[ $(raft-append 'insert into t values(1);') == "$error"* ]]
	run -0 raft-append 'insert into t values(1)'
	[[ ${#lines[@]} = 1 && $output == "$error"* ]]
	[[ $(raft-append 'begin; insert into t values(2); select 7; selec; commit;') == $'7\nParse error: '* ]]
	rm set/{empty,two-lines,crlf}
	for file in set/*; do
		[[ $(raft-append --one <"$file") == 'Parse error: '* ]]
	done
	[[ $(printf 'delete from t\0 where 0;' | raft-append) == 'Parse error: '* ]]
	prints_nothing find . -name ran

	# A member that has loaded its state gives the same answers as the others.
	seq 30 | sed 's/.*/select &;/' | raft-append --print=none
	wait_for test -e 1/state
	rm -f 2/state 3/state
	members_kill
	members_start sh "$recipes/database.sh"
	[[ $(raft-append 'insert into t values(2);') == "$error"* ]]
	wait_for have_same_answers "$(raft-dump -n 1 --format=%i)"
}

have_same_answers() { # INDEX
	local address
	for address in "${addresses[@]}"; do
		curl -sS "$address/v1/peer/answers?at=$1" | jq -r "select(.at == $1).sum"
	done | uniq -c | grep '^ *3 [0-9a-f]\{16\}$'
}

@test "machine-recipes: database.sh answers with the error, under dash" {
	answers_errors dash
}

@test "machine-recipes: database.sh answers with the error, under bash" {
	answers_errors bash
}

@test "machine-recipes: config.sh installs one JSON text, and rounds no long number" {
	local shell file
	awkward_entries set
	echo '1 2' >set/two-texts
	echo '{"id":12345678901234567890}' >long-number
	printf '{\n  "id": 9007199254740991\n}\n' >good
	for shell in dash bash; do
		"$shell" "$recipes/config.sh" app.json <good
		for file in set/*; do
			fails "$shell" "$recipes/config.sh" app.json <"$file"
		done
		cmp good app.json
		# jq accepts this, which other programs do not.
		"$shell" "$recipes/config.sh" app.json <<<'[.5]'
		[ "$(xargs <app.json)" = '[ 0.5 ]' ]
		"$shell" "$recipes/config.sh" app.json <long-number
		cmp long-number app.json
		[ "$(echo app.json*)" = app.json ]
	done
}

@test "machine-recipes: config.sh touches no other file, and follows the umask" {
	mkdir etc
	echo template | tee etc/app.json.in >etc/app.json.new
	(umask 027 && sh "$recipes/config.sh" etc/app.json <<<80)
	fails sh "$recipes/config.sh" etc/app.json <<<'{'
	[ "$(echo etc/*)" = 'etc/app.json etc/app.json.in etc/app.json.new' ]
	[ "$(cat etc/* | xargs)" = '80 template template' ]
	[ "$(stat -c %a etc/app.json)" = 640 ]
}

@test "machine-recipes: database.sh returns text that looks like an error unchanged" {
	local text='Parse error near line 7: x' line_feed='|| char(10) ||'
	members_start sh "$recipes/database.sh"
	[ "$(raft-append "select '$text';")" = "$text" ]
	[ "$(raft-append "select '$text' $line_feed '$text' $line_feed 'end';")" = "$text"$'\n'"$text"$'\nend' ]
	[ "$(raft-append "values ('$text'), (''), (' a');")" = "$text"$'\n\n a' ]
	[[ $(raft-append "select '$text'; selec;") == "$text"$'\nParse error: '* ]]
}

@test "machine-recipes: database.sh rolls back an entry that violates a deferred constraint" {
	members_start sh "$recipes/database.sh"
	raft-append 'pragma foreign_keys = on; create table p(id primary key);' \
		'create table c(id references p deferrable initially deferred);'
	[[ $(raft-append 'begin; insert into c values(1); commit;') == 'Runtime error: FOREIGN KEY'* ]]
	[ "$(raft-append 'select count(*) from c;')" = 0 ]
}

@test "machine-recipes: the manual shows what the files have" {
	local page=$BATS_TEST_DIRNAME/../../man/raftkit-machine.7.md file
	# Without the indentation of the file.
	awk '/^<!-- This is in / { file = $5 }
		/^```/ { in_code = !in_code; if (!in_code) file = ""; next }
		in_code && file { sub(/^[\t ]+/, ""); print >"shown." file }' "$page"
	for file in shown.*; do
		sed 's/^[\t ]*//' "$recipes/${file#shown.}" >whole
		grep -Fxvf whole "$file" && return 1
		[ "$(wc -l <"$file")" -gt 2 ]
	done
	[ -e shown.kv.pl ]
	[ -e shown.sum.c ]
	# And all that are there are in the list.
	for file in "$recipes"/*; do
		grep -q -e "^- .*\`${file##*/}\`.*\\\\\$" "$page"
	done
	# The start that it shows is the whole way.
	cp "$recipes/kv.pl" .
	eval "$(raft-cluster up -d kv -- perl kv.pl)"
	[ "$(raft-append 'set motd hello' 'get motd')" = $'ok\nhello' ]
}

@test "machine-recipes: an entry that ends the program stands in the way until it is skipped" {
	local index
	cat >ends.pl <<-'END'
		$| = 1;
		while (<STDIN>) { exit 3 if /end/; print ++$n, "\n" }
	END
	cluster_start_with -o "$STEADY" perl ends.pl
	[ "$(raft-append a b | paste -sd ' ')" = '1 2' ]
	run -6 raft-append -t 20s end
	[[ $output == *"skip "* ]]
	index=$(raft-dump -n 1 --format='%i')
	wait_for sh -c "raft-status | grep 'raft-node skip $index'"
	run ! raft-forget --before=2
	raft-node skip "$index"
	repeat_after 7 raft-append c
	[ "$(raft-append d)" = 4 ]
}

@test "machine-recipes: a member whose program differs stops it, and begins anew" {
	cat >differs.sh <<-'END'
		while read -r entry; do
			if [ "$entry" = odd ] && [ -e ../odd ]; then entry=$$; fi
			echo "$entry"
		done
	END
	cluster_start_with sh differs.sh
	raft-append one
	touch "$RAFT_CLUSTER_DIR/2/odd"
	raft-append odd two
	wait_for grep -q 'differs from entry' "$RAFT_CLUSTER_DIR/2.trace"
	rm "$RAFT_CLUSTER_DIR/2/odd"
	raft-cluster restart 2
	raft-status --wait=healthy
	[ "$(raft-append three)" = three ]
}

# Take a part, again and again; the answers go to the file took.NAME.
take_parts() { # NAME TIMES
	local i
	for ((i = 0; i < $2; i++)); do
		raft-append "insert into taken values('$1', $i);" \
			"update part set stock = stock - 1 returning stock;" || return
	done >"took.$1"
}

@test "machine-recipes: a database loses and doubles nothing when members are killed" {
	local seed=${SEED:-$RANDOM} id name each
	local -a clients
	echo "SEED=$seed"
	RANDOM=$seed
	each=$(rounds 100 40)
	cluster_start_with -o "--marker='.print %m' --save=\".backup '%f'\" --load=\".restore '%f'\"
		--snapshot-logs-since-last=50" sqlite3 :memory:
	raft-append 'create table part(name text primary key, stock int);' \
		'create table taken(name text, i int);' "insert into part values('bolt', 1000);"
	for name in a b c; do
		take_parts "$name" "$each" 3>&- &
		clients+=("$!")
	done
	while kill -0 "${clients[@]}" 2>/dev/null; do
		id=$((RANDOM % 3 + 1))
		raft-cluster kill "$id"
		raft-cluster restart "$id" 3>&-
		sleep "0.$((RANDOM % 5))"
	done
	for name in "${clients[@]}"; do
		wait "$name"
	done
	# Each has got a stock that nobody else has got.
	grep -hx '[0-9]\+' took.* | sort -rn | diff - <(seq 999 -1 $((1000 - 3 * each)))
	[ "$(raft-append 'select stock from part;')" = $((1000 - 3 * each)) ]
	[ "$(raft-append 'select name, count(*), count(distinct i) from taken group by name;')" = \
		"$(printf '%s\n' {a,b,c}"|$each|$each")" ]
}

# Its arguments are not those of raft-node.
sum_member() { # -D... --id=ID -l... --cluster=MEMBERS
	exec ./sum "${2#--id=}" "${4#--cluster=}"
}

@test "machine-recipes: sum.c is a machine in C, built as its first lines say" {
	local build=${RAFTKIT_BIN:-$BATS_TEST_DIRNAME/../../build/plain/bin}/..
	local headers=$BATS_TEST_DIRNAME/../../lib/include command

	# As installed, only elsewhere.
	sed "s|-I.*|-I$headers|; s|-L[^ ]*|-L$build/lib|" "$build/raftkit.pc" >raftkit.pc
	export PKG_CONFIG_PATH=$PWD LD_LIBRARY_PATH=$build/lib
	cp "$recipes/sum.c" .
	command=$(sed -n 's/^ \*\t\(cc .*\)/\1/p' sum.c)
	sh -ec "${RAFTKIT_CC:-cc} ${command#cc} -Wall -Wextra -Wno-unused-parameter -Werror"
	run -2 ./sum
	[[ $output == *'needs a directory'* ]]
	run -2 ./sum x
	[[ $output == *'id is a number from 1'* ]]
	members_start sum_member
	[ "$(raft-append 5 6 nonsense 31 | paste -sd ' ')" = '5 11 11 42' ]
	raft-forget --before=4
	members_kill
	members_start sum_member
	[ "$(raft-append 1)" = 43 ]
}

# Three members by a command that takes the options of raft-node serve. They go on if
# they were started before.
members_start() { # COMMAND [ARG...]
	local id members
	for id in 1 2 3; do
		: "${addresses[id]:=127.0.0.1:$(free_port)}"
	done
	members=1=${addresses[1]},2=${addresses[2]},3=${addresses[3]}
	for id in 1 2 3; do
		"$@" -D"$id" --id="$id" -l"${addresses[id]}" --cluster="$members" \
			2>>"$id.trace" 3>&- &
		pids+=("$!")
	done
	export RAFT_ENDPOINTS=${addresses[1]},${addresses[2]},${addresses[3]}
	raft-status --wait=leader # Other programs soon give up where nobody listens.
}

# Three members with this machine; with -o and OPTIONS before it.
cluster_start_with() { # [-o OPTIONS] PROGRAM [ARG...]
	local exports options=
	[ "$1" != -o ] || { options=$2; shift 2; }
	exports=$(raft-cluster up -o "$options" -- "$@") || return
	eval "$exports"
}

members_kill() {
	local pid
	for pid in "${pids[@]}"; do
		kill -9 "$pid"
		wait "$pid" || :
	done
	pids=()
}

teardown() {
	members_kill
	cluster_stop
}
