#!/usr/bin/env bats
#
# "Alerts to a webhook" of raftkit-recipes(7), with a webhook and a monitor on loopback.

load recipes

FINE='no job or queue has a problem'

# The mock adds each post's text to `posts', as a JSON string, and each ping to `pings'. It fails
# while the file `down' exists, and delays its answer while `slow' does.
setup() {
	provide_library
	script alert webhook/alert.sh
	touch posts pings
	python3 - 3>&- <<-'END' &
		import http.server, json, os, time

		class Mock(http.server.BaseHTTPRequestHandler):
		    def answer(self, path, file, line):
		        is_up = self.path == path and not (file == "posts" and os.path.exists("down"))
		        if is_up:
		            with open(file, "a") as out:
		                print(line, file=out)
		        while os.path.exists("slow"):
		            time.sleep(0.02)
		        self.send_response(204 if is_up else 503)
		        self.end_headers()

		    def do_GET(self):
		        self.answer("/ping/SECRET", "pings", "ping")

		    def do_POST(self):
		        assert self.headers["Content-Type"] == "application/json"
		        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
		        self.answer("/hooks/SECRET", "posts", json.dumps(body["text"]))

		server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Mock)
		with open("port", "w") as out:
		    print(server.server_port, file=out)
		server.serve_forever()
	END
	MOCK=$!
	wait_for test -s port
	code WEBHOOK= | sed -En "/^(WEBHOOK|HEARTBEAT)=/s,https://[^/]*,http://127.0.0.1:$(<port),p" >urls
	WEBHOOK=$(sed -n 's/^WEBHOOK=//p' urls) HEARTBEAT=$(sed -n 's/^HEARTBEAT=//p' urls)
	export WEBHOOK HEARTBEAT no_proxy='*'
}

teardown() {
	kill "$MOCK"
	cluster_stop
}

has_sent() { # POSTS PINGS
	[ "$(wc -l <posts) $(wc -l <pings)" = "$1 $2" ]
}

last_post_is() { # LINE...
	diff <(printf '%s\n' "$@") <(tail -n 1 posts | jq -r .)
}

@test "alert: the first run and each change are posted once, and each run pings" {
	cluster_start 1
	stub logger cat
	sh -c "$(code WEBHOOK= | sed -n 's/^[* ]* root //p')"
	last_post_is 'cluster: OK' "$FINE"
	raft-once -q backup -- true
	raft-append -k mail --in=1h later
	alert
	has_sent 1 2

	run -3 raft-once -q --force backup -- sh -c 'exit 3'
	run -0 alert
	[ -z "$output" ]
	last_post_is 'cluster: OK' 'job backup: failed'
	run -4 raft-once -q --force backup -- sh -c 'exit 4'
	alert
	has_sent 2 4

	raft-once -q --force backup -- true
	alert
	last_post_is 'cluster: OK' "$FINE"
	has_sent 3 5
}

@test "alert: names with quotes arrive unchanged" {
	# shellcheck disable=SC2016 # Nothing may expand it.
	local name='a"b'\''\n$(id)%s'
	cluster_start 1
	run -1 raft-once -q "$name" -- false
	raft-append -k mail job
	run -1 raft-each -q -g "q$name" -k mail --tries=1 --drain --arg -- false
	alert
	last_post_is 'cluster: OK' "job $name: failed" "queue q$name: failed"
	alert
	has_sent 1 2
}

@test "alert: the pings stop while the webhook refuses a post, which is made later" {
	cluster_start 1
	alert
	run -1 raft-once -q backup -- false
	touch down
	run -22 alert
	[[ $output == *503* && $output != *SECRET* ]]
	run -22 alert
	has_sent 1 1
	rm down
	alert
	last_post_is 'cluster: OK' 'job backup: failed'
	has_sent 2 2
}

@test "alert: a lost member is posted, and a cluster that is down stops the pings" {
	cluster_start 3
	raft-status --wait=healthy
	alert
	raft-cluster kill 3
	raft-status --wait=leader
	alert
	last_post_is 'cluster: WARNING' "$FINE"
	raft-cluster kill all
	RAFT_TIMEOUT=0.1s run -125 alert
	has_sent 2 2
}

@test "alert: two hosts at once post a change once" {
	local first
	cluster_start 1
	touch slow
	alert 3>&- &
	first=$!
	wait_for has_sent 1 0
	run -124 alert
	[ -z "$output" ]
	rm slow
	wait "$first"
	alert
	has_sent 1 2
}
