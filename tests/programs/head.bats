#!/usr/bin/env bats
# Signed heads: --sign-head, raft-dump --print-head and --check --head.

load helpers

# One can replace the other without a change to any CRC-32C.
GENUINE=mhhlwiis FORGED=hkgaatqg

# Restart the members with these options.
restart_with() { # OPTION...
	raft-cluster kill all
	printf '%s\n' "$*" >"$RAFT_CLUSTER_DIR/options"
	raft-cluster restart all
}

# Whether the newest head, which is saved in `paper`, covers the entry INDEX.
head_covers() { # INDEX
	raft-dump --print-head >paper && (($(cut -d ' ' -f 1 paper) >= $1))
}

# Whether the field of the status of member ID matches the PATTERN.
reports() { # ID FIELD PATTERN
	raft-status -J | jq -r "select(.id == $1) | .. | .$2? // empty" | grep -q "$3"
}

metrics_of() { # ID
	curl -sS "$(url_of "$1")/metrics"
}

# A history with two or more heads, as a directory, an export and a backup. One entry
# is erased before any head, two after theirs, and one that no head covers.
setup_file() {
	cd "$BATS_FILE_TMPDIR" || return
	export RAFT_CLUSTER_DIR=$PWD/cluster EARLY FIRST BINARY SECRET LATE
	SAFE=1 cluster_start 1
	EARLY=$(raft-append early)
	FIRST=$(raft-append "$GENUINE")
	raft-append second third
	raft-append --session=s repeated
	raft-append --session=s repeated
	raft-append --in=1h delayed
	raft-forget --yes --erase "$EARLY"
	raft-snapshot save -q -o unsigned.snap
	restart_with --sign-head=100ms
	wait_for head_covers "$FIRST"
	BINARY=$(printf '\377\0' | raft-append -1)
	SECRET=$(raft-append -k person 'Jane "J" Roe')
	wait_for head_covers "$SECRET"
	restart_with --sign-head=0
	raft-dump --all -J >before.ndjson
	LATE=$(raft-append late)
	run -7 raft-forget --yes --erase "$LATE" \
		"$(jq 'select(.key == "@head").index' before.ndjson | tail -n 1)"
	[[ $output == *"only members write @head"* ]]
	raft-forget --yes --erase "$BINARY" "$SECRET" "$LATE"
	raft-dump --all -J >export.ndjson
	mkdir backups
	cp "$(raft-backup -q backups)" backup.snap
	raft-cluster down
}

teardown_file() {
	BATS_TEST_COMPLETED=1 RAFT_CLUSTER_DIR=$BATS_FILE_TMPDIR/cluster cluster_stop
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	F=$BATS_FILE_TMPDIR
	export RAFT_CLUSTER_DIR=$PWD/cluster
	cp "$F/paper" "$F/export.ndjson" .
	read -r LAST _ <paper
}

# Check a backup that has the lines of the export as the sed SCRIPT leaves them.
check_forged() { # STATUS SCRIPT
	sed "$2" export.ndjson >forged.ndjson
	run -1 cmp -s export.ndjson forged.ndjson
	python3 -BES "$BATS_TEST_DIRNAME/reseal.py" "$F/backup.snap" <forged.ndjson >forged.snap
	raft-snapshot inspect --verify forged.snap
	run "-$1" raft-dump --check --head=paper forged.ndjson
	run "-$1" raft-dump --check --head=paper forged.snap
}

@test "head: a directory, an export and a backup are whole, and erasures are listed" {
	local source
	zstd -q "$F/backup.snap" -o backup.snap.zst
	for source in "$F/cluster/1" export.ndjson "$F/backup.snap" backup.snap.zst; do
		run -0 raft-dump --check --head=paper --tls="$F/cluster/tls" "$source"
		[[ ${lines[0]} == "erased since: entry $BINARY, by entry $((LATE + 1)) at 2"* ]]
		[[ ${lines[1]} == "erased since: entry $SECRET, by entry $((LATE + 1)) at 2"* ]]
		[ "${lines[2]}" = "$source: the whole history up to the head: entries 1 to $LAST are as signed" ]
		[[ ${lines[3]} == "signed by member 1 at "*"the authority has issued all"* ]]
		[ "${lines[4]}" = "erased: 1 before the head, 2 since" ]
	done
	run -0 raft-dump -J --check --head=- "$F/before.ndjson" <paper
	holds ".whole and .last == $LAST and .erased_since == 0 and (.authority | not)" <<<"$output"
	[ "$(raft-dump --print-head "$F/backup.snap")" = "$(raft-dump --print-head export.ndjson)" ]
}

