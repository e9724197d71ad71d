#!/bin/sh
# includes.sh - modules depend on one another one way
set -eu

# Each module, and what it may include besides its own headers and raftkit.h: whole
# modules, or single headers.
ground='entry base records'
below="disk/(history|store|machine) net/(tls|wire|status|http) core $ground"
state="member/(node|settings) $below"
node="member/(clocks|reply|history|keep|storage|meters|witness) $state"
cluster="member/cluster disk/offline $node"
service="member/leader/(service|changes|newcomer) member/(feed|snapshots) $cluster"
leader="member/(leader|feed|snapshots) $cluster"
services="member/(queue|services|retention|certs) $leader"
rules="
base
records base
entry base records
core base/(bytes|mem|prng|trace|limits)
net/tls raftkit_tls entry base
net/wire net/tls core/(types|message) entry base
net/status net/(wire|tls) core/types entry base records/problem_field
net/http net/tls net/wire/(problem|codec_members) entry base
disk/history core/types $ground
disk/store core/(types|message) disk/history/(sums|parts|merge|linefile) entry base
disk/machine raftkit_machine core/(types|message) disk/history entry base
disk/offline raftkit_(keys|authors|head) disk/(store|machine|history) net/wire net/tls/secret core/types entry base records/disk_margin
client raftkit_[a-z]+ net/(status|wire|tls) $ground
client/worker raftkit_[a-z]+ client $ground
member/page net/status/(codec_status|signer_status|witness_copies) net/tls/secret entry base records/problem_field
member/settings $below
member/node member/(clocks|history|keep|storage|meters|witness) $state
member/clocks $state
member/reply $state
member/history member/reply $state
member/keep member/history $state
member/storage member/(keep|reply) $state
member/meters member/storage $state
member/witness member/storage $state
member/certs $node
member/feed raftkit_machine $node
member/cluster $cluster
member/snapshots $cluster
member/repair member/snapshots $cluster
member/leader $leader
member/queue member/cluster/versions member/leader/(service|append_body) $node
member/services member/queue $service
member/retention member/services/(derived|signing|queues) member/queue $service
member/report $services
member/api raftkit_machine member/(report|page|repair) $services
member/server raftkit_(machine|member) member/(api|page|repair) $services
"
bad() {
	# shellcheck disable=SC2086 # A list of files.
	grep -nE "$1" $2 /dev/null | grep -vE "$3" || true
}
{
	printf '%s\n' "$rules" | while read -r layer allowed; do
		[ -n "$layer" ] || continue
		files=$(git ls-files ":(glob)lib/$layer/*.[ch]")
		allowed=$(printf '%s\n' "raftkit $layer${allowed:+ $allowed}" | tr ' ' '|')
		[ -z "$files" ] || bad '^#include "' "$files" \
			"#include \"($allowed)(/[a-z0-9_]+)?\.h\""
	done
	git ls-files 'lib/*/*.c' | sed 's|^lib/||; s|/[^/]*$||' | sort -u | while read -r layer; do
		printf '%s\n' "$rules" | grep -qE "^$layer( |\$)" || echo "lib/$layer has no rule"
	done
	# The files of retention use one another in this order only.
	above=none
	for name in forget keep_warning keep_older keep_keys keep_groups lost_keys past_rules forget_parts; do
		bad "^#include \"member/retention/($above)\.h" "$(git ls-files "lib/member/retention/$name.[ch]")" '^$'
		above="$above|$name"
	done
	# A program sees the public headers, cmd/shared, its own folder, and what of lib it links.
	git ls-files 'cmd/*.c' 'cmd/*.h' | while read -r file; do
		own=${file#cmd/}
		own=${own#raft-}
		own=${own%%[/.]*}
		bad '^#include "' "$file" \
			"#include \"(raftkit(_[a-z]+)?|(shared|$own|records|base)/[a-z0-9_]+)\.h\""
	done
	# See LIBRARY_ONLY in the Makefile.
	bad '^#include "base/(json|lazy|quantity)\.h' "$(git ls-files 'cmd/*.[ch]' 'lib/records/*.[ch]')" '^$'
	files=$(git ls-files 'lib/*.c' 'lib/*.h' 'cmd/*.c' 'cmd/*.h')
	[ -z "$files" ] || {
		bad '#include <jansson' "$files" '^lib/(base/json|net/(wire|status)/codec)'
		bad '#include <sys/epoll' "$(git ls-files 'lib/*.[ch]')" '^lib/base/poller'
		bad '#include <curl' "$files" '^lib/net/wire/lazy_curl\.h:'
		bad '#include <zstd' "$files" '^(lib/(net/wire/compress|disk/offline/unpack)|cmd/(ship/decoder|snapshot/output))\.c:'
		bad '#include "net/wire/lazy_curl' "$files" '^lib/net/wire/outbound'
		bad '#include "net/tls/lazy_gnutls' "$files" '^lib/net/tls/'
		# The load of raft-bench has connections of its own.
		bad '#include <gnutls' "$files" '^(lib/net/tls/lazy_gnutls\.h|cmd/bench/load_tls\.c):'
	}
} | sed 's/$/   <- may not be included here/' | awk '1; END { exit NR > 0 }'
