#!/usr/bin/env bats
# The headline and "To do" say only what is known, and the worst first.

load ../../programs/helpers
load browser

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	browser_start
}

teardown() {
	[ -n "$BATS_TEST_COMPLETED" ] || text_of body || true
	browser_stop
	[ -z "${process:-}" ] || kill "$process" || true
	cluster_stop
}

# Whether the newest event that member 1 has about member 3 has this type.
last_event_is() { # TYPE
	curl -sSf "$(url_of 1)/v1/recent" | holds "[.events[] | select(.member == 3)][-1].type == \"$1\""
}

is_silent_since_after() { # TIME
	[[ $(text_of '#to-do') =~ 'No answer since '([^Z]*Z) && ${BASH_REMATCH[1]} > $1 ]]
}

@test "verdict: a member's silence counts from its last outage, also after a change of the leader" {
	local between
	cluster_start 3 "$STEADY"
	lead_by 1
	browse "$(url_of 1)/"
	in_page 'clock = time => time; 1' # The page's own times are in minutes.
	raft-cluster kill 3
	wait_for shows '#to-do' 'No answer since '
	lead_by 2
	wait_for shows '#members tbody tr' follower
	raft-cluster restart 3
	wait_for last_event_is back
	between=$(date -u +%FT%T.%3NZ)
	raft-cluster kill 3
	lead_by 1
	wait_for last_event_is lost
	wait_for shows '#members tbody tr' leader
	wait_for is_silent_since_after "$between"
}

@test "verdict: a learner's silence has no time if another member has led meanwhile" {
	cluster_start 3 "$STEADY"
	lead_by 1
	raft-member add --learner 4 "127.0.0.1:$(free_port)"
	browse "$(url_of 1)/"
	wait_for shows '#to-do' 'No answer since '
	lead_by 2
	wait_for shows '#events tbody tr' 'member 4 cannot be reached'
	wait_for shows '#members tbody tr' follower
	lead_by 1
	wait_for shows '#events tbody tr' 'member 1 leads'
	shows '#to-do' 'Member 4 is down'
	fails shows '#to-do' 'No answer since '
}

# From the next load on, gather every title and visible headline in `said'. A request whose URL
# matches the regular expression `held' gets no answer.
watch_loads() { # HELD
	browser Page.addScriptToEvaluateOnNewDocument "$(jq -nc --arg held "$1" '{source: ("
		var said = new Set, held = new RegExp(\($held | tojson));
		new MutationObserver(() => {
			const header = document.querySelector(`header`);
			said.add(document.title);
			if (header?.checkVisibility({visibilityProperty: true}))
				said.add(header.querySelector(`h1`)?.textContent);
		}).observe(document, {subtree: true, childList: true, attributes: true, characterData: true});
		const pass = fetch;
		fetch = (url, options) => !held.test(url) ? pass(url, options) :
			new Promise((_, fail) => options.signal.onabort = () => fail(options.signal.reason));
	")}')" >/dev/null
}

never_said_healthy() {
	is_true 'said.size > 1 && ![...said].some(text => /healthy/.test(text))'
}

@test "verdict: it never says healthy before it knows the work" {
	cluster_start 1
	run -1 raft-once --every=1d backup -- false
	watch_loads '^$'
	browse "$(url_of 1)/"
	wait_for shows h1 'needs attention: 1 job is in trouble.'
	never_said_healthy
	is_true '[...said].some(text => text?.startsWith("checking: the jobs"))'
	prints_nothing complaints
}

@test "verdict: it is not green while the leader does not report on the work" {
	cluster_start 1
	watch_loads 'work.level=leader'
	browse "$(url_of 1)/"
	is_true '!document.querySelector("link").href.includes("1a7f5a")'
	wait_for shows h1 'work unknown: the leader does not report'
	never_said_healthy
	in_page 'held = /^$/; 1'
	wait_for shows h1 'healthy: '
	is_true 'document.title === "healthy: raftkit, member 1"'
}

@test "verdict: a worker's command that cannot be started is named at once" {
	cluster_start 1
	raft-append -k mail ann
	run -127 raft-each -g mailers -k mail --no-newline -- './<b>missing'
	browse "$(url_of 1)/"
	wait_for shows h1 'needs attention: 1 queue is in trouble.'
	shows '#to-do' "Queue mailers: its command cannot be started on $HOSTNAME."
	shows '#to-do' './<b>missing: No such file or directory'
	raft-each -g mailers -k mail --drain --no-newline -- true
	wait_for shows h1 'healthy: '
}

