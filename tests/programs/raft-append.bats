#!/usr/bin/env bats

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

count() { # DATA: how many entries hold it
	raft-dump --raw | grep -cxF -- "$1"
}

leads_not() { # ID
	run ! curl -fsS "$(url_of "$1")/leaderz"
}

printed() { # COUNT: lines of the file indexes
	[ "$(wc -l <indexes)" -eq "$1" ]
}

@test "raft-append: --help goes to standard output and shows examples" {
	run -0 --separate-stderr raft-append --help
	[[ $output == *Examples:* ]]
	[ -z "$stderr" ]
}

@test "raft-append: an unknown option exits 2 and names the nearest" {
	run -2 --separate-stderr raft-append --sesion=a x
	[ -z "$output" ]
	[[ ${stderr_lines[0]} == *"did you mean --session?" ]]
	[ "${stderr_lines[1]}" = "Try 'raft-append --help'." ]
}

@test "raft-append: an option may be abbreviated where that is clear" {
	[ "$(raft-append --vers)" = "$(raft-append --version)" ]
	run -2 raft-append --ver
	[ "${lines[0]%% (*}" = 'raft-append: option --ver is ambiguous: --verbose, --version' ]
	# The age of an option does not decide.
	run -2 raft-append --i=k=0 x
	[[ ${lines[0]} == 'raft-append: option --i is ambiguous: --if, --in'* ]]
}

@test "raft-append: options that contradict each other exit 2" {
	run -2 raft-append -1 x
	run -2 raft-append -1 -J
	run -2 raft-append --print=all x
	run -2 raft-append -t soon x
	run -2 raft-append --session='a b' x
}

@test "raft-append: data that looks like an option is in as it is, or refused" {
	cluster_start 1
	for value in -1 - -5 --5 -t --null=1 -10; do
		run -2 --separate-stderr raft-append "$value" </dev/null
		[ -z "$output" ]
		[[ ${stderr_lines[0]} == *"--"* ]]
		run -2 raft-append "$value" x </dev/null
		raft-append --print=none -- "$value" </dev/null
	done
	run -2 --separate-stderr raft-append -1 < <(:)
	[[ $stderr == *"raft-append -- -1"* ]]
	[ "$(raft-dump --raw | paste -sd ' ')" = '-1 - -5 --5 -t --null=1 -10' ]
	raft-append --one </dev/null
	: >empty
	raft-append -1 <empty
	[ "$(raft-dump --format='[%d]' -n 2)" = '[][]' ]
}

@test "raft-append: nobody listening exits 4 and prints no index" {
	url=127.0.0.1:$(free_port)
	RAFT_TIMEOUT='' run -4 --separate-stderr raft-append -e "$url" x
	[ -z "$output" ]
	[ "${stderr_lines[0]}" = \
		"raft-append: cannot reach $url: connection refused" ]
	[[ ${stderr_lines[1]} == "  nothing was appended. "* ]]
}

@test "raft-append: nobody listening is a problem object with -J" {
	RAFT_TIMEOUT='' run -4 --separate-stderr raft-append -J -e "127.0.0.1:$(free_port)" x
	[ -z "$output" ]
	holds '.exit == 4 and .outcome == "none" and .retryable' <<<"$stderr"
}

