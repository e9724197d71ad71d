#!/bin/sh
# symbols.sh - the core is pure, and nobody calls a banned function
set -eu

b=${B:-build/plain}
[ -d "$b/lib" ] || {
	printf 'nothing is built in %s: run make first\n' "$b"
	exit 1
}
set -- "$b"/lib/*/*.o "$b"/lib/*/*/*.o
{
	# What the core may call besides itself: mem*, assert, and four
	# modules of base. The sanitizers' and the stack protector's
	# helpers are the compiler's, not ours.
	nm --defined-only "$b"/lib/core/*.o | awk 'NF == 3 { print $3 }' |
		sort -u >"$b/core.defined"
	nm -u "$b"/lib/core/*.o | awk '$1 == "U" { print $2 }' |
		sort -u | grep -vxFf "$b/core.defined" |
		grep -vE '^(mem|bytes_|prng_|trace_|limit_)' |
		grep -vE '^__(assert_fail|stack_chk_fail|asan|ubsan|tsan)' |
		sed 's/^/lib\/core calls /; s/$/: the core is pure/'
	nm -uA "$b"/lib/member/leader/*.o "$b"/lib/member/queue/*.o \
		"$b"/lib/member/services/*.o "$b"/lib/member/retention/*.o |
		grep -E ' U (inbound|outbound|reply|request|proxy)_| U node_ask$' |
		sed 's/$/: leader, queue, services and retention call no HTTP code/'
	banned='strcpy|strcat|sprintf|vsprintf|strtok|atoi|gets|rand|srand|time'
	banned="$banned|gettimeofday|stpcpy"
	nm -uA "$@" "$b"/cmd/*.o "$b"/cmd/*/*.o 2>/dev/null |
		grep -E " U ($banned)(@.*)?\$" |
		sed 's/$/: banned; see bytes.h, prng.h, clock.h/'
	nm -uA "$@" "$b"/cmd/*.o "$b"/cmd/*/*.o 2>/dev/null |
		grep -E ' U (e|euid)?access(@.*)?$' |
		sed 's/$/: ignores capabilities; use path_exists or AT_EACCESS/'
	nm -uA "$@" "$b"/cmd/*.o "$b"/cmd/*/*.o 2>/dev/null |
		grep -E ' U (epoll_pwait2|strerror_r)(@.*)?$' |
		sed 's/$/: musl has no such function, or another one/'
	nm -uA "$@" "$b"/cmd/*.o "$b"/cmd/*/*.o 2>/dev/null |
		grep -vE '/base/thread\.o' | grep -E ' U pthread_create(@.*)?$' |
		sed 's/$/: use thread_start, which sets the size of the stack/'
	nm -uA "$@" | grep -vE '/base/mem\.o' |
		grep -E ' U (malloc|calloc|realloc|free|strdup)$' |
		grep -vE '/(wire|base/json)' |
		sed 's/$/: use mem_alloc and mem_free/'
	nm -uA "$@" | grep -vE '/base/json\.o' |
		grep -E ' U json_(stringn?|v?sprintf)$' |
		sed 's/$/: fails unless the text is UTF-8; use json_text/'
	nm -uA "$@" | grep -E ' U (printf|puts|putchar|perror)$' |
		sed 's/$/: a library does not print/'
} | awk '1; END { exit NR > 0 }'