@test "head: a large erasure is whole for every reader, and has the hashes of its entries" {
	local id count
	SAFE=1 cluster_start 2 --sign-head=1s "$STEADY"
	seq -f 'secret %g' 600 | raft-append >indexes
	seq -f 'secret %0900000g' 5 | raft-append -k jobs >>indexes
	raft-each -q -g g -k jobs --drain --no-newline -- false || [ $? -eq 1 ]
	wait_for head_covers "$(raft-append -k other kept)"
	mv paper signed
	run -0 --separate-stderr xargs raft-forget --yes --erase <indexes
	[[ $output == nothing* || $stderr == *'keeps a hash of each erased entry'* ]]
	# The second if the reply was late, and raft-forget has asked again.
	[[ $output == 'erased the data of 605 entries'* ||
		$output == 'nothing to erase: 605 have no data any more' ]]
	for id in 1 2; do
		raft-dump -e "$(url_of "$id")" --all -J >dumped
		fails grep -q secret dumped
	done
	[ "$(raft-dump -k other --raw)" = kept ]
	# With the 5 copies of failed jobs, and what a client has repeated for a slow leader.
	count=$((610 + $(sed -n '/"type":"gone".*"repeat":/=' dumped | wc -l)))
	for id in 1 2; do
		wait_for grep 'no file has the erased data' "$RAFT_CLUSTER_DIR/$id.trace"
		[ "$(grep -c "erased the data of $count " "$RAFT_CLUSTER_DIR/$id.trace")" -eq 1 ]
	done
	raft-cluster down
	fails grep -rq secret "$RAFT_CLUSTER_DIR"/[12]
	run -0 raft-dump -J --check --head=signed "$RAFT_CLUSTER_DIR/2"
	holds ".whole and .erased_since == $count" <<<"${lines[-1]}"
}

@test "head: an erasure records hashes only of entries that a head covers" {
	run -0 jq -c 'select(.type == "configuration").data | fromjson |
		select(.erase) | .originals' export.ndjson
	hash_of() {
		sed -n "$1p" "$F/before.ndjson" | sha256sum | cut -c 1-64
	}
	[ "${lines[*]}" = "null [\"$(hash_of "$BINARY")\",\"$(hash_of "$SECRET")\",null]" ]
}

@test "head: changed, swapped, removed and inserted entries are found, whatever the CRCs" {
	local script
	for script in 's/"second"/"Second"/' '/"second"/{h;d};/"third"/G' \
		'/"second"/s/"time":"2/"time":"3/' "${EARLY}s/\"-----\"/\"other\"/" \
		"${EARLY}s/gone/data/" '/"second"/s/"by":"member 1"/"by":"member 2"/' \
		'/"second"/s/,"by":"member 1"//'; do
		check_forged 9 "$script"
		[[ $output == *"the block of entries 1 to "*" is not as it was signed"* ]]
	done
	for script in '/"second"/d' '/"second"/p'; do
		check_forged 9 "$script"
		[[ $output == *"the block of entries 1 to "*" is not as it was signed"* ]]
	done
	# What is left of an erased entry, and the hash in its record.
	for script in 's/"key":"person"/"key":"animal"/' \
		'/"key":"person"/s/"by":"member 1"/"by":"member 2"/' \
		's/\(originals\\":\[\\"\)[0-9a-f]\{16\}/\10000000000000000/'; do
		check_forged 9 "$script"
		[[ $output == *"is not as it was signed"* ]]
	done
}