@test "verdict: the worst problem comes first, as in the plugin" {
	local i
	cluster_start 1
	raft-append -k mail ann
	expect_status 1 raft-each -q -g a-failed -k mail --drain --no-newline -- false
	for i in $(seq 9); do
		run -1 raft-once --every=1d "job$i" -- false
	done
	raft-each -g z-lost -k images --drain --no-newline -- true
	raft-append -k images cat
	raft-forget --yes -q --force --before="$(raft-append last)"
	run_census 1 raft-status --work --plugin
	[[ $output == 'RAFT WARNING - queue z-lost: '* ]]
	browse "$(url_of 1)/"
	wait_for shows '#to-do' 'And 3 more.'
	[ "$(in_page '[...document.querySelectorAll("#to-do bdi")].map(name => name.innerText).join(" ")')" = \
		"z-lost $(echo job{1..7})" ]
}

@test "verdict: the command for a failed nightly job runs it again" {
	local name command
	cluster_start 1
	browse "$(url_of 1)/"
	for name in backup '-a b'; do
		run -1 raft-once --every=1d -- "$name" false
		wait_for shows '#to-do' "Job $name failed"
		command=$(text_of '#to-do' | grep '^raft-once --force ')
		[ "$(sh -c "$command echo ran")" = ran ]
		wait_for shows h1 'healthy: '
	done
}

# Start a member with certificates, and make `token' with these options.
serve_with_token() { # [OPTION...]
	address=127.0.0.1:$(free_port)
	export RAFT_ENDPOINTS=$address
	raft-cert new -q certs
	token=$(raft-cert token -q --offline --scope=read "$@" certs ann)
	raft-node serve -D data --id=1 --new-cluster --tls=certs -l "$address" \
		2>trace 3>&- 7>&- 8<&- &
	process=$!
	wait_for raft-status -e "$address" --tls=certs
	browser Security.setIgnoreCertificateErrors '{"ignore":true}'
}

# Print the parameters of the Nth event Fetch.EVENT; fail if it has not come yet.
fetch_event() { # EVENT N
	# Any command gathers the events.
	browser Browser.getVersion >/dev/null
	jq -c "select(.method == \"Fetch.$1\").params" "$BROWSER/events" | sed -n "$2p" | grep .
}

# Wait for that event, and answer it as the browser's user would.
respond_to() { # EVENT N COMMAND PARAMS
	wait_for fetch_event "$1" "$2"
	browser "Fetch.$3" "$(fetch_event "$1" "$2" | jq -c "{requestId} + $4")"
}

@test "verdict: a revoked token is not taken for a dead member" {
	local address token
	serve_with_token
	browser Page.navigate "{\"url\":\"https://any:$token@$address/?login\"}"
	wait_for shows h1 'healthy: '
	raft-cert revoke certs ann
	wait_for shows h1 'access denied by this member since '
	shows header 'Cause: the token is not known here, or was revoked.'
	is_true 'document.title === "access denied: raftkit" &&
		document.querySelector("header a").search === "?login"'
}

@test "verdict: a token with --keys is told why it gets no page, and asked for another" {
	local address token
	serve_with_token --keys='logs/*'
	browse "https://$address/"
	browser Fetch.enable '{"handleAuthRequests":true,"patterns":[{"urlPattern":"*login"}]}'
	in_page 'setTimeout(() => document.querySelector("a").click())'
	respond_to requestPaused 1 continueRequest '{}'
	respond_to authRequired 1 continueWithAuth \
		"{authChallengeResponse: {response: \"ProvideCredentials\", username: \"any\", password: \"$token\"}}"
	respond_to authRequired 2 continueWithAuth '{authChallengeResponse: {response: "CancelAuth"}}'
	wait_for shows h1 'Access denied'
	shows body 'this page needs a certificate or a token without --keys.'
	# Other clients still get JSON.
	curl -sS --cacert certs/ca.pem -u "any:$token" "https://$address/" | holds '.status == 403'
}

# Let the page's requests for paths that end in PATH get this, a promise of a reply.
answer_with() { # PATH EXPRESSION
	in_page "window.pass ??= fetch;
		fetch = (url, options) => url.pathname.endsWith('$1') ? $2 : pass(url, options); 1"
}

@test "verdict: failures are told in the page's words, not the browser's" {
	cluster_start 1
	browse "$(url_of 1)/"
	answer_with /work 'Promise.resolve(new Response("<p>Welcome"))'
	wait_for shows header 'Jobs, queues and locks are not shown: the reply was not understood.'
	answer_with /keys 'Promise.resolve(new Response("{Bad Gateway", {status: 502}))'
	wait_for shows '#newest-keys' 'Not shown: the reply had status 502.'
	answer_with / 'new Promise(resolve => setTimeout(resolve, 10000)).then(() => pass(url, options))'
	wait_for shows header 'Cause: the reply took too long.'
	in_page 'fetch = pass; 1'
	raft-cluster kill 1
	wait_for shows header 'Cause: the connection failed.'
	shows h1 'no answer from this member since '
}
