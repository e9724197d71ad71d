#!/bin/sh
# includes.sh - modules depend on one another one way
set -eu

# Each module, and what it may include besides its own headers and raftkit.h: whole
# modules, or single headers.
below_node='core store http status wire tls machine history entry base records'
rules="
records
base records
entry base records
core base/(bytes|mem|prng|trace|limits)
history core/types entry base records
store core/(types|message) history/(sums|parts|merge|linefile) entry base
tls raftkit_tls store/file entry base
wire tls core/(types|message) entry base
status wire tls core/types entry base records/problem_field
http tls wire/(problem|codec_members) entry base
machine raftkit_machine core/(types|message) history entry base
client status raftkit_[a-z]+ wire tls entry base records
worker raftkit_[a-z]+ client entry base records
offline raftkit_(keys|authors|head) store wire machine history tls/secret core/types entry base records/disk_margin
page status/(codec_status|signers|witness_copies) tls/secret entry base records/problem_field
node $below_node
certs node $below_node
feed raftkit_machine node $below_node
members offline node $below_node
snapshots members offline node $below_node
repair snapshots members offline node $below_node
leader feed snapshots members node $below_node
services leader/(service|changes) worker/job_record feed snapshots members node $below_node
report certs services leader feed snapshots members node $below_node
api repair certs raftkit_machine report services leader page feed snapshots members offline node $below_node
server repair certs raftkit_(machine|member) api services leader page feed snapshots members offline node $below_node
"
bad() {
	# shellcheck disable=SC2086 # A list of files.
	grep -nE "$1" $2 /dev/null | grep -vE "$3" || true
}
{
	printf '%s\n' "$rules" | while read -r layer allowed; do
		[ -n "$layer" ] || continue
		files=$(git ls-files "lib/$layer/*.c" "lib/$layer/*.h")
		allowed=$(printf '%s\n' "raftkit $layer${allowed:+ $allowed}" | tr ' ' '|')
		[ -z "$files" ] || bad '^#include "' "$files" \
			"#include \"($allowed)(/[a-z0-9_]+)?\.h\""
	done
	git ls-files 'lib/*/*.c' | cut -d / -f 2 | uniq | while read -r layer; do
		printf '%s\n' "$rules" | grep -qE "^$layer( |\$)" || echo "lib/$layer has no rule"
	done
	# The files of retention use one another in this order only.
	above=none
	for name in forget keep_warning keep_older keep_keys keep_groups lost_keys forget_parts; do
		bad "^#include \"services/($above)\.h" "$(git ls-files "lib/services/$name.[ch]")" '^$'
		above="$above|$name"
	done
	# A program sees the public headers, cmd/shared, its own folder, and what of lib it links.
	git ls-files 'cmd/*.c' 'cmd/*.h' | while read -r file; do
		own=${file#cmd/}
		own=${own#raft-}
		own=${own%%[/.]*}
		bad '^#include "' "$file" \
			"#include \"(raftkit(_[a-z]+)?|(shared|$own)/[a-z_]+|records/[a-z_]+|base/(crc32c|hash|journal|mem|notify_send|path|statx|thread))\.h\""
	done
	# cmd/status and lib/status share their prefix.
	for file in lib/status/*.h; do
		bad "^#include \"${file#lib/}" "$(git ls-files 'cmd/*.[ch]')" '^$'
	done
	files=$(git ls-files 'lib/*.c' 'lib/*.h' 'cmd/*.c' 'cmd/*.h')
	[ -z "$files" ] || {
		bad '#include <jansson' "$files" '^lib/(base/json|(wire|status)/codec)'
		bad '#include <sys/epoll' "$(git ls-files 'lib/*.[ch]')" '^lib/base/poller'
		bad '#include <curl' "$files" '^lib/wire/lazy_curl\.h:'
		bad '#include <zstd' "$files" '^(lib/(wire/compress|offline/unpack)|cmd/(ship/decoder|snapshot/output))\.c:'
		bad '#include "wire/lazy_curl' "$files" '^lib/wire/outbound'
		bad '#include "tls/lazy_gnutls' "$files" '^lib/tls/'
		# The load of raft-bench has connections of its own.
		bad '#include <gnutls' "$files" '^(lib/tls/lazy_gnutls\.h|cmd/bench/load_tls\.c):'
	}
} | sed 's/$/   <- may not be included here/' | awk '1; END { exit NR > 0 }'
