#!/usr/bin/env bats

# Reads through any member: how little they cost, how old they may be, and that
# a member which was away for a while gives no answer from the past.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# The URL of a member that does not lead.
a_follower() {
	url_of "$(follower_id)"
}

# How often GET /v1/log was answered, by the metrics on standard input.
count_reads() {
	awk '/^raftkit_http_requests_total/ && /"GET"/ && /"\/v1\/log"/ { n += $NF }
		/^raftkit_/ { seen = 1 } END { print n + 0; exit !seen }'
}

# The same for the member at URL.
reads_answered() { # URL
	curl -sS "$1/metrics" | count_reads
}

# Whether curl says in the file sent that it has sent COUNT requests.
are_sent() { # COUNT
	[ "$(grep -c '^> GET ' "$BATS_TEST_TMPDIR/sent")" -eq "$1" ]
}

# The value of a header of GET URL.
header_of() { # NAME URL
	curl -sS -o /dev/null -D - "$2" | tr -d '\r' |
		sed -n "s/^$1: //p"
}

@test "reads: a hundred at once through a follower cost the leader a few" {
	# It leads on while it is stopped.
	cluster_start 3 --election-timeout-min=20s --election-timeout-max=30s
	raft-append --print=none one
	leader=$(raft-status --leader)
	url="$(a_follower)/v1/log?raw"
	# So that the follower has a connection to the leader.
	curl -sS "$url"
	before=$(reads_answered "$leader")
	yes "url = $url" | head -n 100 >"$BATS_TEST_TMPDIR/urls"
	# They are there at once, however long that takes.
	raft-cluster pause leader
	curl -sS -v -Z --parallel-max 100 --parallel-immediate \
		-K "$BATS_TEST_TMPDIR/urls" >"$BATS_TEST_TMPDIR/out" \
		2>"$BATS_TEST_TMPDIR/sent" 3>&- &
	wait_for are_sent 100
	sleep 1 # The follower has read them.
	raft-cluster resume all
	wait "$!"
	[ "$(grep -c one "$BATS_TEST_TMPDIR/out")" -eq 100 ]
	cost=$(($(reads_answered "$leader") - before))
	echo "100 reads asked the leader $cost times"
	[ "$cost" -le 20 ]
}

@test "reads: many large ones that are due at once leave time for other work" {
	count=$(rounds 300 100)
	cluster_start 1
	url=$(url_of 1)
	next=$(($(raft-append one) + 1))
	before=$(reads_answered "$url")
	yes "url = $url/v1/log?from=$next&wait=120&raw" | head -n "$count" >urls
	curl -sS -v -Z --parallel-max 300 --parallel-immediate -K urls \
		2>sent 3>&- | wc -c >bytes 3>&- &
	wait_for are_sent "$count"
	[ "$(reads_answered "$url")" -eq "$before" ]
	# The member has the second request when it answers the first.
	exec 5<>"/dev/tcp/127.0.0.1/${url##*:}"
	printf '%s\r\n%s\r\n%s\r\n\r\n%01000000d%s\r\n\r\n' 'POST /v1/log HTTP/1.1' \
		'Host: localhost' 'Content-Length: 1000000' 0 'GET /metrics HTTP/1.0' >&5
	answered=$(count_reads <&5)
	wait "$!"
	echo "$((answered - before)) were answered before the metrics"
	[ "$((answered - before))" -lt "$count" ]
	[ "$(cat bytes)" -eq $((count * 1000001)) ]
}

@test "reads: each level says what it is, and how old it may be" {
	cluster_start 3 "$STEADY"
	raft-append --print=none one
	follower=$(a_follower)/v1/log
	leader=$(raft-status --leader)/v1/log
	[ "$(header_of Raft-Level "$follower")" = linearizable ]
	[ "$(header_of Raft-Stale-Ms "$follower")" -eq 0 ]
	# A new cluster's leader knows its age from its first round on, which this read begins.
	[ "$(header_of Raft-Stale-Ms "$leader")" -eq 0 ]
	[ "$(header_of Raft-Level "$leader?level=leader")" = leader ]
	[ "$(header_of Raft-Stale-Ms "$leader?level=leader")" -lt 5000 ]
	[ "$(header_of Raft-Level "$follower?level=leader")" = linearizable ]
	[ "$(header_of Raft-Level "$follower?level=stale")" = stale ]
	[ "$(header_of Raft-Level "$follower/2?level=stale")" = stale ]
	raft-cluster pause leader
	is_old() {
		[ "$(header_of Raft-Stale-Ms "$follower?level=stale")" -ge 500 ]
	}
	wait_for is_old
	run curl -sS "$follower?level=sometimes"
	[[ $output == *linearizable* ]]
}

