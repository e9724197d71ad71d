#!/usr/bin/env bats
#
# The parameters of the routes, and the refusal of all others.

load helpers

TOP=$BATS_TEST_DIRNAME/../..

setup() {
	cd "$BATS_TEST_TMPDIR" || return
}

# Print the status of a request.
ask() { # CURL-OPTION...
	curl -gsS -m 60 -o answer -w '%{http_code}\n' "$@"
}

is_refused() { # DETAIL CURL-OPTION...
	[ "$(ask "${@:2}")" = 400 ] && [ "$(jq -r .detail answer)" = "$1" ]
}

post_lines() { # URL LINE [CURL-OPTION...]
	printf '{"data":"first"}\n%s\n' "$2" |
		ask -H "Content-Type: ${TYPE:-application/x-ndjson}" --data-binary @- "${@:3}" "$1"
}

# Print `METHOD PATH' for each route that has a list item in raft-http(5) or lib/net/README.md,
# and `METHOD PATH NAME' for each ?NAME in that item.
items() {
	awk '/^[^ ]/ { count = /^- `[A-Z]+ \// ? split($0, routes, "`") : 0 }
		{
			for (r = 2; r < count; r += 2) {
				sub(/[?].*/, "", routes[r])
				print routes[r]
				for (rest = $0; match(rest, /[?][A-Za-z_]+/); rest = substr(rest, RSTART + 1))
					print routes[r], substr(rest, RSTART + 1, RLENGTH - 1)
			}
		}' "$TOP/man/raft-http.5.md" "$TOP/lib/net/README.md" |
		sed -E 's,/([A-Z]+|latest)\b,/x,' | sort -u
}

documented() {
	items | awk 'NF == 3'
}

table() {
	sed -n '/^#define SELECTION/,/^};/p' "$TOP/lib/member/api/api.c"
}

# Print each name that the source of a member looks up in a query: any word in lower case
# that a function gets after a request. The names of headers have capitals.
looked_up() {
	grep -rhoE --include='*.c' '\b(r|request), "[a-z_]+"[,)]' "$TOP/lib" |
		cut -d '"' -f 2 | sort -u
}

@test "parameters: each route takes those that the manual lists, and refuses all others" {
	local path method name names url detail
	cluster_start 1
	url=$(url_of 1)
	documented >listed
	names=$({
		cut -d ' ' -f 3 listed
		table | grep -o '"[^"/]*"' | grep -oE '\w+'
	} | sort -uf)
	python3 "$TOP/tests/tools/routes.py" | sed 's/{.*}/x/' >routes
	[ "$(wc -l <routes)" -gt 40 ]
	items | awk 'NF == 2' | diff - <(sort routes)
	while read -r method path; do
		# The reply names the first unknown parameter. So nothing is changed, and nothing waits.
		curl -sS -X "$method" -H 'Content-Length: 0' \
			"$url$path?{$(paste -sd , <<<"$names")}=0&none" | jq -r .detail >details
		paste - details <<<"$names" | while read -r name detail; do
			[ "$detail" != "unknown parameter: $name" ] || continue
			[ "$detail" = 'unknown parameter: none' ] || echo "$method $path $name: $detail"
			echo "$method $path $name"
		done
	done < <(grep -vE '/(live|ready|leader)z$' routes) >taken
	sort taken | diff listed -
}

@test "parameters: health checks ignore all, and reads ignore reserved" {
	local path
	cluster_start 1
	raft-append -k k x
	for path in 'readyz?verbose' 'livez?_=3' 'leaderz?a=1&a=2' 'v1/keys/k?reserved=1' \
		'v1/keys?reserved=1' 'v1/log?reserved=1'; do
		[ "$(ask "$(url_of 1)/$path")" = 200 ]
	done
}

@test "parameters: a request that takes no body refuses one, at any member" {
	local id url job
	WITNESSED=1 cluster_start 3 "$STEADY"
	job=$(raft-append -k jobs a b | head -n 1)
	expect_status 1 raft-each -g g -k jobs --drain --arg -- false
	for id in 1 2 3; do
		url=$(url_of "$id")/v1
		is_refused 'this request takes no body' -d "index=$job" "$url/jobs/g?do=cancel&state=failed"
		is_refused 'this request takes no body' -d key=mail "$url/workers/new"
		is_refused 'this request takes no body' -H 'Transfer-Encoding: chunked' -d key=mail \
			"$url/workers/new"
		is_refused 'this request takes no body' -X GET -d key=other "$url/log"
		is_refused 'this request takes no body' -X DELETE -d if=jobs=1 "$url/keys/jobs"
	done
	raft-each -g g --failed -J | holds -s 'length == 2'
	run -3 raft-each -g new --list
	raft-dump --latest -k jobs
	[ "$(ask -d '' "$url/jobs/g?do=retry")" = 200 ]
}

