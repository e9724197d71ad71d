#!/usr/bin/env bats
# What a program ignores or may misunderstand gets a note.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start 1
	printf 'mail:a\nsms:b\n' | raft-append -K:
}

is_silent() { # COMMAND [ARG...]
	run -0 --separate-stderr "$@" && [ -z "$stderr" ]
}

on_terminal() { # COMMAND
	TERM=dumb script -qec "$1" /dev/null </dev/null
}

@test "notes: an option that a second one replaces is named, and the last one applies" {
	run -0 --separate-stderr raft-dump -k mail --entry-key=sms --raw
	[ "$output" = b ]
	[ "$stderr" = "raft-dump: -k takes one value: 'mail' is ignored, and 'sms' applies" ]
	run -0 raft-each -g g -j3 -j2 -k mail --drain --newline true
	[ "$output" = "raft-each: -j takes one value: '3' is ignored, and '2' applies" ]
	run -0 raft-lock --ttl=1m name --ttl=2m true
	[[ $output == *"--ttl takes one value: '1m' is ignored"* ]]
	run -0 raft-append -e unix:nobody -e "$RAFT_ENDPOINTS" x
	[[ $output == *"'unix:nobody' is ignored"* ]]
}

@test "notes: raft-backup names a count that a second one replaces" {
	run -0 --separate-stderr raft-backup --keep=30 -k 1 .
	[[ $stderr == *"'30' is ignored, and '1' applies"* ]]
	is_silent raft-backup --keep=30 -k 1 -q .
}

@test "notes: a repeated option that is refused is not said to apply" {
	run -2 raft-forget -n --keep=30d --keep=1GiB
	[[ $output != *applies* ]]
}

@test "notes: -q anywhere, an equal value and a repeatable option get none" {
	is_silent raft-dump -k mail -k sms -q
	is_silent raft-lock --ttl=1m --ttl=2m name -q true
	is_silent raft-dump -k sms -k sms -y data -y delete
	is_silent raft-append --if=a=0 --if=b=0 x
	is_silent raft-node serve --print-config --keep=a=1d --keep=b=2d
}

@test "notes: the key of a line of JSON overrides -k" {
	raft-dump -J >exported
	run -0 raft-append -J -k mail --print=none <exported
	[[ $output == 'raft-append: line 2: its own key overrides -k'* ]]
	is_silent raft-append -J -k copy < <(jq -c 'del(.key)' exported)
	[ "$(raft-dump -k copy --raw | xargs)" = 'a b' ]
	is_silent raft-append -J -k copy <<<'{"data": "key", "key" : "copy"}'
	is_silent raft-append -J -k copy <<<'{"data": "{\"key\":1}"}'
	is_silent raft-append -J -k copy <<<'{"data": "x", "more": {"key": "other"}}'
	is_silent raft-append -J -k 'a"b' <<<'{"key": "a\"b", "data": "x"}'
}

@test "notes: on a terminal, --drain counts the jobs that are done" {
	run -0 on_terminal 'raft-each -g g --drain --batch=2 sleep 3.1'
	[[ $output == *'jobs done so far: 2'* ]]
}

@test "notes: one date for --since and --until, or an impossible time, is explained" {
	run -0 raft-dump --since=2026-01-01 --until=2026-01-01
	[[ $output == *'a date alone means 00:00'* ]]
	is_silent raft-dump --since=2026-01-01 --until=2026-01-02
	run -2 raft-dump --since=25:00
	[[ ${lines[0]} == *"is not a time like"*"'2026-11-23 22:00', 22:00"* ]]
}

@test "notes: a huge entry and an invalid key are refused with the right cause" {
	run -1 raft-append -1 < <(head -c 70000000 /dev/zero)
	[[ $output == *--max-entry-bytes* ]]
	run -2 raft-append -J <<<'{"key":"a//b","data":"x"}'
	[[ $output == *'correct the key'* && $output != *'needs data'* ]]
}

# COMMAND fails, and writes its whole message with one call.
writes_once() { # COMMAND [ARG...]
	fails strace -f -qq -e trace=write,writev -e signal=none -o calls "$@" 2>said || return
	[ -s said ] && [ "$(grep -cE 'writev?\(2,' calls)" = 1 ]
}

@test "notes: a message takes one write, so those of parallel programs do not mix" {
	needs_strace
	writes_once raft-append -e unix:nobody -t 100ms x
	writes_once raft-dump -J -e unix:nobody -t 100ms
	writes_once raft-dump --no-such-option
	writes_once raft-lock --ttl=never name true
	writes_once raft-lock name -- raft-lock name true
	writes_once raft-lock name -- env -u RAFT_IF raft-lock --no-wait name true
}
