#!/usr/bin/env bats
# The page at GET / in a real browser. With PICTURES=DIR, pictures of it are saved there.

load ../../programs/helpers
load browser

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	browser_start
}

teardown() {
	[ -n "$BATS_TEST_COMPLETED" ] || text_of body || true
	browser_stop
	[ -z "${holder:-}" ] || kill "$holder" || true
	cluster_stop
}

# The servers that it has asked.
origins() {
	in_page '[...new Set(performance.getEntriesByType("resource")
		.map(entry => new URL(entry.name).origin))].join()'
}

@test "page: it shows the work, and follows the cluster until that stops" {
	local leader id others=()
	cluster_start 3 "$STEADY"
	leader=$(leader_id)
	for id in 1 2 3; do
		[ "$id" = "$leader" ] || others+=("$id")
	done
	raft-once --every=1d backup -- true
	raft-append -k mail ann bob
	raft-each -g mailers -k mail --drain --no-newline -- true
	raft-lock deploy -- sleep 3000 3>&- 7>&- 8<&- &
	holder=$!
	browse "$(url_of "$leader")/"
	wait_for shows h1 'healthy: any one member may fail.'
	wait_for shows '#jobs' "backup done $HOSTNAME"
	wait_for shows '#queues' 'mailers 0 0 none'
	wait_for shows '#locks' "deploy $HOSTNAME $holder"
	wait_for shows '#newest-entries' 'mail'
	wait_for shows '#load' 'Entries per second'
	wait_for is_true '!document.querySelector("#to-do").checkVisibility()'
	run ! matches body 'term |line-rate|quorum'
	picture healthy

	# Scroll position and selection stay while sections come and go.
	in_page 'here = true; scrollTo(0, 150);
		getSelection().selectAllChildren(document.querySelector("#commands code"))'
	run -7 raft-once --every=1d sync-ldap -- sh -c 'exit 7'
	put @once/reindex "began web3 try=1 since=$(date -u +%FT%T.000Z)"
	put @once/report "done web2 status=0 try=1 since=2020-01-01T03:00:00.000Z \
every=86400000 ok=2020-01-01T03:00:00.000Z due=2020-01-02T03:00:00.000Z \
late=2020-01-02T04:00:00.000Z"
	raft-append -k mailers/failed/2 ann
	raft-append -k mail carl
	kill "$holder"
	wait "$holder" || true
	holder=
	wait_for is_true 'document.title.startsWith("(4) ")'
	wait_for is_true '!document.querySelector("#locks")'
	matches '#to-do' 'Job sync-ldap failed at [-0-9 :]+ on .*, with status 7'
	shows '#to-do' 'on web3, which has failed or lost contact'
	shows '#to-do' 'Job report is overdue: it was due at 2020-01-02 03:00.'
	shows '#to-do' 'raft-each --failed -g mailers'
	shows '#queues' 'mailers 1 1 none' # It has not waited long.
	put @once/report "done web2 status=0 try=1 since=2999-01-01T03:00:00.000Z late=2999-01-02T04:00:00.000Z"
	wait_for shows '#to-do' 'Job report has a record from the future'
	is_true 'here && scrollY > 0 && getSelection().toString().startsWith("export RAFT_")'
	in_page 'getSelection().empty()'
	put @once/@running/report 'web2 7' 1h
	put @once/report "began web2 try=1 since=2020-01-01T03:00:00.000Z \
late=2020-01-01T10:00:00.000Z forced=2020-01-01T09:00:00.000Z"
	wait_for shows '#to-do' 'web2 has been running it since 2020-01-01 09:00.'

	raft-cluster kill "${others[0]}"
	wait_for shows h1 'degraded: the next failure can stop the cluster.'
	wait_for shows '#to-do' "Member ${others[0]} is down: connection refused. No answer since "
	picture degraded
	screen 360 dark
	fits
	is_true 'getComputedStyle(document.body).backgroundColor === "rgb(19, 23, 27)"'
	picture phone
	screen 1280 light

	raft-cluster kill "${others[1]}"
	wait_for shows h1 "stopped: start member ${others[0]} or ${others[1]}."
	wait_for shows header 'No leader since '
	shows '#to-do' "raft-cluster restart ${others[1]}"
	wait_for matches '#jobs' 'Old values.*backup done'
	picture stopped

	raft-cluster kill "$leader"
	wait_for shows h1 'no answer from this member since '
	is_true 'here && document.title.startsWith("no answer")'
	picture silent
	raft-cluster restart "$leader"
	wait_for shows h1 'stopped: start member '
	prints_nothing complaints
	[ "$(origins)" = "$(url_of "$leader")" ]
}

# The last argument that a shell passes for the Nth command under "To do".
argument_of() { # N
	local command
	command=$(in_page "document.querySelectorAll('#to-do code')[$1].innerText")
	sh -c "set -- $command"'; shift $(($# - 1)); printf %s "$1"'
}