@test "parameters: a wrong value of any one gets a reply" {
	local method path name
	# With these, glibc overwrites what is freed, such as a request that was refused.
	MALLOC_PERTURB_=165 GLIBC_TUNABLES=glibc.malloc.tcache_count=0 cluster_start 1
	raft-append -k 1 first
	documented >listed
	while read -r method path name; do
		[ "$name" != follow ] || continue # That reply would not end.
		echo "$method $path $name"
		[[ $(ask -X "$method" -d x "$(url_of 1)${path/%\/x//1}?$name=x") == [24]?? ]]
	done <listed
	[ "$(ask "$(url_of 1)/v1/log/1?level=x")" = 400 ]
}

@test "parameters: a member looks up none that no route has" {
	looked_up >names
	grep -x until names
	documented | cut -d ' ' -f 3 | sort -u >listed
	prints_nothing comm -23 names listed
}

@test "parameters: a leader, a follower and a witness refuse an unknown one" {
	local id url index
	WITNESSED=1 cluster_start 3 "$STEADY"
	lead_by 1
	index=$(raft-append -k k old)
	for id in 1 2 3; do
		url=$(url_of "$id")
		is_refused 'unknown parameter: kye' -d x "$url/v1/log?split=lines&kye=a"
		holds '.hint == "this route takes split"' <answer
		is_refused 'unknown parameter: key' -d x "$url/v1/log?key=a"
		holds '.hint == "POST /v1/keys takes it"' <answer
		is_refused 'unknown parameter: in' -X PUT -d x "$url/v1/keys/k?in=1h"
		holds '.hint == "POST /v1/later takes it"' <answer
		is_refused 'unknown parameter: cas' -X PUT -d x "$url/v1/keys/k?cas=0"
		holds '.hint == "this route takes if reserved ticket ttl ID job"' <answer
		is_refused 'unknown parameter: frm' "$url/v1/log?LIMIT=1&frm=2"
		[ "$(ask -I "$url/v1/log?frm=2")" = 400 ]
		is_refused 'unknown parameter: x' "$url/v1/leader?x"
		holds '.hint == "this route takes no parameters"' <answer
		[ "$(ask "$url/v1/log?LIMIT=1")" = 200 ]
		[ "$(ask "$url/absent?from=1")" = 404 ]
	done
	[ "$(raft-append next)" -eq $((index + 1)) ]
}

@test "parameters: a repetition is refused, but all conditions count" {
	cluster_start 1
	raft-append -K = a=1 b=2
	is_refused 'repeated parameter: Key' "$(url_of 1)/v1/log?key=a&raw&Key=a"
	[ "$(ask -d x "$(url_of 1)/v1/keys?if=c=0&if=a=0")" = 412 ]
}

@test "parameters: an unknown name stays text in the refusal" {
	local url
	cluster_start 1
	url=$(url_of 1)/v1/log
	is_refused 'unknown parameter: a  "b' -d x "$url?a%0d%0a%22b=1"
	[ "$(ask -d x "$url?$(printf %%FF%.0s {1..2000})")" = 400 ]
	python3 -m json.tool answer
	is_refused 'unknown parameter: =0' -d x "$url?=0"
	# A NUL would hide the parameters after it.
	[ "$(ask -d x "$url?%00&in=1h")" = 400 ]
	prints_nothing raft-dump --raw
}

@test "parameters: a field of a line that would have no effect is refused" {
	local id url field long
	WITNESSED=1 cluster_start 3 "$STEADY"
	lead_by 1
	long=$(printf %0300000d 0) # The member parses a large body on another thread.
	for id in 1 2 3; do
		url=$(url_of "$id")/v1
		[ "$(post_lines "$url/log" '{"key":"k","data":"x"}')" = 400 ]
		holds '.detail == "line 2: field \"key\" has no effect here"' <answer
		holds '.hint | contains("/v1/keys")' <answer
		[ "$(post_lines "$url/log" '{"key":"k","data":"'"$long"'"}')" = 400 ]
		[ "$(post_lines "$url/log" '{"key":"k","data":"x"}' -H 'Raft-Wait-Ms: 1500')" = 400 ]
		[ "$(post_lines "$url/log" '{"key":"k","data":"x"}' -H 'Accept: application/json')" = 400 ]
		[ "$(TYPE=application/jsonl post_lines "$url/log" '{"key":"k","data":"x"}')" = 400 ]
		[ "$(post_lines "$url/log" '{"type":"delete","data":""}')" = 400 ]
		[ "$(post_lines "$url/keys?key=k" '{"type":"delete","data":""}')" = 400 ]
		for field in ttl_ms ttl if at in; do
			[ "$(post_lines "$url/keys" '{"key":"k","data":"x","'$field'":5000}')" = 400 ]
			holds ".detail | contains(\"\\\"$field\\\"\")" <answer
		done
		for field in ttl if at in; do
			run -2 raft-append -J -e "$(url_of "$id")" <<<'{"key":"k","data":"x","'$field'":0}'
			[[ $output == *'has no effect'*"raft-append --$field"* ]]
			run -2 raft-append -J -e "$(url_of "$id")" <<<'{"data":"x","'$field'":0}'
		done
	done
	prints_nothing raft-dump --raw
	[ "$(post_lines "$url/log" '{"index":7,"type":"data","key":null,"own":1,"data":"x"}')" = 200 ]
	# The programs pass on what a dump has, also through a follower.
	printf '%s\n' '{"key":"@x","data":"y"}' '{"key":"k","ttl_ms":5000,"data":"z"}' |
		raft-append -J -e "$(url_of 2)"
	[ "$(raft-dump --raw | xargs)" = 'first x y z' ]
}

