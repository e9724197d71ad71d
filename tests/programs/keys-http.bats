#!/usr/bin/env bats
# Keys, as someone types them who has only curl: at any member.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	# shellcheck disable=SC2086 # Words.
	cluster_start 3 $STEADY
	one=$(url_of 1)/v1/keys two=$(url_of 2)/v1/keys three=$(url_of 3)/v1/keys
}

# Send a request. `code` is the status of the reply, `tag` the index in its ETag;
# its head and its body are in files with these names.
ask() { # CURL-OPTION... URL
	code=$(curl -sS -g -o body -D head -w '%{http_code}' "$@") || return
	tag=
	[[ ! $(<./head) =~ $'\n''ETag: "'([^\"]*)$'"\r' ]] || tag=${BASH_REMATCH[1]}
}

# Write TEXT to a key and expect 200.
put() { # TEXT URL [CURL-OPTION...]
	ask -X PUT --data-binary "$1" "${@:2}"
	[ "$code" -eq 200 ]
}

# The value of a header of the last reply.
header() { # NAME
	sed -n "s/^$1: \(.*\)\r\$/\1/p" head
}

@test "keys: what one member takes in, every other gives" {
	local url
	put 'set a 1' "$one/a"
	[ "$(cat body)" = "$tag" ]
	[ "$(header Raft-Index)" = "$tag" ]
	for url in "$one" "$two" "$three"; do
		[ "$(curl -sSf "$url/a")" = 'set a 1' ]
	done
	for url in "$one" "$two" "$three"; do
		put "by $url" "$url/a"
		curl -sSf -H 'Accept: application/json' -X PUT -d 2 "$url/b" |
			holds '.count == 1'
	done
	for url in "$one" "$two" "$three"; do
		[ "$(curl -sSf "$url/a")" = "by $three" ]
	done
	ask -I "$one/a"
	[ "$code $(header Content-Length)" = "200 $(printf 'by %s' "$three" | wc -c)" ]
	[ "$(header Raft-Type)" = data ]
	[ "$(header Raft-Index)" = "$tag" ]
	[ $(($(date +%s%3N) - $(header Raft-Time-Ms))) -lt 600000 ]
	prints_nothing header Raft-Ttl-Ms
}

@test "keys: a value that is JSON has that type if the client accepts it" {
	local url wanted accept value
	printf ' {"a": [1.50, "\\u00e4"]}\r\n' >value
	put @value "$one/a"
	for url in "$one" "$two" "$three"; do
		ask -H 'Accept: application/json' "$url/a"
		[ "$(header Content-Type) $(header Vary)" = 'application/json Accept' ]
		cmp body value
	done
	while read -r wanted accept; do
		ask -H "Accept:${accept:+ $accept}" "$two/a"
		[ "$(header Content-Type)" = "application/$wanted" ]
		cmp body value
	done <<-EOF
		json
		json */*
		json text/html, Application/*;q=0.1
		json application/octet-stream;q=0.5, application/json
		octet-stream text/html
		octet-stream application/octet-stream, */*
		octet-stream application/json;q=0
		octet-stream application/json;q=0.5, */*
	EOF
	ask -H "If-None-Match: \"$tag\"" "$two/a"
	[ "$code $(header Vary)" = '304 Accept' ]
	head -c 1000000 /dev/zero | tr '\0' '[' >deep
	for value in '' '{"a":' '<html><script>' @deep; do
		put "$value" "$one/a"
		ask -H 'Accept: application/json, text/html' "$two/a"
		[ "$code $(header Content-Type)" = '200 application/octet-stream' ]
	done
	cmp body deep
}

@test "keys: a key that is deleted is gone, at every member, and after a restart" {
	local url id
	put x "$one/a"
	put y "$one/b"
	ask -X DELETE "$two/a"
	[ "$code $(cat body)" = "200 $tag" ]
	for url in "$one" "$two" "$three"; do
		ask "$url/a"
		[ "$code" -eq 404 ]
		[ "$(jq -r .detail body)" = 'no such key: a' ]
		ask -X DELETE "$url/a"
		[ "$code" -eq 404 ]
	done
	for id in 1 2 3; do
		raft-cluster restart "$id"
	done
	raft-status --wait=healthy
	for url in "$one" "$two" "$three"; do
		ask "$url/a"
		[ "$code" -eq 404 ]
		[ "$(curl -sSf "$url/b")" = y ]
	done
}

@test "keys: a write with a condition happens only if that entry is the newest" {
	local url first second
	for url in "$one" "$two" "$three"; do
		put old "$one/a"
		first=$tag
		put new "$url/a" -H "If-Match: \"$first\""
		second=$tag
		ask -X PUT -d late -H "If-Match: \"$first\"" "$url/a"
		[ "$code $tag" = "412 $second" ]
		[ "$(jq -r .outcome body)" = none ]
		[ "$(jq -r .detail body)" = "the newest entry of a is $second, not $first" ]
		ask -X DELETE -H "If-Match: \"$first\"" "$url/a"
		[ "$code $tag" = "412 $second" ]
		ask -X PUT -d late -H 'If-None-Match: *' "$url/a"
		[ "$code $tag" = "412 $second" ]
		[ "$(curl -sSf "$url/a")" = new ]
		ask -X DELETE -H "If-Match: \"$second\"" "$url/a"
		[ "$code" -eq 200 ]
		# An entry that is not there has index 0.
		ask -X PUT -d late -H 'If-Match: *' "$url/a"
		[ "$code $tag" = '412 0' ]
		ask -X DELETE -H "If-Match: \"$second\"" "$url/a"
		[ "$code $tag" = '412 0' ]
		put first "$url/a" -H 'If-None-Match: *'
	done
}

@test "keys: reads and writes take lists of any entity tags" {
	local url read write header
	# The status of a read and of a write; @ is the newest entry.
	sample 5 >cases <<-'EOF'
		200 200 If-Match: "x,y", W/"1",, "@"
		200 200 If-Match: *
		200 200 If-Match: @
		200 200 If-Match: W/"@"
		412 412 If-Match: "x", W/"@"
		412 412 If-Match: "0", "0@", "x,*,y"
		412 412 If-Match: "18446744073709551615"
		400 400 If-Match: "@", *
		400 400 If-Match: "@" "x"
		400 400 If-Match: ,
		304 412 If-None-Match: *
		304 412 If-None-Match: "x", W/"@"
		304 412 If-None-Match: @
		200 200 If-None-Match: "1", "x,*,y"
		400 400 If-None-Match: "x
	EOF
	for url in $(printf '%s\n' "$one" "$two" "$three" | sample 1); do
		while read -r read write header; do
			put old "$url/a"
			header=${header//@/$tag}
			echo "$url: $header"
			ask -H "$header" "$url/a"
			[ "$code" -eq "$read" ]
			[ "$code" -eq 400 ] || [ -n "$tag" ]
			ask -I -H "$header" "$url/a"
			[ "$code" -eq "$read" ]
			ask -X PUT -d new -H "$header" "$url/a"
			[ "$code" -eq "$write" ]
			[ "$code" -eq 200 ] || [ "$(curl -sSf "$url/a")" = old ]
		done <cases
	done
	for url in "$one" "$two" "$three"; do
		put old "$url/a"
		ask -X PUT -d new -H 'If-None-Match: "x"' -H 'X: y' \
			-H "if-none-match: \"$tag\"" "$url/a"
		[ "$code" -eq 412 ]
	done
	ask -X DELETE -H 'If-Match: "x", "y"' "$two/a"
	[ "$code" -eq 412 ]
	ask -X DELETE -H "If-Match: \"x\", \"$tag\"" "$two/a"
	[ "$code" -eq 200 ]
	for header in 'If-Match: "x"' 'If-None-Match: *'; do
		ask -H "$header" "$two/a"
		[ "$code" -eq 404 ]
	done
	ask -X PUT -d new -H 'If-Match: "x"' "$two/a"
	[ "$code $tag" = '412 0' ]
	put new "$two/a" -H 'If-Match: "x", "0"'
}

@test "keys: a reader waits while its list of tags has the newest entry" {
	local header took
	put 1 "$one/a"
	for header in '*' "\"x\", W/\"$tag\""; do
		took=$(curl -sS -H "If-None-Match: $header" \
			-w '%{http_code} %{time_total}' "$two/a?wait=1s")
		[[ $took == '304 '[1-9]* || $took == '304 0.9'* ]]
	done
	[ "$(curl -sS -m 20 -H 'If-None-Match: "x"' "$two/a?wait=30s")" = 1 ]
	curl -sS -m 20 -H 'If-None-Match: *' "$two/a?wait=30s" >gone 3>&- &
	took=$!
	curl -sS -m 20 -H "If-None-Match: $header" "$two/a?wait=30s" >changed 3>&- &
	put 2 "$one/a"
	wait "$!"
	[ "$(cat changed)" = 2 ]
	ask -X DELETE "$one/a"
	wait "$took"
	[ "$(jq -r .status gone)" -eq 404 ]
}

@test "keys: of many who want to be the first, one is" {
	local i many
	many=$(rounds 30 9)
	for i in $(seq "$many"); do
		curl -sS -o "said$i" -w '%{http_code}\n' -X PUT -d "me $i" \
			-H 'If-None-Match: *' "$(url_of $((i % 3 + 1)))/v1/keys/lock" \
			>"code$i" 3>&- &
	done
	wait
	[ "$(cat code* | sort | uniq -c | xargs)" = "1 200 $((many - 1)) 412" ]
	i=$(grep -l 200 code*)
	[ "$(curl -sSf "$one/lock")" = "me ${i#code}" ]
}

@test "keys: a write may have conditions about several keys" {
	local a b
	put 1 "$one/a"
	a=$tag
	put 2 "$one/b"
	b=$tag
	put both "$two/sum?if=a=$a%0Ab=$b%0Ac=0"
	ask -X PUT -d late "$two/sum?if=a=$a%0Ab=$a"
	[ "$code $tag" = "412 $b" ]
	[[ $(jq -r .detail body) == "the newest entry of b is "* ]]
	ask -X PUT -d late "$two/sum?if=0"
	[ "$code" -eq 412 ]
	# So may entries without a key.
	ask -d plain "$three?if=a=$a"
	[ "$code" -eq 200 ]
	ask -d late "$three?if=a=$b"
	[ "$code" -eq 412 ]
	[ "$(raft-dump --raw -n 1)" = plain ]
	ask -d x "$three?if=7"
	[ "$code" -eq 400 ]
	[ "$(jq -r .detail body)" = 'if=7: of which key? Say KEY=INDEX' ]
}

@test "keys: a key may have blanks, quotes, umlauts and slashes" {
	local key url
	while IFS=' ' read -r key url; do
		put "$url" "$one/$url"
		[ "$(curl -sSf "$two/$url")" = "$url" ]
		# shellcheck disable=SC2016 # They are jq's.
		curl -sSfG --data-urlencode "key=${key//_/ }" "$three" |
			holds --arg key "${key//_/ }" '.key == $key'
	done <<-'END'
		my_key my%20key
		say_"hi" say%20%22hi%22
		Straße/Köln Stra%C3%9Fe/K%C3%B6ln
		Straße/Bonn Straße/Bonn
		a/b a%2Fb
		a+b=c&d a+b=c%26d
		50% 50%25
		what? what%3F
		it's it's
		鍵 %E9%8D%B5
		.profile .profile
	END
	[ "$(curl -sSf "$one" | wc -l)" -eq 11 ]
	[ "$(curl -sSf "$one/a/b")" = a%2Fb ]
}

@test "keys: a key that cannot be is refused, at every member alike" {
	local id path why
	while IFS=' ' read -r path why; do
		for id in $(seq 3 | sample 1); do
			ask --path-as-is -X PUT -d x "$(url_of "$id")/v1/keys/$path"
			[ "$code" -eq 400 ]
			[[ $(<body) == *'"detail":"'*"$why"'","outcome":'* ]]
			ask --path-as-is "$(url_of "$id")/v1/keys/$path"
			[ "$code" -eq 400 ] || [ "$path" = @lock ]
		done
	done <<-END
		a//b a part of it is empty
		a/ a part of it is empty
		a/../b a part of it is . or ..
		a/%2e%2e/b a part of it is . or ..
		. a part of it is . or ..
		jobs/* it has a *
		a%0Ab it has a control byte
		a%FF it is not UTF-8
		$(printf 'k%.0s' {1..256}) it has more than 255 bytes
		@lock keys that begin with @ belong to raftkit's programs
	END
	ask -X PUT -d x "$one/"
	[ "$code" -eq 404 ]
	prints_nothing curl -sSf "$one"
	put x "$one/$(printf 'k%.0s' {1..255})"
	put x "$one/@lock?reserved=1"
	[ "$(curl -sSf "$two/@lock")" = x ]
	[ "$(curl -sSf "$two" | jq -r '.key[:5]' | xargs)" = kkkkk ]
	[ "$(curl -sSf "$two?all" | jq -r '.key[:5]' | xargs)" = 'kkkkk @lock' ]
	[ "$(curl -sSf "$two?all&limit=1" | jq -r .key)" = @lock ]
}

@test "keys: a value may be empty, binary or as large as an entry" {
	: >empty
	printf 'one\r\ntwo\r\n' >crlf
	head -c 1000 /dev/urandom >binary
	head -c 1048576 /dev/urandom >large
	local file
	for file in empty crlf binary large; do
		ask -T "$file" "$two/$file"
		[ "$code" -eq 200 ]
		curl -sSf "$three/$file" | cmp - "$file"
	done
	echo >>large
	ask -T large "$two/large"
	[ "$code" -eq 413 ]
	# curl -X PUT alone sends no value, which is not the same as an empty one.
	ask -X PUT "$two/none"
	[ "$code" -eq 400 ]
	[ "$(jq -r .hint body)" = 'an empty entry needs Content-Length: 0' ]
}

@test "keys: a reader may wait until a key is there, and until it changes" {
	local first
	curl -sSf "$two/a?wait=30s" >there 3>&- &
	put 1 "$one/a"
	first=$tag
	wait "$!"
	[ "$(cat there)" = 1 ]
	ask -H "If-None-Match: \"$first\"" "$three/a"
	[ "$code $tag" = "304 $first" ]
	ask -H "If-None-Match: \"$first\"" "$three/a?wait=200ms"
	[ "$code $tag" = "304 $first" ]
	ask "$three/b?wait=200ms"
	[ "$code" -eq 404 ]

	curl -sS -H "If-None-Match: \"$first\"" "$three/a?wait=30s" >changed 3>&- &
	put 2 "$one/a"
	wait "$!"
	[ "$(cat changed)" = 2 ]
	curl -sS -H "If-None-Match: \"$tag\"" "$three/a?wait=30s" >changed 3>&- &
	ask -X DELETE "$one/a"
	wait "$!"
	[ "$(jq -r .status changed)" -eq 404 ]
	ask "$one/a?wait=31s"
	[ "$code" -eq 400 ]
	[[ $(jq -r .detail body) == *"at most 30 seconds"* ]]
}

connections() { # URL
	curl -sS "${1%/v1/keys}/metrics" |
		sed -n 's/^raftkit_http_connections //p'
}

has_connections() { # URL COUNT
	[ "$(connections "$1")" -le "$2" ]
}

@test "keys: a client that waits no longer frees its connection at once" {
	local url before begun asks
	for url in "$one" "$two" "$three"; do
		before=$(connections "$url")
		begun=$SECONDS
		asks=()
		for _ in {1..20}; do
			asks+=("$url/a?wait=30s")
		done
		run -28 curl -s -Z --no-progress-meter --parallel-immediate -m 1 "${asks[@]}"
		[ -z "$output" ]
		wait_for has_connections "$url" $((before + 5))
		[ $((SECONDS - begun)) -lt 30 ]
	done
}

@test "keys: a lease ends when nobody renews it" {
	local held
	put x "$one/held?ttl=8s"
	held=$tag
	[ "$(curl -sSI "$two/held" | tr -d '\r' | sed -n 's/^Raft-Ttl-Ms: //p')" = 8000 ]
	put x "$one/left?ttl=10s"
	while ask "$two/left" && [ "$code" -eq 200 ]; do
		ask -X POST -H "If-Match: \"$held\"" "$three/held?renew"
		[ "$code $tag $(header Raft-Ttl-Ms)" = "200 $held 8000" ]
		sleep 0.5
	done
	[ "$code" -eq 404 ]
	curl -sSf "$one/held"
	ask -X POST -H "If-Match: \"$tag\"" "$three/left?renew"
	[ "$code" -ne 200 ]
	ask -X POST -H "If-Match: \"$held\"" "$three/left?renew"
	[ "$code $tag" = '412 0' ]
	# The next entry has its own lease, or none.
	put y "$one/held"
	ask -X POST -H "If-Match: \"$held\"" "$three/held?renew"
	[ "$code" -eq 412 ]
	ask -X POST -H 'If-Match: *' "$three/held?renew"
	[ "$code" -eq 409 ]
	[ "$(jq -r .detail body)" = 'held has no lease' ]
	curl -sS "$one?key=left&follow=1" -m 1 || true
	curl -sSf "${one%keys}log?key=left&type=data,delete" | jq -r .type | xargs | grep -x 'data delete'
	local ttl
	for ttl in 2s 61m soon; do
		ask -X PUT -d x "$one/a?ttl=$ttl"
		[ "$code" -eq 400 ]
	done
}

@test "keys: the table has the newest entry of each, and tells what changes" {
	put 1 "$one/jobs/1"
	put 2 "$one/jobs/2"
	put other "$one/other"
	put 1b "$one/jobs/1"
	ask -X DELETE "$one/other"
	[ "$(curl -sSf "$two" | jq -r '"\(.key)=\(.data)"' | xargs)" = 'jobs/2=2 jobs/1=1b' ]
	[ "$(curl -sSf "$two?raw" | xargs)" = '2 1b' ]
	[ "$(curl -sSf "$three?key=jobs/1" | jq -r .data)" = 1b ]
	prints_nothing curl -sSf "$three?prefix=jobs/3"

	curl -sSN "$three?prefix=jobs/&follow=1" >seen 3>&- &
	echo "$!" >pid
	wait_for grep -q 1b seen
	put 3 "$one/jobs/3"
	put other "$one/other"
	ask -X DELETE "$one/jobs/2"
	wait_for grep -q '"type":"delete"' seen
	kill "$(cat pid)"
	[ "$(jq -r '"\(.type) \(.key) \(.data)"' seen)" = 'data jobs/2 2
data jobs/1 1b
data jobs/3 3
delete jobs/2 ' ]
}

@test "keys: one request may write many" {
	printf 'a=1\nb=x=y\na=2\n' >lines
	ask --data-binary @lines "$two?split=lines&separator=="
	[ "$code $(wc -l <body)" = '200 3' ]
	[ "$(curl -sSf "$one" | jq -r '"\(.key) \(.data)"' | xargs)" = 'b x=y a 2' ]
	ask --data-binary @lines "$two?split=lines&separator=,"
	[ "$code" -eq 400 ]
	[ "$(jq -r .detail body)" = 'entry 1 of the request has no separator' ]
	ask --data-binary @lines "$two?split=lines&key=all"
	[ "$(curl -sSf "$one/all")" = a=2 ]

	jq -nc '{key: "j/ä", data: "1"}, {data: "none"}, {key: "j/2", data_base64: "AAE="}' >lines
	ask -H 'Content-Type: application/x-ndjson' --data-binary @lines "$three"
	[ "$code" -eq 200 ]
	[ "$(curl -sSf "$one/j/ä")" = 1 ]
	curl -sSf "$one/j/2" | cmp - <(printf '\0\1')
	# Nothing is written if one of them cannot be.
	echo '{"key":"j/*","data":"1"}' >>lines
	ask -H 'Content-Type: application/x-ndjson' --data-binary @lines "$three"
	[ "$code" -eq 400 ]
	[[ $(jq -r .detail body) == "line 4: "*" it has a *" ]]
	[ "$(curl -sSf "$one?prefix=j/" | wc -l)" -eq 2 ]
}

@test "keys: a write that is repeated with its number happens once" {
	local first
	put 1 "$one/a" -H 'Idempotency-Key: s/1' -H 'If-None-Match: *'
	first=$tag
	put 1 "$two/a" -H 'Idempotency-Key: s/1' -H 'If-None-Match: *'
	[ "$tag $(header Idempotency-Replayed)" = "$first true" ]
	ask -X PUT -d 2 -H 'Idempotency-Key: s/1' "$three/a"
	[ "$code" -eq 422 ]
	ask -X PUT -d 1 -H 'Idempotency-Key: s/1' "$three/b"
	[ "$code" -eq 422 ]
	[ "$(curl -sSf "$three" | wc -l)" -eq 1 ]
}

@test "keys: the log shows them to those who ask for them" {
	local log=${two%keys}log
	put 1 "$one/a"
	raft-append 2
	put 3 "$one/b?ttl=1h"
	ask -X DELETE "$one/a"
	[ "$(curl -sSf "$log" | jq -r .data | xargs)" = '1 2 3' ]
	[ "$(curl -sSf "$log?all" | jq -r 'select(.key or .ttl_ms or .type == "delete")')" = '' ]
	[ "$(curl -sSf "$log?keys=1" | jq -r '"\(.key) \(.ttl_ms)"')" = 'a null
null null
b 3600000' ]
	[ "$(curl -sSf "$log?type=delete" | jq -r .key)" = a ]
	[ "$(curl -sSf "$log?key=a&type=data,delete" | jq -r .type | xargs)" = 'data delete' ]
	[ "$(raft-dump --raw | xargs)" = '1 2 3' ]
}

@test "keys: who may read cannot write, and who may write can do no more" {
	local id by
	cluster_stop
	export RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/safe
	# shellcheck disable=SC2086 # Words.
	SAFE=1 cluster_start 3 $STEADY
	raft-cert client -q --scope=read "$RAFT_TLS" bob
	raft-cert client -q --scope=append "$RAFT_TLS" carl
	for id in $(seq 3 | sample 1); do
		one=$(url_of "$id" | sed 's,^http:,https:,')/v1/keys
		by=(--cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/carl/cert.pem"
			--key "$RAFT_TLS/carl/key.pem")
		put "$id" "$one/a" "${by[@]}"
		# What looks like a key is one.
		ask "${by[@]}" --path-as-is -X DELETE "$one/../members/$id"
		[ "$code" -eq 400 ]
		ask "${by[@]}" --path-as-is -X PUT -d '{"role":"learner"}' \
			"$one/../members/$id"
		[ "$code" -eq 400 ]
		by=(--cacert "$RAFT_TLS/ca.pem" --cert "$RAFT_TLS/bob/cert.pem"
			--key "$RAFT_TLS/bob/key.pem")
		[ "$(curl -sSf "${by[@]}" "$one/a")" = "$id" ]
		ask "${by[@]}" -X PUT -d x "$one/a"
		[ "$code" -eq 403 ]
		[ "$(jq -r .detail body)" = 'bob has the scope read, and this needs append' ]
		ask "${by[@]}" -X DELETE "$one/a"
		[ "$code" -eq 403 ]
		ask "${by[@]}" -d x "$one"
		[ "$code" -eq 403 ]
	done
	wait_for quorum_is '2 of 3, 3 up'
}

@test "keys: a condition at the wrong path is refused, not ignored" {
	local id
	for id in 1 2 3; do
		ask -d x -H 'If-Match: "1"' "$(url_of "$id")/v1/log"
		[ "$code" -eq 400 ]
		ask -X DELETE -H 'If-None-Match: *' "$(url_of "$id")/v1/members/3"
		[ "$code" -eq 400 ]
	done
	prints_nothing raft-dump --raw
	run -0 curl -sS -w '%{http_code}' -d x \
		"${RAFT_ENDPOINTS%%,*}/v1/log?if=a=1"
	[[ $output == *"unknown parameter: if"*400 ]]
}
