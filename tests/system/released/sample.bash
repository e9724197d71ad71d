# sample.bash - members and clients for the files of version-N.tar.xz
#
# For `load`. The logs name the addresses of the members, so their ports are fixed.

load ../../programs/helpers

unpack() { # NAME
	cd "$BATS_TEST_TMPDIR" || return
	tar -xf "$BATS_TEST_DIRNAME/$1.tar.xz"
	unset RAFT_TLS RAFT_ENDPOINTS
	export RAFT_CONFIG=$PWD/client.conf TZ=UTC
	pids=()
}

# Give unpacked logs and their states of raft-ship matching inodes and times; see thaw.py.
thaw() { # STAMPS STATE-DIR
	python3 "$BATS_TEST_DIRNAME/thaw.py" "$@"
}

kill_members() {
	[ "${#pids[@]}" -gt 0 ] || return 0
	kill -9 "${pids[@]}" || true
	wait "${pids[@]}" 2>/dev/null || true
	[ -n "$BATS_TEST_COMPLETED" ] || tail -n 15 ./*.trace
}

teardown() {
	kill_members
}

address_of() { # ID
	printf '127.0.0.1:%d\n' $((30550 + $1))
}

start() { # NAME OPTION...
	[ "${#pids[@]}" -gt 0 ] || lock_ports
	raft-node serve "${@:2}" 2>>"$1.trace" 3>&- &
	pids+=("$!")
}

# Start these members of c.
serve() { # ID...
	local id
	for id; do
		# shellcheck disable=SC2086 # Several options.
		start "$id" --config="$id.conf" $STEADY
	done
}

# Start a sole voter without certificates, and point the clients at it.
serve_alone() { # DIR [OPTION...]
	start alone -D "$1" --id=1 --members="1=$(address_of 1)" "${@:2}"
	RAFT_CONFIG=/dev/null RAFT_ENDPOINTS=$(address_of 1)
	export RAFT_ENDPOINTS
	wait_for raft-status --wait=healthy
}

# Like serve_alone, but also wait until the member has counted its queues.
serve_judged() { # DIR
	serve_alone "$1"
	wait_for eval "get /v1/work | holds '.state == \"complete\"'"
}

serve_machine() { # DIR
	serve_alone "$1" --save='word save %f' --load='word load %f' \
		-- perl "$PWD/kv.pl" word
}

stop_all() {
	kill "${pids[@]}"
	wait "${pids[@]}"
	pids=()
}

# Whether COMMAND prints the JSON objects of expected/NAME, perhaps with more fields,
# and exits with STATUS.
prints_as_it_did() { # NAME STATUS COMMAND [ARG...]
	run "-$2" --separate-stderr "${@:3}"
	# Whether the job `nightly' is overdue depends on the day. So does whether a queue has
	# waited for too long, and then it is not ok. A group's conversion moves its position, and the
	# leases of old workers are read only for their process.
	# shellcheck disable=SC2016 # It is jq's.
	holds -s --slurpfile was "expected/$1" 'length > 0 and length == ($was | length) and
		([., $was] | transpose | all(.[0].problems as $problems | .[0] * (.[1] |
			if .name == "nightly" then del(.ok, .overdue)
			elif .kind == "queue" then .ok = (.ok and $problems == []) | del(.moved) |
				.workers[] |= (if has("failing") then .failing = false else . end)
			else . end) == .[0]))' <<<"$output"
}

# Delete the leases of a group's workers, as their time would.
end_leases() { # GROUP
	local key
	for key in $(raft-dump --latest -k "@each/@workers/$1/*" --format='%k\n'); do
		get "/v1/keys/$key?reserved=1" -f -X DELETE -o body || return
	done
}

lines_of() { # KEY [OPTION...]
	raft-dump -q --raw -k "$@" | paste -sd ,
}

get() { # PATH [CURL-OPTION...]
	curl -sS "${@:2}" "$RAFT_ENDPOINTS$1"
}

http_status() { # PATH [CURL-OPTION...]
	get "$@" -o body -w '%{http_code}'
}

as() { # CLIENT COMMAND [ARG...]
	RAFT_TLS=tls/$1 "${@:2}"
}

# Print the status of a request to member ID, and write the file `body'.
status_of() { # ID PATH [CURL-OPTION...]
	curl -sS -o body -w '%{http_code}' --cacert tls/ca.pem "${@:3}" \
		"https://$(address_of "$1")$2"
}

status_for_boss() { # ID PATH [CURL-OPTION...]
	status_of "$@" --cert tls/boss/cert.pem --key tls/boss/key.pem
}