@test "page: hostile names stay text and one word; it fits a phone, and needs no script" {
	local tag='<img/src=x/onerror=alert(1)>' name shown
	printf -v name '%s\xe2\x80\xae\xc2\xa0%0100d' "-$tag '\\'  \"\$(touch ran)\`" 0
	printf -v shown '%s%s' "-$tag" " '\\'"
	cluster_start 1
	put "@once/$name" "failed $tag status=1 try=1 since=2020-01-01T03:00:00.000Z"
	raft-append -k "$name" "</script>$tag"$'\e[31m'
	raft-each -g "${name//\//}" -k "$name" --drain --no-newline -- true
	raft-append -k "${name//\//}/failed/1" x
	put "@lock/$name" "$tag 12"
	put @lock/reboot 'web3 until-back host=1 boot=2'
	printf '\xff\xfe' | raft-append --one
	screen 360 light
	browse "$(url_of 1)/"
	wait_for is_true 'document.title.startsWith("(2) ")'
	shows '#jobs' "$shown"
	shows '#jobs' '\u202e\u00a0'
	shows '#jobs' "failed, status 1 $tag"
	# A date fits on one line, even in the narrowest column that can have one.
	is_true '[...document.querySelectorAll("#jobs td:nth-child(4), #locks td:nth-child(4), .brief td:first-child")].every(td => {
		const [text, range] = [td.textContent, document.createRange()];
		td.textContent = "2027-12-28";
		range.selectNodeContents(td);
		const lines = range.getClientRects().length;
		td.textContent = text;
		return lines === 1;
	})'
	shows '#queues' "${shown//\//}"
	shows '#locks' " $tag 12"
	shows '#locks' 'reboot web3 held until back'
	wait_for shows '#newest-keys' "</script>$tag\\x1b[31m"
	wait_for shows '#newest-entries' '\xff\xfe'
	[ "$(argument_of 0)" = "$name" ]
	[ "$(argument_of 1)" = "$name" ]
	[ "$(argument_of 2)" = "${name//\//}" ]
	[ "$(argument_of 3)" = "${name//\//}" ]
	[ ! -e ran ]
	is_true '!document.querySelector("img, button, form, input")'
	fits
	picture hostile
	seq -f '%099999.0f' 25 | raft-append --print=none
	wait_for shows '#newest-entries' '0000…'
	fits

	browser Emulation.setScriptExecutionDisabled '{"value":true}'
	browse "$(url_of 1)/?login=0"
	wait_for shows h1 'healthy: the next failure can stop the cluster.'
	wait_for shows '#members' leader
	wait_for shows header 'raft-status --work'
	wait_for fits
	raft-member add --learner 2 "127.0.0.1:$(free_port)"
	wait_for shows '#to-do' 'Member 2 is down'
	picture no-script
	prints_nothing complaints
}

@test "page: a browser without certificate is told how to get in, and gets in" {
	local address token
	raft-cert new -q certs
	token=$(raft-cert token -q --offline --scope=read certs ann)
	address=127.0.0.1:$(free_port)
	raft-node serve -D data --id=1 --new-cluster --tls=certs -l "$address" \
		2>trace 3>&- 7>&- 8<&- &
	holder=$!
	wait_for raft-status -e "$address" --tls=certs
	raft-once -e "$address" --tls=certs --every=1d backup -- true
	browser Security.setIgnoreCertificateErrors '{"ignore":true}'
	browse "https://$address/"
	shows body "ssh -L ${address#*:}:localhost:${address#*:} HOST"
	is_true "document.querySelector('a').href === 'https://$address/?login'"
	picture denied
	# What arrives through that tunnel.
	browse "http://localhost:${address#*:}/"
	wait_for shows '#jobs' 'backup done'
	# The browser answers the challenge with this, in place of its user.
	browser Page.navigate "{\"url\":\"https://ann:$token@$address/?login\"}"
	wait_for is_true 'location.protocol === "https:" && !!document.querySelector("#jobs")'
	shows '#members' 'Certificate until'
	raft-append -e "$address" --tls=certs -k conf new
	wait_for shows '#newest-entries' 'Time Author Key Data'
	wait_for shows '#newest-entries' 'member 1'
	wait_for shows '#newest-keys' 'member 1'
	picture authors
}

@test "page: a queue whose jobs were forgotten needs attention" {
	cluster_start 1
	raft-each -g mailers -k mail --drain --no-newline -- true
	raft-append -k mail ann
	raft-forget --yes -q --force --before="$(raft-append last)"
	browse "$(url_of 1)/"
	wait_for shows '#to-do' 'Queue mailers: jobs are lost'
	shows '#queues' 'mailers 0, jobs lost'
}

@test "page: a list that a proxy has cut after a line is not shown" {
	cluster_start 1
	raft-append first
	raft-append last
	browse "$(url_of 1)/"
	wait_for shows '#newest-entries' last
	run ! shows '#newest-entries' erased
	in_page 'const whole = fetch;
		fetch = async (url, options) => {
			const reply = await whole(url, options);
			// The member sends this header if a reply is long or slow.
			return !url.pathname.endsWith("/log") ? reply :
				new Response((await reply.text()).match(/.*\n/)?.[0] ?? "",
					{headers: [...reply.headers, ["Raft-End", "1"]]});
		}; 1'
	wait_for shows '#newest-entries' 'Not shown: the reply was cut off.'
}