@test "reads: a leader that was stopped answers nothing from the past" {
	cluster_start 3
	raft-append --print=none before
	old=$(leader_id)
	raft-cluster pause "$old"
	raft-append --print=none after
	# They wait in its sockets for it to wake up.
	for i in $(seq 40); do
		printf 'url = %s/v1/log?raw\noutput = %s/%s\n' "$(url_of "$old")" \
			"$BATS_TEST_TMPDIR" "$i.out"
	done >"$BATS_TEST_TMPDIR/urls"
	curl -sSf -Z --parallel-max 40 --parallel-immediate --max-time 60 \
		-K "$BATS_TEST_TMPDIR/urls" 2>"$BATS_TEST_TMPDIR/err" 3>&- &
	reads=$!
	sleep 0.5
	raft-cluster resume all
	wait "$reads" || true
	grep -q after "$BATS_TEST_TMPDIR"/*.out
	for out in "$BATS_TEST_TMPDIR"/*.out; do
		[ ! -s "$out" ] || [ "$(cat "$out")" = $'before\nafter' ]
	done
}

@test "reads: raft-dump sees each acknowledged line while leaders pause" {
	cluster_start 3
	for round in 1 2 3; do
		raft-append --print=none "line $round"
		raft-cluster pause leader
		raft-append --print=none "more $round"
		[ "$(raft-dump --raw -n 1)" = "more $round" ]
		raft-cluster resume all
		[ "$(raft-dump --raw -n 1)" = "more $round" ]
		raft-status --wait=healthy
	done
}

@test "reads: what is rare in a long log is found, a piece at a time" {
	cluster_start 1
	seq 200000 | raft-append --print=none
	url=$(url_of 1)/v1/log
	[ "$(curl -sS "$url?type=configuration,noop" | wc -l)" -ge 1 ]
	[ "$(curl -sS "$url?raw&from=2" | tail -n 1)" = 200000 ]
	# The reader waits for what never comes, and is told where to go on.
	next=2
	goes_on_at_the_end() {
		next=$(header_of Raft-Next \
			"$url?type=configuration&from=$next&wait=200ms")
		[ "$next" -gt 200000 ]
	}
	wait_for goes_on_at_the_end
}

@test "reads: Raft-Next is behind what was given, and misses nothing" {
	local url query next limit=7
	cluster_start 1
	seq 100 | raft-append --print=none # A no-op comes first.
	url=$(url_of 1)/v1/log
	while read -r query next; do
		[ "$(header_of Raft-Next "$url?$query&wait=100ms")" -eq "$next" ]
	done <<-'END'
		from=10&limit=5 15
		from=10&limit=5&raw 15
		from=10&to=12 13
		from=10&limit=0 10
		from=-5&limit=2 99
		from=1&limit=1&type=noop,configuration 2
		from=3&type=configuration 102
		from=90&to=200 102
		from=102 102
		from=500 500
	END
	# In steps, also where a reply is as long as one may be.
	head -c 3000000 /dev/zero | tr '\0' x | fold -w 5000 |
		raft-append --print=none
	next=1
	while [ "$next" -le 700 ]; do
		curl -sS -D headers "$url?from=$next&limit=$limit&wait=100ms" >>got
		next=$(tr -d '\r' <headers | sed -n 's/^Raft-Next: //p')
		limit=$((limit * 2))
	done
	curl -sS "$url" | cmp - got
	# What cannot come is not waited for.
	SECONDS=0
	curl -sS "$url?from=9&to=8&wait=60s"
	curl -sS "$url?limit=0&wait=60s"
	[ "$SECONDS" -lt 30 ]
}

@test "reads: from=-1 is the last line, wherever it is asked for" {
	cluster_start 3 "$STEADY"
	follower=$(a_follower)/v1/log
	for i in $(seq "$(rounds 30 10)"); do
		raft-append --print=none "$i"
		last=$(curl -sS "$follower?raw&from=-1")
		# A configuration may stand there, too.
		[ -z "$last" ] || [ "$last" = "$i" ]
	done
}

# Stop a member for a moment, or hand leadership over, until told to end.
disturb() {
	while [ ! -e "$BATS_TEST_TMPDIR/enough" ]; do
		raft-cluster pause leader
		sleep 1.2
		raft-cluster resume all
		tolerate 5,6,7 raft-member transfer
		sleep 0.3
		raft-cluster pause follower
		sleep 0.5
		raft-cluster resume all
		sleep 0.3
	done
}

@test "reads: none is stale while leaders are stopped and handed over" {
	cluster_start 3
	disturb >"$BATS_TEST_TMPDIR/disturb" 2>&1 3>&- &
	disturb=$!
	reads=0
	count=$(rounds 30 15)
	for i in $(seq "$count"); do
		raft-append --print=none "$i"
		# One member may be the one that is stopped.
		while read -r _ url; do
			last=$(curl -sSf -m 5 "$url/v1/log?raw&from=-1" \
				2>"$BATS_TEST_TMPDIR/err") || continue
			reads=$((reads + 1))
			# A leader's no-op may stand there.
			[ -z "$last" ] || [ "$last" -eq "$i" ]
		done <"$RAFT_CLUSTER_DIR/members"
		[ "$(raft-dump --raw -n 1)" -eq "$i" ]
	done
	touch "$BATS_TEST_TMPDIR/enough"
	wait "$disturb"
	echo "$reads reads"
	[ "$reads" -ge "$count" ]
}

@test "reads: who follows a member that is alone is not sent elsewhere" {
	cluster_start 1 --heartbeat-interval 50ms \
		--election-timeout-min 200ms --election-timeout-max 300ms
	raft-append --print=none one
	url=$(raft-status --leader)/v1/log
	# Until curl has had enough: five elections would be over long before.
	run -28 curl -sSN -m 4 "$url?raw&follow=1"
	[ "${lines[0]}" = one ]
	[ "$(header_of Raft-Stale-Ms "$url?level=stale")" -lt 1000 ]
}

@test "reads: a member that cannot know how old its entries are says so" {
	local unknown=9007199254740991 down url
	cluster_start 3 --trailing-entries=0 --snapshot-rate=32KiB \
		--snapshot-max-chunk-size=4KiB "$STEADY"
	down=$(follower_id)
	url="$(url_of "$down")/v1/log?level=stale"
	is_recent() {
		[ "$(header_of Raft-Stale-Ms "$url")" -lt 5000 ]
	}
	wait_for is_recent
	raft-cluster kill "$down"
	seq 3000 | raft-append --print=none
	raft-snapshot take -e "$(raft-status --leader)"
	raft-cluster restart "$down"
	gets_snapshot() {
		raft-status | grep -E ' snapshotting\([0-9]+%\) '
	}
	# It hears the leader all the time.
	cannot_know() {
		gets_snapshot &&
			[ "$(header_of Raft-Stale-Ms "$url")" -eq "$unknown" ] &&
			gets_snapshot
	}
	wait_for cannot_know
	wait_for is_recent
	raft-cluster kill all
	raft-cluster restart "$down"
	[ "$(header_of Raft-Stale-Ms "$url")" -eq "$unknown" ]
}

# Follow the log of the member at URL with COUNT connections until each has got the
# line `last'; print how many have.
follow_with() { # COUNT URL
	perl -MIO::Socket::INET -e '
		my ($count, $url) = @ARGV;
		my ($host) = $url =~ m{http://(.*)};
		my (@all, $got);
		for (1 .. $count) {
			my $s = IO::Socket::INET->new($host) or die "$_: $!";
			print $s "GET /v1/log?follow=1&raw HTTP/1.1\r\nHost: $host\r\n\r\n";
			push @all, $s;
		}
		print STDERR "connected\n";
		for my $s (@all) {
			while (<$s>) { $got++, last if /^last/ }
		}
		print "$got\n"' "$@"
}

@test "reads: five thousand clients can follow the log of one member" {
	local url
	cluster_start 3 "$STEADY"
	raft-append first
	url=$(a_follower)
	follow_with 5000 "$url" >got 2>connected 3>&- &
	wait_for grep -q connected connected
	raft-append last
	wait "$!"
	[ "$(cat got)" -eq 5000 ]
	[ "$(curl -sSf "$url/v1/log?raw")" = $'first\nlast' ]
}