@test "head: bytes after the last entry of an export or a backup fail" {
	local line
	line=$(sed -n '/"second"/s//"forged"/p' export.ndjson)
	printf %s "$line" >>export.ndjson
	run -9 raft-dump --check --head=paper export.ndjson
	[[ $output == *"the last ${#line} bytes are not a whole entry"* ]]
	run -0 --separate-stderr raft-dump export.ndjson
	[[ $stderr == *"the last ${#line} bytes were only half written; left out" ]]
	{ cat "$F/backup.snap"; echo "$line"; } >longer.snap
	run -9 raft-dump --check --head=paper longer.snap
	[[ $output == *'has more data after its trailer'* ]]
	zstd -q longer.snap
	run -9 raft-dump --check --head=paper longer.snap.zst
	[[ $output == *'has more data after its trailer'* ]]
	{ sed '$d' "$F/backup.snap"; echo "$line"; } >other.snap
	run -9 raft-dump --check --head=paper other.snap
	# A header beside an export must not hide its end.
	head -n 1 "$F/backup.snap" >pair.json
	{ cat "$F/export.ndjson"; echo "$line"; } >pair.data
	run -9 raft-dump --check --head=paper pair.data
	[[ $output == *'bytes are not a whole entry'* ]]
}

@test "head: an erasure without its record fails" {
	check_forged 9 '/"second"/{s/"type":"data"/"type":"gone"/;s/"second"/"------"/}'
	[[ $output == *"entry $((FIRST + 1)) was erased without a record"* ]]
	check_forged 9 "\$d"
	[[ $output == *"entry $BINARY was erased without a record"* ]]
}

@test "head: a history without its end or its beginning fails" {
	check_forged 9 "${LAST}q"
	[[ $output == *"ends with entry $LAST, before the head"* ]]
	sed 1,2d export.ndjson >cut.ndjson
	run -9 raft-dump --check --head=paper cut.ndjson
	[[ $output == *"before 3 are missing, and no entry says that they were forgotten"* ]]
}

# The data of a head as the jq FILTER leaves them, signed by member 1.
sign_again() { # DATA FILTER
	local text
	text=$(command jq -c "del(.signature) | $2" <<<"$1")
	printf '%s,"signature":"%s"}' "${text%?}" "$(printf %s "${text%?}" |
		openssl dgst -sha256 -sign "$F/cluster/tls/member-1/key.pem" | base64 -w 0)"
}

# Append a head to the export.
append_head() { # DATA
	command jq -cs --arg data "$1" 'map(select(.key == "@head"))[0] +
		(last | {index: (.index + 1), term, time, $data})' export.ndjson >line
	cat line >>export.ndjson
}

# A leader needs 8 GiB of unsigned entries to make two such heads.
@test "head: a previous head must be there even if no block covers its entry" {
	local heads older
	mapfile -t heads < <(jq -r 'select(.key == "@head").data' export.ndjson)
	older=$(sign_again "${heads[0]}" '.time_ms += 1')
	append_head "$older"
	append_head "$(sign_again "${heads[1]}" \
		".previous = \"$(printf %s "$older" | sha256sum | cut -c 1-64)\"")"
	raft-dump --print-head export.ndjson >paper
	raft-dump --check --head=paper export.ndjson
	check_forged 9 "s/\"second\"/\"Second\"/; $(($(wc -l <export.ndjson) - 1))s/@head/other/"
	[[ $output == *"the head for the entries before "*" was changed or removed"* ]]
}

@test "head: a directory with right checksums and a forged entry fails" {
	cp -a "$F/cluster/1" d
	grep -rlF "$GENUINE" d | LC_ALL=C xargs sed -i "s/$GENUINE/$FORGED/"
	raft-dump --check d
	run -9 raft-dump --check --head=paper d
	[[ $output == *"d: the block of entries 1 to "* ]]
}

