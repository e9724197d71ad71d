#!/bin/sh
# includes.sh - modules depend on one another one way
set -eu

# layer <allowed includes as an extended regular expression>
rules='
records raftkit\.h|records/.*
base raftkit\.h|(base|records)/.*
core raftkit\.h|core/.*|base/(bytes|mem|prng|trace|limits)\.h
store raftkit\.h|store/.*|core/(types|message)\.h|base/.*
tls raftkit(_tls)?\.h|tls/.*|store/file\.h|base/.*
wire raftkit\.h|(wire|tls)/.*|core/(types|message)\.h|base/.*
http raftkit\.h|(http|tls|base)/.*|wire/(problem|codec_members)\.h
machine raftkit(_machine)?\.h|machine/.*|core/(types|message)\.h|(base|records)/.*
client raftkit(_[a-z]+)?\.h|client/.*|(wire|tls)/.*|(base|records)/.*
offline raftkit(_keys|_authors|_head)?\.h|(offline|store|wire|machine|base)/.*|tls/secret\.h|core/types\.h
page raftkit\.h|page/.*|wire/(codec_status|copies)\.h|tls/secret\.h|base/.*
node raftkit\.h|(tls|node|core|store|http|wire|machine|base)/.*
feed raftkit(_machine)?\.h|(feed|node|core|store|http|wire|machine|base)/.*
members raftkit\.h|(tls|members|offline|node|core|store|http|wire|machine|base)/.*
snapshots raftkit\.h|(tls|snapshots|members|offline|node|core|store|http|wire|machine|base)/.*
leader raftkit\.h|(leader|feed|tls|snapshots|members|node|core|store|wire|machine|base|records)/.*
services raftkit\.h|leader/(service|changes)\.h|(services|feed|tls|snapshots|members|node|core|store|wire|machine|base|records)/.*
report raftkit\.h|(report|services|leader|feed|tls|snapshots|members|node|core|store|wire|machine|base)/.*
api raftkit(_machine)?\.h|(api|report|services|leader|records|page|feed|tls|snapshots|members|offline|node|core|store|http|wire|machine|base)/.*
server raftkit(_machine|_member)?\.h|(server|api|services|leader|page|feed|tls|snapshots|members|offline|node|core|store|http|wire|machine|base)/.*
'
bad() {
	# shellcheck disable=SC2086 # A list of files.
	grep -nE "$1" $2 /dev/null | grep -vE "$3" || true
}
{
	printf '%s\n' "$rules" | while read -r layer allowed; do
		[ -n "$layer" ] || continue
		files=$(git ls-files "lib/$layer/*.c" "lib/$layer/*.h")
		[ -z "$files" ] || bad '^#include "' "$files" \
			"#include \"($allowed)\""
	done
	# A program sees the public headers, lib/records, cmd/shared, and its own folder.
	git ls-files 'cmd/*.c' 'cmd/*.h' | while read -r file; do
		own=${file#cmd/}
		own=${own#raft-}
		own=${own%%[/.]*}
		bad '^#include "' "$file" \
			"#include \"(raftkit(_[a-z]+)?|(shared|$own)/[a-z]+|records/[a-z_]+)\.h\""
	done
	files=$(git ls-files 'lib/*.c' 'lib/*.h' 'cmd/*.c' 'cmd/*.h')
	[ -z "$files" ] || {
		bad '#include <jansson' "$files" '^lib/(base/json|wire/codec)'
		bad '#include <sys/epoll' "$(git ls-files 'lib/*.[ch]')" '^lib/base/poller'
		bad '#include <curl' "$files" '^lib/wire/lazy_curl\.h:'
		bad '#include "wire/lazy_curl' "$files" '^lib/wire/outbound'
		bad '#include "tls/lazy_gnutls' "$files" '^lib/tls/'
		# The load of raft-bench has connections of its own.
		bad '#include <gnutls' "$files" '^(lib/tls/lazy_gnutls\.h|cmd/bench/load_tls\.c):'
	}
} | sed 's/$/   <- may not be included here/' | awk '1; END { exit NR > 0 }'
