#!/usr/bin/env bats
# Input for raft-append as editors save it and as people type it.

# shellcheck disable=SC2154 # stderr is set by run.
load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cluster_start 1
}

MARK='\xef\xbb\xbf'

# Append what printf makes of FORMAT, and expect STATUS.
appends() { # STATUS FORMAT [OPTION...]
	# shellcheck disable=SC2059 # It is a format.
	printf "$2" >input
	run "-$1" --separate-stderr raft-append --print=none "${@:3}" <input
}

@test "raft-append: data from Windows stay as they are, with one note" {
	appends 0 'a\nb\r\nc\r\n' -w 1
	[[ $stderr == 'raft-append: line 2: the CR at its end is kept as data; dos2unix'*files ]]
	[ "${#stderr_lines[@]}" = 1 ]
	raft-dump --raw | cmp - input
	appends 0 "${MARK}a\nb\n" -k jobs
	[[ $stderr == *'line 1: its byte order mark is kept as data'* ]]
	raft-dump --raw -k jobs | cmp - input
	appends 0 '\xff\xfea\0\n\0' -k jobs
	[[ $stderr == *'iconv -f UTF-16'* ]]
	appends 2 'a\0=\0001\0\n\0' -K=
	[[ $stderr == *'iconv -f UTF-16'*'nothing was appended'* ]]
	for option in -q -0 -1; do
		appends 0 "${MARK}a\r\n" "$option"
		[ -z "$stderr" ]
	done
}

@test "raft-append: compressed input is appended as it is, with one note" {
	local program
	for program in gzip zstd xz bzip2; do
		seq 1000 | "$program" >input
		run -0 --separate-stderr raft-append --print=none <input
		[[ $stderr == 'raft-append: line 1: this looks compressed'*zcat* ]]
		[ "${#stderr_lines[@]}" = 1 ]
		prints_nothing raft-append --print=none -1 <input
	done
}

@test "raft-append: -K drops byte order marks, and skips blank lines" {
	appends 0 "${MARK}a=1\n\n \r\n$MARK\n${MARK}b=2\n\n" -K=
	[ -z "$stderr" ]
	appends 0 'c\t3\n\t\n' -K $'\t'
	[ "$(raft-dump --format='%k:%d,')" = a:1,b:2,c:3,:, ]
	appends 2 '\nd=4\n\nnone\n' -K=
	[[ $stderr == *'line 4: no separator'*'only lines 1 to 3 were appended'* ]]
	appends 0 "${MARK}e=5\n\n" -K= --resume=file
	appends 0 "${MARK}e=5\n\ne=6\n" -K= --resume=file
	[ "$(raft-dump -k e --raw | xargs)" = '5 6' ]
}

@test "raft-append: -K notes the first key that looks like a mistake" {
	appends 0 'a=1\n\nb = 2\nc = 3\n' -K=
	[ "$stderr" = 'raft-append: line 3: the blanks around its key are part of the key' ]
	[ "$(raft-dump --latest -k 'b ' --raw)" = ' 2' ]
	appends 0 "$MARK# old=1\r\n" -K=
	[[ $stderr == *'line 1: the CR'*'line 1: its key begins with #'* ]]
}