@test "head: a chain that a member's key has signed anew does not match the paper" {
	LC_ALL=C sed "s/$GENUINE/$FORGED/" "$F/unsigned.snap" >forged.snap
	SAFE=1 cluster_start 1
	raft-cluster kill all
	rm -r cluster/1
	raft-snapshot restore forged.snap -D cluster/1 --id=1 --cluster="1=$(url_of 1)"
	cp "$F"/cluster/tls/member-1/*.pem cluster/tls/member-1
	cp "$F"/cluster/tls/*.pem cluster/tls
	restart_with --sign-head=100ms
	seq "$LAST" | raft-append --print=none
	wait_for head_covers "$LAST"
	raft-dump --all -J >forged.ndjson
	raft-dump --check --head=paper --tls="$F/cluster/tls" forged.ndjson
	run -9 raft-dump --check --head="$F/paper" --tls="$F/cluster/tls" forged.ndjson
	[[ $output == *"does not contain this head"*"rewritten"* ]]
}

@test "head: a restored cluster continues the chain, with another authority" {
	SAFE=1 cluster_start 1
	raft-cluster kill all
	rm -r cluster/1
	raft-snapshot restore "$F/backup.snap" -D cluster/1 --id=1 --cluster="1=$(url_of 1)"
	restart_with --sign-head=100ms
	wait_for head_covers "$(raft-append restored)"
	raft-dump --all -J >new.ndjson
	run -8 raft-dump --check --head=paper --tls=cluster/tls new.ndjson
	[[ $output == *"its certificate is of another authority"* ]]
	cat {"$F",.}/cluster/tls/ca.pem >both.pem
	run -0 raft-dump --check --head=paper --cacert=both.pem new.ndjson
	[[ $output == *"erased: 4 before the head, 0 since"* ]]
	run -0 raft-dump --check --head="$F/paper" new.ndjson
}

@test "head: a wrong signature is refused" {
	sed '/"key":"@head"/s/\\"time_ms\\":1/\\"time_ms\\":2/' export.ndjson >forged.ndjson
	run -9 raft-dump --print-head forged.ndjson
	[[ $output == *"its signature is wrong"* ]]
}

@test "head: the line may be retyped, and a typing error is no tampering" {
	local line typed
	line=$(cut -d ' ' -f 1,2 paper)
	for typed in "${line,,}" "${line//[ -]/}" "${line//-/ – }" "${line//-/$'\r\n'}" \
		$'\xef\xbb\xbf'"# the head"$'\n'"  $line "$'\r' "$(tr 01 Ol <<<"$line")"; do
		raft-dump --check --head=<(printf %s "$typed") export.ndjson
	done
	raft-dump --check --head=<(iconv -t UTF-16 paper) export.ndjson
	for typed in "1$line" "${line%?}" "$line"$'\n'"$line" "${line}U" '' \
		"$(tr 0-9A-HJKMNP-TV-Z 1-9A-HJKMNP-TV-Z0 <<<"$line")"; do
		run -2 raft-dump --check --head=<(printf %s "$typed") export.ndjson
		[[ $output == *"the history was not examined"* ]]
	done
	run -2 raft-dump --check --head=<(echo "1$line") export.ndjson
	[[ $output == *"typing error"* ]]
}

@test "head: wrong usage is named" {
	run -2 raft-dump --head=paper export.ndjson
	[[ $output == *"--head needs --check"* ]]
	run -2 raft-dump --check --head=paper
	[[ $output == *"raft-dump --all -J"* ]]
	run -2 raft-dump --check --head=paper missing
	run -2 raft-dump --check --head=missing export.ndjson
	run -2 raft-dump --check --head=paper --cacert=paper export.ndjson
	gzip <"$F/backup.snap" >backup.gz
	run -9 raft-dump --check --head=paper backup.gz
	[[ $output == *"decompress it first, with gzip -d"* ]]
	run -3 raft-dump --print-head "$F/unsigned.snap"
	[[ $output == *"there is no head"*sign-head* ]]
	RAFT_TLS="" run -2 timeout 120 raft-node serve -D d --id=1 --new-cluster \
		-l 127.0.0.1:0 --sign-head=1d
	[[ $output == *"sign-head needs a certificate"* ]]
}

@test "head: members verify a head, and one with a forged entry reports it" {
	local index id
	SAFE=1 cluster_start 3
	index=$(raft-append "$GENUINE")
	for id in 1 2 3; do
		wait_for applied_by "$id" "$index"
	done
	# It may apply an entry that is not on its own disk yet.
	wait_for grep -rqF "$GENUINE" cluster/3/log
	raft-cluster kill 3
	grep -rlF "$GENUINE" cluster/3 | LC_ALL=C xargs sed -i "s/$GENUINE/$FORGED/"
	raft-cluster kill all
	echo --sign-head=1d >cluster/options
	raft-cluster restart 1
	raft-cluster restart 2
	wait_for head_covers "$index"
	read -r LAST _ <paper
	raft-cluster restart 3
	wait_for reports 3 error "history differs from the head of member [12]: the block"
	metrics_of 3 | grep -x 'raftkit_head_differs 1'
	reports_problem 3 head-differs
	for id in 1 2; do
		wait_for reports "$id" head_verified "^$LAST\$"
		metrics_of "$id" | grep -x 'raftkit_head_differs 0'
	done
	# A restart neither repeats the head nor counts as its time.
	raft-cluster kill 3
	raft-forget --yes --erase "$index"
	raft-cluster kill all
	raft-cluster restart 1
	raft-cluster restart 2
	for id in 1 2; do
		wait_for reports "$id" head_verified "^$LAST\$"
	done
	[ "$(raft-dump --print-head)" = "$(cat paper)" ]
}

@test "head: one from the future does not count as recent" {
	local index
	SAFE=1 cluster_start 1
	index=$(raft-append a)
	raft-cluster kill 1
	echo --sign-head=30d >cluster/options
	skewed 1 raft-cluster restart 1
	wait_for head_covers "$index"
	restart_with --sign-head=30d
	wait_for reports 1 head_verified '^[1-9]'
	metrics_of 1 | grep -x 'raftkit_head_timestamp_seconds 0'
}

@test "head: the chain outlasts leaders and forgetting, and names the first bad block" {
	local first big last
	# A new leader's entry would come between the large ones.
	SAFE=1 cluster_start 3 "$STEADY"
	first=$(raft-append -k kept value)
	raft-forget --yes --erase "$first"
	for _ in 1 2 3 4 5; do
		big=$(head -c 600000 /dev/zero | tr '\0' x | raft-append -1)
	done
	restart_with --sign-head=200ms
	wait_for head_covers "$big"
	cp paper old
	raft-dump --all -J >all.ndjson
	sed "$((big - 2)),${big}s/xx\"/xy\"/" all.ndjson >forged.ndjson
	run -9 raft-dump --check --head=paper forged.ndjson
	[[ $output == *"the block of entries $((big - 2)) to $((big - 1)) is"* ]]
	raft-cluster kill leader
	wait_for head_covers "$(raft-append 'another leader')"
	raft-dump --all -J >all.ndjson
	raft-dump --check --head=paper --tls=cluster/tls all.ndjson
	raft-cluster restart all
	repeat_after 7 raft-forget --yes --before=$((big - 3))
	last=$(raft-append forgotten)
	wait_for head_covers "$last"
	raft-dump --all -J >part.ndjson
	grep '"type":"gone".*"was":' part.ndjson
	run -3 raft-dump --check --head=paper part.ndjson
	[[ $output == *"a part of the history up to the head: entries $((big - 2)) to "* ]]
	# The newest head is forgotten, too, and its copy continues the chain.
	restart_with --sign-head=0
	repeat_after 7 raft-forget --yes --before="$(raft-append 'the first')"
	restart_with --sign-head=200ms
	wait_for head_covers "$(raft-append more)"
	raft-dump --all -J >part.ndjson
	grep -q '"key":"@head","was":' part.ndjson
	run -3 raft-dump --check --head=paper part.ndjson
	run -7 raft-dump --check --head=old part.ndjson
	[[ $output == *"nothing is verified"* ]]
}