@test "raft-append: one of three members alive exits 5, nothing appended" {
	cluster_start 3
	raft-append first
	raft-cluster kill 2
	raft-cluster kill 3
	wait_for leads_not 1
	run_in_vain 5 raft-append -t 5s lost
	[ -z "$output" ]
	[ "${stderr_lines[0]}" = "raft-append: no leader: 1 of 3 members \
reachable (1 up; 2, 3: connection refused)" ]
	[[ ${stderr_lines[1]} == "  nothing was appended. Waited "* ]]
	[[ ${stderr_lines[1]} == *"see: raft-status -e $(url_of 1)" ]]
	run_in_vain 5 raft-append -J -t 3s lost
	holds '.outcome == "none"' <<<"$stderr"
	raft-cluster restart 2
	raft-append second
	[ "$(raft-dump --raw)" = "first
second" ]
}

@test "raft-append: a member cut off after sending exits 6, once in the end" {
	cluster_start 1
	raft-append first
	raft-cluster pause 1
	run -6 --separate-stderr raft-append -t 5s --session=s1 second
	[ -z "$output" ]
	[[ ${stderr_lines[0]} == "raft-append: outcome unknown: "* ]]
	[[ ${stderr_lines[1]} == *"repeat safely: raft-append --session=s1"* ]]
	raft-cluster resume 1
	raft-append --session=s1 second
	raft-append --session=s1 second
	[ "$(count second)" -eq 1 ]
}

@test "raft-append: c1: a leader killed after sending is not noticed" {
	cluster_start 3
	raft-append first
	leader=$(leader_id)
	followers=$(printf '%s\n' 1 2 3 | grep -v "$leader")
	for id in $followers; do raft-cluster pause "$id"; done
	raft-append second >index &
	append=$!
	sleep 0.3 # It is on its way to the leader, which cannot commit it.
	raft-cluster kill "$leader"
	for id in $followers; do raft-cluster resume "$id"; done
	wait "$append"
	[ "$(count second)" -eq 1 ]
	[ "$(raft-dump --format='%i' -n 1)" = "$(cat index)" ]
}

@test "raft-append: an oversize entry exits 7, what is before it is in" {
	cluster_start 1
	{
		seq 5
		head -c 1048577 /dev/zero | tr '\0' x
		printf '\nseven\n'
	} >input
	run -7 --separate-stderr raft-append <input
	[ "${#lines[@]}" -eq 5 ]
	[[ ${stderr_lines[0]} == "raft-append: line 6: "*"1048577 bytes; at \
most 1048576" ]]
	[ "$(raft-dump --raw)" = "$(seq 5)" ]
	run -7 --separate-stderr raft-append -1 <input
	[[ ${stderr_lines[0]} == "raft-append: entry 1 "* ]]
}

@test "raft-append: a wrong cluster exits 8" {
	cluster_start 1
	run -8 --separate-stderr raft-append --cluster=0123456789abcdef x
	[ -z "$output" ]
	[[ ${stderr_lines[0]} == *"not 0123456789abcdef"* ]]
	[[ ${stderr_lines[1]} == "  "* ]]
	prints_nothing raft-dump --raw
}

@test "raft-append: arguments, lines, NULs and JSON come back exactly" {
	cluster_start 1
	raft-append a '' "$(printf 'new\nline')" é
	printf 'x\n\nlast' | raft-append
	printf 'b\nc\0\0\n\0' | raft-append -0
	printf '\0\n' | raft-append -1
	printf '\377\r' | raft-append -1
	printf '%s\n' '{"data":"j\u0001k"}' '{"data_base64":"/w=="}' |
		raft-append -J
	raft-dump --format='%x\n' >got
	printf '%s\n' 61 '' 6e65770a6c696e65 c3a9 78 '' 6c617374 \
		620a63 '' 0a 000a ff0d 6a016b ff | cmp - got
}

@test "raft-append: entries of 1 MiB come back exactly" {
	cluster_start 3
	head -c 1048576 /dev/urandom >big
	raft-append -1 <big
	raft-dump --raw -n 1 | cmp - big
	base64 -w 0 big | fold -w 1048575 >lines
	raft-append --print=none <lines
	raft-dump --raw -n 2 | cmp - <(cat lines && echo)
}

@test "raft-append: a line longer than the buffer comes in behind others" {
	cluster_start 1 --max-entry-bytes=8M
	{
		printf 'a\nb\n'
		head -c 5000000 /dev/zero | tr '\0' x
		printf '\nc\n'
	} >input
	timeout 120 raft-append --print=none <input
	raft-dump --raw | cmp - input
}

@test "raft-append: -J names the line that is no entry, once" {
	cluster_start 1
	printf '{"data":"a"}\n{"data":"b"}\n{}\n' >input
	run -2 --separate-stderr raft-append -J <input
	[ "${#lines[@]}" = 2 ]
	[ "$(jq -r .detail <<<"$stderr")" = 'line 3: field "data": missing' ]
}

@test "raft-append: -J suggests jq -c for other JSON, or takes it with -0" {
	cluster_start 1
	run -2 raft-append -J <<<'[{"data":"a"}]'
	[[ $output == *"jq -c '.[]'"* ]]
	run -2 raft-append -J < <(jq . <<<'[{"data":"a"}]')
	[[ $output == *"jq -c '.[]'"* ]]
	run -2 raft-append -J < <(jq . <<<'{"data":"a"}')
	[[ $output == *'jq -c ."'* ]]
	run -2 raft-append -J -0 < <(printf '{"data":"a"}\n{"data":"b"}\0')
	run -2 raft-append -J -0 < <(printf '{"data":"a\nb"}\0')
	printf '{\n"data":"c"\n}\n\0\n' | raft-append -J -0
	[ "$(raft-dump --raw)" = c ]
}

@test "raft-append: -J takes JSON Lines as others write them" {
	cluster_start 1
	{
		printf '\xef\xbb\xbf{"data":"a"}\r\n\r\n \t\n'
		printf '{"data":"b","id":123456789012345678901234567890}\n\n'
		printf '{"data":"c\\u0000d"}\n\n'
	} >input
	raft-append -J --print=none <input
	raft-append -J --resume=ck --print=none <input
	raft-append -J --resume=ck --print=none <input
	curl -fsS -H 'Content-Type: application/x-ndjson' \
		--data-binary @input "$(url_of 1)/v1/log"
	raft-dump --format='%x\n' |
		cmp - <(for _ in 1 2 3; do printf '61\n62\n630064\n'; done)
	echo '{"date":"e"}' >>input
	run -2 --separate-stderr raft-append -J --print=none <input
	[ "$(jq -r .detail <<<"$stderr")" = 'line 8: field "data": missing' ]
	iconv -f UTF-8 -t UTF-16 input >utf16
	iconv -f UTF-8 -t UTF-16LE input >utf16le
	for file in utf16 utf16le; do
		run -2 --separate-stderr raft-append -J <$file
		[[ $(jq -r .detail <<<"$stderr") == "line 1: UTF-16, but JSON"* ]]
	done
}

@test "raft-append: -J takes what raft-dump -J prints" {
	cluster_start 1
	printf 'a\0\n\377\0' | raft-append -0
	raft-dump -J >first
	raft-append -J --print=none <first
	diff <(raft-dump --format='%x\n' -n 2) \
		<(raft-dump --format='%x\n' -n 4 | head -n 2)
}

@test "raft-append: --print says what to print for each" {
	cluster_start 1
	index=$(raft-append a)
	[ "$(raft-append --print=index b)" -eq $((index + 1)) ]
	prints_nothing raft-append --print=none c
	raft-append -J d | holds ".index == $((index + 3)) and .term > 0"
	[ "$(raft-append --format='%i=%d;' e f)" = \
		"$((index + 4))=e;$((index + 5))=f;" ]
	run -0 raft-append </dev/null
	[ -z "$output" ]
}

@test "raft-append: a line that is typed is appended at once" {
	cluster_start 1
	mkfifo typed
	raft-append <typed >indexes &
	exec 4>typed
	echo one >&4
	wait_for test -s indexes
	[ "$(raft-dump --raw)" = one ]
	echo two >&4
	wait_for printed 2
	exec 4>&-
	wait $!
}

@test "raft-append: c1: --session makes the same command safe to repeat" {
	cluster_start 1
	first=$(raft-append --session=s1 a b c)
	[ "$(raft-append --session=s1 a b c)" = "$first" ]
	run -7 --separate-stderr raft-append --session=s1 a b other
	[ "$output" = "$(head -n 2 <<<"$first")" ]
	[[ ${stderr_lines[0]} == "raft-append: argument 3: "* ]]
	raft-append --session=s2 --print=none a
	[ "$(raft-dump --raw)" = "a
b
c
a" ]
}

@test "raft-append: --resume goes on exactly once" {
	cluster_start 1
	seq 10 >input
	head -n 4 input | raft-append --session=r1 --resume=ck --print=none
	run -0 raft-append --resume=ck <input
	[ "${#lines[@]}" -eq 6 ]
	run -0 raft-append --resume=ck <input
	[ -z "$output" ]
	# As if the last acknowledgement had not been kept.
	sed -i 's/acknowledged 10/acknowledged 8/' ck
	run -0 raft-append --resume=ck <input
	[ "${#lines[@]}" -eq 2 ]
	raft-dump --raw | cmp - input
	run -2 raft-append --session=other --resume=ck <input
	sed 's/acknowledged 10/acknowledged -1/' ck >forged
	run -9 raft-append --resume=forged <input
	echo nonsense >ck
	run -9 raft-append --resume=ck <input
}

@test "raft-append: --resume reads its file as editors save it" {
	cluster_start 1
	seq 4 | raft-append --resume=ck --print=none
	{ printf '\xef\xbb\xbf'; sed 's/$/\r/' ck; printf '\r\n'; } >saved
	seq 5 | raft-append --resume=saved --print=none
	raft-dump --raw | cmp - <(seq 5)
	iconv -f UTF-8 -t UTF-16 ck >utf16
	run -9 --separate-stderr raft-append --resume=utf16 x
	[[ $stderr == *"the whole input is appended again"* ]]
}

@test "raft-append: --resume with another input exits 7, not 0" {
	cluster_start 1
	printf 'a\nb\n' | raft-append --resume=ck --print=none
	run -7 --separate-stderr raft-append --resume=ck c d
	[[ $stderr == *"ck belongs to a different input: its entries 1 to 2 were different"* ]]
	run -7 raft-append --resume=ck c
	run -7 raft-append -w 1 --resume=ck a c d
	run -0 raft-append --resume=ck </dev/null
	run -0 raft-append -w 1 --resume=ck a b c
	[ "$(raft-dump --raw)" = "a
b
c" ]
}

@test "raft-append: --resume leaves a line that is still written" {
	cluster_start 1
	printf 'one\ntw' >log
	touch -d '1 hour' log # However long this takes, it is new.
	run -7 --separate-stderr raft-append --resume=ck <log
	[ "${#lines[@]}" = 1 ]
	[[ $stderr == *"entry 2 is not appended: it does not end with a newline yet"* ]]
	run -7 raft-append -w 1 --resume=ck <log
	printf 'o\nthree\n' >>log
	raft-append --resume=ck --print=none <log
	raft-dump --raw | cmp - log
	# A file that nobody writes is whole, whatever it ends with.
	printf 'a\nb' >finished
	touch -d '1 minute ago' finished
	raft-append --resume=finished.ck --print=none <finished
	[ "$(raft-dump --raw -i -2: | paste -sd ' ')" = 'a b' ]
	# Whoever took in the last one as it was may go on.
	raft-append --resume=arguments --print=none a b
	printf 'a\nb' | raft-append --resume=arguments
	printf 'a\nb\nc\n' | raft-append --resume=arguments --print=none
	[ "$(raft-dump --raw -i -3: | paste -sd ' ')" = 'a b c' ]
	head -c 65536 /dev/urandom >noise
	raft-append -1 --resume=one --print=none <noise
	raft-dump --raw -n 1 | cmp - noise
}

@test "raft-append: --resume says so when a rotated log is held back" {
	cluster_start 1
	seq 5 | raft-append --resume=ck --print=none
	mkfifo log
	raft-append --resume=ck <log 2>err &
	exec 4>log
	echo new >&4
	wait_for grep -q 'entries 1 to 5 are in the log, but only 1 have been read' err
	exec 4>&-
	status=0
	wait $! || status=$?
	[ "$status" -eq 7 ]
	grep -q 'a rotated log is a different input' err
}

@test "raft-append: --resume, the same command twice at a time" {
	cluster_start 1
	seq 5000 >input
	raft-append --resume=ck </dev/null
	raft-append --resume=ck -w 16 --print=none <input &
	raft-append --resume=ck -w 16 --print=none <input
	wait $!
	raft-dump --raw | cmp - input
	grep -qx 'acknowledged 5000' ck
}

@test "raft-append: --resume keeps to its cluster" {
	cluster_start 1
	raft-append --resume=ck a
	cluster=$(sed -n 's/^cluster //p' ck)
	sed -i "s/^cluster .*/cluster 0123456789abcdef/" ck
	run -8 --separate-stderr raft-append --resume=ck a b
	[[ $stderr == *"$cluster"* ]]
}

@test "raft-append: kill -9 of the leader, and of raft-append, lose nothing" {
	cluster_start 3
	seq 200000 >input
	raft-append --resume=ck --print=none <input &
	append=$!
	wait_for test -s ck
	kill -9 "$append" || true
	wait "$append" || true
	raft-append --resume=ck --print=none <input &
	append=$!
	sleep 0.1
	raft-cluster kill leader
	wait "$append"
	raft-dump --raw | cmp - input
}

@test "raft-append: many lines leave room for others' entries" {
	cluster_start 3
	raft-bench -c 2 -d 1h >/dev/null 2>&1 &
	bench=$!
	# Those who send thousands of lines at once are told to send fewer...
	seq 20000 >input
	crowded() {
		curl -fsS -D head -o indexes --data-binary @input \
			"$(raft-status --leader)/v1/log?split=lines" || return
		grep -qi '^Raft-Batch-Bytes: [1-9]' head || return "$NOT_YET"
	}
	repeat_after "22,$NOT_YET" crowded
	# ...and raft-append does so: nothing of it is lost or in another order.
	seq 100001 150000 | raft-append --print=none
	kill "$bench"
	raft-dump --raw | grep -x '1[0-9]\{5\}' | cmp - <(seq 100001 150000)
}

@test "raft-append: SIGINT says what is in" {
	cluster_start 1
	mkfifo typed
	raft-append <typed >indexes 2>err &
	append=$!
	exec 4>typed
	seq 3 >&4
	wait_for printed 3
	kill -TERM "$append"
	wait "$append" || [ $? -eq 143 ]
	exec 4>&-
	grep -q 'interrupted: 3 entries are in the log' err
}

@test "raft-append: a reader that goes away ends it quietly" {
	cluster_start 1
	seq 100000 | raft-append -w 100 2>err | head -n 1
	[ ! -s err ]
}

@test "raft-append: a refused line is named, and what is in" {
	cluster_start 1 --max-entry-bytes=9
	run -7 --separate-stderr raft-append <<<$'a\nb\n1234567890\nc'
	[ "${stderr_lines[0]}" = 'raft-append: line 3: 10 bytes; at most 9' ]
	[[ ${stderr_lines[1]} == '  only lines 1 to 2 were appended; split it'* ]]
	run -7 --separate-stderr raft-append 1234567890 a
	[[ ${stderr_lines[1]} == '  nothing was appended; split it'* ]]
	run -2 --separate-stderr raft-append -J <<<$'{"data":"c"}\n{"data":'
	holds '.outcome == "partial" and (.hint |
		startswith("only line 1 was appended; "))' <<<"$stderr"
	[ "$(raft-dump --raw | paste -sd ' ')" = 'a b c' ]
}

@test "raft-append: --all-or-nothing names a refused line and appends no other" {
	cluster_start 1 --max-entry-bytes=9
	refuses() { # STATUS MESSAGE INPUT OPTION...
		run "-$1" --separate-stderr raft-append --all-or-nothing "${@:4}" \
			< <(printf '%b' "$3")
		[ -z "$output" ]
		[[ $stderr == *"$2"*"nothing was appended"* ]]
	}
	refuses 7 'line 3: 10 bytes' 'a\nb\n1234567890\nc\n'
	refuses 7 'line 2: 10 bytes' 'a\nb\x001234567890' -0
	refuses 7 'argument 2: 10 bytes' '' a 1234567890
	refuses 2 'line 2: no separator' 'a=1\nb\nc=3\n' -K=
	refuses 2 'line 3: ' 'a=1\nb=2\nc*=3\n' -K=
	refuses 2 'line 4: field' '\n{"data":"a"}\n\n{}\n' -J
	refuses 7 'line 3: 10 bytes' '{"data":"a"}\n\n{"data":"1234567890"}\n' -J
	refuses 7 'more than 65536 entries' "$(seq 65537)"
	prints_nothing raft-dump --raw
	seq 20000 | raft-append --all-or-nothing --print=none
	raft-dump --raw | cmp - <(seq 20000)
	run -2 raft-append --all-or-nothing --resume=ck a
}

@test "raft-append: --key is not the long name of -k, and the message says so" {
	local program
	for program in raft-append raft-dump raft-each; do
		run ! "$program" --key=flags/x on
		[[ $output == *"for the key of an entry, use -k flags/x"* ]]
	done
	run -2 raft-append --tls-key=flags/x on
	[[ $output == *"a certificate and its key"* ]]
}

@test "raft-append: options with an ambiguous letter or name have a clear one" {
	cluster_start 1
	id=$(raft-status -J | jq -r .status.cluster)
	raft-append --entry-key=a --request-timeout=1m --cluster-id="$id" 1 2
	raft-append --key-separator=: b:3
	run -8 raft-append --cluster-id=0123456789abcdef x
	[ "$(raft-dump --entry-key=a --last=1 --type=data --raw)" = 2 ]
	[ "$(raft-dump --latest -k b --raw "${RAFT_ENDPOINTS#http://}")" = 3 ]
	raft-dump --verify "$RAFT_CLUSTER_DIR/1"
	raft-lock --max-wait=1m --request-timeout=1m l -- true
	[ "$(raft-each --entry-key=b --latest --drain -- cat)" = 3 ]
	raft-bench -N 1 --readers=1 --assert='errors==0'
	raft-snapshot save --cluster-id="$id" -o x.snap
	raft-snapshot restore x.snap -D new --id=1 --members=1=127.0.0.1:7401
	[[ $(raft-lock --help=all) == *'  --wait=SEC '*' same as --max-wait'* ]]
}

@test "raft-append: what is in but cannot be printed exits 6 and says so" {
	cluster_start 1
	run -6 --separate-stderr sh -c 'raft-append x >/dev/full'
	[[ $stderr == "raft-append: write to standard output: No space"* ]]
	[[ $stderr == *"  1 entry is in the log" ]]
	run -6 --separate-stderr sh -c 'raft-append y >&-'
	[[ $stderr == "raft-append: write to standard output: Bad file"* ]]
	run -6 --separate-stderr sh -c 'raft-append -w 2 -J 1 2 3 4 5 6 7 8 9 >/dev/full'
	holds '.outcome == "applied" and .hint == "9 entries are in the log" and
		(.detail | endswith("No space left on device"))' <<<"$stderr"
	[ "$(raft-dump --raw | wc -l)" -eq 11 ]
	run -1 --separate-stderr sh -c 'raft-append --help >/dev/full'
}

@test "raft-append: what is in but not in the --resume file exits 6" {
	cluster_start 1
	mkdir "$BATS_TEST_TMPDIR/there"
	mkfifo "$BATS_TEST_TMPDIR/in"
	raft-append --resume="$BATS_TEST_TMPDIR/there/ck" \
		<"$BATS_TEST_TMPDIR/in" 2>"$BATS_TEST_TMPDIR/err" &
	append=$!
	exec 4>"$BATS_TEST_TMPDIR/in"
	wait_for test -e "$BATS_TEST_TMPDIR/there/ck"
	rm -r "$BATS_TEST_TMPDIR/there"
	echo one >&4
	status=0
	wait "$append" || status=$?
	exec 4>&-
	[ "$status" -eq 6 ]
	grep -q '^  1 entry is in the log, but the file does not say so' \
		"$BATS_TEST_TMPDIR/err"
}

@test "raft-append: what cannot be read exits 1" {
	cluster_start 1
	run -1 --separate-stderr raft-append </
	[[ $stderr == *"read standard input: Is a directory" ]]
	run -1 --separate-stderr sh -c 'raft-append <&-'
	[[ $stderr == *"read standard input: Bad file descriptor" ]]
}

# The condition would fail for a second request.
@test "raft-append: a file that fits into one request is not split" {
	cluster_start 1
	seq -f 'k%g' 500 | sed "s/\$/=$(printf %0400d 0)/" >input
	RAFT_IF=k1=0 raft-append -K = <input >indexes
	printed 500
}