@test "parameters: only /v1/later takes a delay, and the other writes refuse one" {
	local url delay request
	cluster_start 3 "$STEADY"
	raft-append -k k old
	for url in $(url_of "$(leader_id)") $(url_of "$(follower_id)"); do
		for delay in in=1h at=2100-01-01T00:00:00Z; do
			for request in 'POST log?' 'POST keys?key=k&' 'PUT keys/k?' 'POST keys/k?' \
				'DELETE keys/k?' 'DELETE keys?if=k=1&'; do
				[ "$(ask -X "${request% *}" -d early "$url/v1/${request#* }$delay")" = 400 ]
				holds ".detail == \"unknown parameter: ${delay%=*}\"" <answer
			done
			[ "$(ask -d later "$url/v1/later?$delay")" = 200 ]
		done
	done
	[ "$(raft-dump --raw)" = old ]
	[ "$(raft-dump --latest -k k --raw)" = old ]
}

# Print the method, the path and the body of a valid request for each route with a dry run.
changes() { # INDEX
	cat <<-EOF
		POST forget {"erase":[$1]}
		POST forget {"before_index":$1,"force":true,"count_from":1}
		POST leader/transfer {"to":2}
		POST members {"id":9,"url":"127.0.0.1:9","role":"learner"}
		PUT members $(curl -fsS "$(url_of 1)/v1/members" | jq -c '{members: .addresses}')
		PUT members/2 {"role":"voter"}
		DELETE members/3 {}
	EOF
}

@test "parameters: a route with a dry run refuses unknown parameters and fields" {
	local id url method path body wrong index commit
	WITNESSED=1 cluster_start 3 "$STEADY"
	lead_by 1
	index=$(raft-append precious)
	commit=$(raft-append last)
	changes "$index" >requests
	for id in 1 2 3; do
		while read -r method path body; do
			echo "member $id: $method $path $body"
			url=$(url_of "$id")/v1/$path
			for wrong in dry-run=1 dryRun=All 'dry_run=0&dry_run=1'; do
				[ "$(ask -X "$method" -d "$body" "$url?$wrong")" = 400 ]
				holds '.detail | contains("parameter: dry")' <answer
			done
			[ "$(ask -X "$method" -d "$body" "$url?dry_run=false")" = 400 ]
			for wrong in "$(jq -c '.dry_run = true' <<<"$body")" "$(jq -c '.t = 1' <<<"$body")" \
				'["dry_run"]' dry_run=1; do
				[ "$(ask -X "$method" -d "$wrong" "$url")" = 400 ]
				holds '.detail | startswith("body: ")' <answer
			done
			repeat_after 22 curl -fsS -o answer -X "$method" -d "$body" "$url?dry_run=1"
			holds .dry_run <answer
		done <requests
	done
	[ "$(raft-dump -i "$index" --raw)" = precious ]
	[ "$(raft-append next)" -eq $((commit + 1)) ]
}

@test "parameters: the other routes that write refuse a dry run" {
	local id path method index
	WITNESSED=1 cluster_start 3 "$STEADY"
	lead_by 1
	index=$(raft-append -k x old)
	python3 "$TOP/tests/tools/routes.py" |
		awk '$1 != "GET" && $2 !~ /query|members|forget|transfer/' | sed 's/{.*}/x/' >writes
	[ "$(wc -l <writes)" -gt 20 ]
	for id in 1 2 3; do
		while read -r method path; do
			echo "member $id: $method $path"
			[ "$(ask -X "$method" -d new "$(url_of "$id")$path?dry_run")" = 400 ]
			holds '.detail == "unknown parameter: dry_run"' <answer
		done <writes
	done
	[ "$(raft-append next)" -eq $((index + 1)) ]
}

@test "parameters: a switch is off with 0, on with 1, true or no value, and refuses the rest" {
	local url name target value tag
	WITNESSED=1 cluster_start 3 "$STEADY"
	lead_by 1
	raft-append -k k old
	for url in $(url_of 1) $(url_of 2) $(url_of 3); do
		for target in 'log?' 'keys?'; do
			# The programs send this header, and get only what they ask for.
			[ "$(ask -H 'Raft-Wait-Ms: 60000' "$url/v1/$target")" = 200 ]
			mv answer plain
			for name in follow raw digest all gone authors keys; do
				[ "$target$name" != 'keys?keys' ] || continue
				ask -m 10 -H 'Raft-Wait-Ms: 60000' "$url/v1/$target$name=0"
				cmp plain answer
			done
		done
		for value in '' = =1 =true; do
			[ "$(ask "$url/v1/log?key=k&raw$value")" = 200 ]
			[ "$(<answer)" = old ]
		done
		tag=$(curl -fsS -d old "$url/v1/keys/lease?ttl=1h")
		for value in false 00 no; do
			is_refused "renew=$value: write renew=1 for on, or renew=0 for off" \
				-X POST -H "If-Match: $tag" "$url/v1/keys/lease?renew=$value"
		done
		is_refused 'a renewal writes no value' -d new -H "If-Match: $tag" "$url/v1/keys/lease?renew"
		[ "$(ask -d new -H "If-Match: $tag" "$url/v1/keys/lease?renew=0")" = 200 ]
		[ "$(curl -fsS "$url/v1/keys/lease")" = new ]
		[ "$(ask -X DELETE "$url/v1/keys/absent?always=0")" = 404 ]
		[ "$(ask -X PUT -d x "$url/v1/keys/@lock/x?reserved=0")" = \
			"$(ask -X PUT -d x "$url/v1/keys/@lock/x")" ]
	done
}

@test "parameters: the table marks each switch" {
	grep -rhoE --include='*.c' 'inbound_switch\([^()]*"\w+"' "$TOP/lib" | cut -d '"' -f 2 |
		sort -u >switches
	grep -x follow switches
	table | grep -o '"[^"/]*"' | grep -oE '\w+[?]?' | sort -u >names
	# `unsure' also takes the value `next', /v1/jobs has a `state' with values, and `force' is also
	# a field of /v1/forget.
	[ "$(comm -12 switches names | xargs)" = 'force state unsure' ]
}

@test "parameters: a member tests for the mere presence of none that is a switch" {
	# These have values, and their presence matters, too.
	grep -rhoE --include='*.c' 'inbound_query\([^()]*\) [!=]= nullptr' "$TOP/lib" | cut -d '"' -f 2 |
		sort -u >names
	run -1 grep -vxE \
		'after|at|by|former|ID|if|in|index|kept|key|seen|ttl|type|wait|.*RUN_PARAMETER.*' names
}

@test "parameters: raftkit's programs and members send none that is refused" {
	local index
	SAFE=1 cluster_start 3 -v "$STEADY"
	lead_by 1
	seq 3 | raft-append -k jobs
	printf 'a\nb\0c\0' | raft-append -0 --session=s
	index=$(raft-append -K = --if=k=0 --if=l=0 --ttl=1m k=1)
	seq 2 | raft-append -k later --in=1h
	raft-append --cancel "$(raft-append --at=2100-01-01 x)"
	echo '{"key":"l","type":"delete"}' | raft-append -J
	raft-append --delete -k k --if="$index"
	seq 2 | raft-append --resume=resume
	raft-dump -n 2 --since=2000-01-01 --until=2100-01-01 -k 'j*' -y data,delete
	raft-dump --all --stale -i 1:3
	raft-dump --latest -k 'j*'
	raft-lock lock -- raft-append locked
	raft-lock --slots=2 slots -- true
	raft-once job -- true
	echo line >log
	raft-ship -k logs --state=state log
	raft-each -k jobs -g group --no-newline -- sh -c 'cat >>worked' 3>&- &
	wait_for grep 3 worked
	# The worker must poll for this job.
	raft-append -k jobs last
	wait_for grep last worked
	kill $!
	wait $! || [ $? -eq 143 ]
	raft-each --failed -g group
	raft-status
	raft-status --work
	raft-snapshot save -o saved
	raft-forget --dry-run --keep=1d
	raft-member transfer --dry-run 2
	raft-member remove 3 --certificate=keep
	run -1 grep 'not understood' "$RAFT_CLUSTER_DIR"/*.trace
	# A member does report them.
	curl -sS --cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/cert.pem" --key "$RAFT_TLS/key.pem" \
		"$(url_of 1 | sed s/http:/https:/)/v1/revoked?x"
	grep 'GET /v1/revoked: not understood: unknown parameter: x' "$RAFT_CLUSTER_DIR/1.trace"
}
