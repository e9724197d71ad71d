#!/usr/bin/env bats
# cluster-crowd: clients that take all places for connections keep nobody else from
# working. A member with 600 descriptors has 300 places.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	local exports
	exports=$(ulimit -n 600 && raft-cluster up -s)
	eval "$exports"
	raft-append --print=none one
}

teardown() {
	[ -z "$crowd" ] || kill "$crowd"
	cluster_stop
}

# Hold 400 connections to each member, send TEXT on each, and replace those that the
# member closes.
gather() { # TEXT
	# shellcheck disable=SC2086 # A list of addresses.
	(ulimit -n 2000 && exec perl -MIO::Socket::INET -MIO::Poll -e '
		my ($text, @members) = map s{^http://}{}r, @ARGV;
		my ($poll, %to) = IO::Poll->new;
		$SIG{PIPE} = "IGNORE";
		sub join_at {
			my $s = IO::Socket::INET->new($_[0]) or return;
			syswrite $s, $text;
			$to{$s} = $_[0];
			$poll->mask($s => POLLIN);
		}
		join_at($_) for (@members) x 400;
		open my $f, ">", "gathered";
		while (select(undef, undef, undef, 0.1), $poll->poll >= 0) {
			for my $s ($poll->handles(POLLIN | POLLHUP | POLLERR)) {
				next if sysread $s, my $ignored, 65536;
				$poll->remove($s);
				join_at(delete $to{$s});
			}
		}' "$1" ${RAFT_ENDPOINTS//,/ }) 3>&- &
	crowd=$!
	wait_for test -e gathered
	wait_for grep -q 'all connection slots are in use' "$RAFT_CLUSTER_DIR"/*.trace
}

@test "crowd: silent strangers prevent no election" {
	gather ''
	raft-cluster kill leader
	raft-append --print=none two
	[ "$(raft-dump --raw)" = $'one\ntwo' ]
}

@test "crowd: a client that follows the log on all connections stops no writing" {
	gather $'GET /v1/log?follow=1 HTTP/1.1\r\nHost: localhost\r\n\r\n'
	raft-append --print=none two
	raft-cluster kill leader
	raft-append --print=none three
	[ "$(raft-dump --raw)" = $'one\ntwo\nthree' ]
}
