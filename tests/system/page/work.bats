#!/usr/bin/env bats
# The rows of jobs and queues, and the dialog, on a desktop and on a phone.

# shellcheck disable=SC2016,SC2154 # The commands' own shells expand them; helpers set `width' and `worker'.

load ../../programs/helpers
load ../../programs/queue
load browser

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	: >out
	cluster_start 1
	browser_start
}

teardown() {
	local pid
	[ -n "$BATS_TEST_COMPLETED" ] || text_of body || true
	browser_stop
	touch go
	for pid in $(jobs -p); do
		kill -KILL "$pid" 2>/dev/null || true
	done
	cluster_stop
}

URL=https://downloads.example.org/archive/2020/customers/invoices/scanned/originals/volume

# Whether the text is there, and no cell of the table cuts its own off.
shows_whole() { # SELECTOR TEXT...
	local text
	for text in "${@:2}"; do
		wait_for shows "$1" "$text"
	done
	is_true "[...document.querySelectorAll('$1 td code')].every(code => code.scrollWidth <= code.clientWidth)"
	picture "${BATS_TEST_NUMBER}-${1#?}-$width"
}

@test "work: cancelled jobs are counted, and one that still runs says so" {
	local first second
	first=$(raft-append -k jobs a)
	second=$(raft-append -k jobs b)
	start_worker --ttl=10m --no-newline -- sh -c "trap '' TERM; $WAIT" 7>&- 8<&-
	wait_for queue '.running | length == 1'
	raft-each -g g --cancel "$second"
	curl -sSf -X POST "$(url_of 1)/v1/jobs/g?do=cancel&index=$first"
	browse "$(url_of 1)/"
	at_both_widths shows_whole '#in-progress' "g $first $HOSTNAME $worker cancelling"
	fails shows '#in-progress' running
	at_both_widths shows_whole '#queues' 'g 1 (none waits) (1 cancelled) 0 '
}

@test "work: a pause is shown with the command that ends it" {
	raft-once --cron='* * * * *' -- '-a b' true
	raft-once --pause=1h -- '-a b'
	each --drain --no-newline -- true
	raft-each -g g --pause
	browse "$(url_of 1)/"
	at_both_widths shows_whole '#jobs' 'done (paused)'
	at_both_widths shows_whole '#paused' 'Job -a b is paused until ' 'Queue g is paused.' 'raft-each --resume -g g'
	shows h1 healthy
	text_of '#paused' | grep '^raft-' | sh -e
	wait_for fails shows body paused
}

check_click() {
	click '#in-progress tbody tr:nth-child(2) code'
	wait_for shows dialog "$URL-2.pdf"
	close_dialog
}

@test "work: running jobs show all of their long data, and do not wait" {
	add "$URL"-{1,2,3}.pdf
	start_worker -j3 --no-newline -- sh -c "$WAIT" 7>&- 8<&-
	browse "$(url_of 1)/"
	at_both_widths shows_whole '#in-progress' "$URL"-{1,2,3}.pdf
	at_both_widths check_click
	at_both_widths shows_whole '#queues' 'g 3 (none waits) 0 '
	screen 1280 light
	shows '#queues' '× 3 – jobs'
	add fourth
	wait_for matches '#queues' 'g 4 0 .*× 3 [-0-9 ]+:[0-9]+ jobs'
}

@test "work: stuck and waiting jobs, and all of a batch, show their data" {
	local last
	raft-append --print=none -k stuck held-up
	raft-append --print=none -k waiting postponed
	raft-append --print=none -k batch one two
	raft-append --print=none -k other foreign
	last=$(seq -f 'part-%.0f' 10 | raft-append -k batch | tail -n 1)
	raft-each -g stuck -k stuck --tries=1000 --no-newline -- false 2>/dev/null 3>&- 7>&- 8<&- &
	raft-each -g waiting -k waiting --tries=2 --backoff=1h --no-newline -- false 2>/dev/null 3>&- 7>&- 8<&- &
	raft-each -g batch -k batch --batch=12 -- sh -c "$WAIT" 3>&- 7>&- 8<&- &
	browse "$(url_of 1)/"
	at_both_widths shows_whole '#in-progress' held-up postponed one two part-7 "$((last - 2)) to $last"
	fails shows '#in-progress' foreign
}

@test "work: the command beside further problems shows them" {
	local i
	for i in $(seq 8); do
		run -1 raft-once "job$i" -- false
	done
	add a
	run -127 each --no-newline -- ./missing
	browse "$(url_of 1)/"
	at_both_widths shows_whole '#to-do' 'And 1 more.'
	run -1 sh -c "$(text_of '#to-do dd:last-child')"
	[[ $output == *'queue g: '* ]]
}

check_name() {
	shows_whole '#jobs' 'done (missed the run of 2020-01-01 02:00)'
	is_true 'document.querySelector("#jobs u").getClientRects().length === 1'
}

@test "work: a missed run leaves a trace, and a job's name has room" {
	put @once/shop/backup/dump "done web1 status=0 try=1 since=$(date -u +%FT%T.000Z) \
cron=0_*_*_*_* missed=2020-01-01T02:00:00.000Z due=2999-01-01T00:00:00.000Z late=2999-01-01T01:00:00.000Z"
	browse "$(url_of 1)/"
	at_both_widths check_name
}

check_focus() {
	local index
	index=$(raft-append "at $width")
	wait_for shows '#newest-entries' "at $width"
	in_page 'document.querySelector("#newest-entries tbody tr").focus()'
	raft-append "after $width"
	wait_for shows '#newest-entries' "after $width"
	browser Input.dispatchKeyEvent '{"type":"keyDown","key":"Enter","text":"\r"}'
	wait_for shows dialog "Entry $index"$'\n'
	close_dialog
}

@test "work: an entry keeps the focus while others are appended" {
	browse "$(url_of 1)/"
	at_both_widths check_focus
}

check_button() {
	click '#newest-entries tbody tr'
	wait_for is_true 'document.querySelector("dialog").open'
	is_true 'var dialog = document.querySelector("dialog");
		dialog.scrollTop = dialog.scrollHeight;
		var box = dialog.querySelector("button").getBoundingClientRect();
		dialog.scrollTop > 0 && box.top > 0 && box.height >= 44'
	picture "long-$width"
	close_dialog
}

@test "work: a button closes a long entry, even at its end" {
	seq 5000 | raft-append --one
	browse "$(url_of 1)/"
	wait_for shows '#newest-entries' '1\n2'
	wait_for shows '#load' Peak # That section moves the rows when it appears.
	at_both_widths check_button
}
