#!/usr/bin/env bats
# README's picture of the status page: `make picture' saves it as $PICTURE.

load ../../programs/helpers
load browser

clients=()

teardown() {
	browser_stop
	[ "${#clients[@]}" -eq 0 ] || kill "${clients[@]}" || true
	cluster_stop
}

# Start COMMAND under that host name, so that the picture does not name this machine.
start_on() { # HOST COMMAND [ARG...]
	# shellcheck disable=SC2016 # For that shell.
	unshare --map-root-user --uts sh -c 'hostname "$0" && exec "$@"' "$@" 3>&- &
	clients+=("$!")
}

@test "picture: a nightly job has failed, and a consumer keeps failing" {
	local width=1160 height
	cd "$BATS_TEST_TMPDIR"
	cluster_start 3 "$STEADY"
	start_on host2 raft-once --message --every=1d backup -- \
		sh -c 'echo "tar: /mnt/backup: No space left on device" >&2; exit 2'
	wait "$!" || [ $? = 2 ]
	clients=()
	seq 12 | raft-append -k jobs --print=none
	start_on host3 raft-each -k jobs -g report --tries=1000 --message --no-newline -- \
		sh -c 'echo "psql: connection to db1 failed: Connection refused" >&2; exit 2'

	browser_start
	browser Emulation.setDeviceMetricsOverride \
		"{\"width\":$width,\"height\":1000,\"deviceScaleFactor\":1,\"mobile\":false}"
	browser Emulation.setScrollbarsHidden '{"hidden":true}'
	browse "$(url_of "$(leader_id)")/"
	wait_for shows h1 'needs attention'
	wait_for shows '#jobs' host2
	wait_for shows '#to-do' 'Connection refused'
	wait_for shows '#queues' host3

	height=$(in_page 'Math.floor(document.querySelector("#queues").getBoundingClientRect().bottom)')
	browser Page.captureScreenshot \
		"{\"clip\":{\"x\":0,\"y\":0,\"width\":$width,\"height\":$height,\"scale\":1}}" |
		jq -r .data | base64 -d >picture.png
	[ -s picture.png ]
	pngquant --nofs --strip --force --output "$PICTURE" 128 picture.png
}
