#!/bin/sh
# check.sh - whether one check catches the bug in DIR/bug.c and DIR/bug.o
#
# usage: check.sh DIR FILE KIND ARG...; see run.sh for the kinds. Prints how it
# went; the check's own output goes to standard error. Exits 77 if the check cannot
# be tried here.
# shellcheck disable=SC2086 # Much of what suite.mk exports is a list of words.
set -eu

dir=$1 file=$2
shift 2

no() { # WHY
	printf '%s' "$1"
	exit 1
}

skip() { # WHY
	[ -z "${FORBID_SKIPS:-}" ] || no "unexpected skip: $1"
	printf '%s' "$1"
	exit 77
}

# shellcheck source=tests/search/bugs/link.sh
. "$(dirname "$0")/link.sh"

# Whether it fails, and that in time.
fails() { # SECONDS COMMAND...
	rc=0
	timeout -k 1 "$@" >"$dir/out" 2>&1 || rc=$?
	cat "$dir/out" >&2
	[ "$rc" -ne 124 ] || no 'it hangs'
	[ "$rc" -ne 0 ]
}

unit() { # TEST NAME
	ONLY=$2 "$BUG_TREE/tests/$1" | grep -qx "ok 1 - $2" ||
		no 'no such test passes without it'
	source=$(find tests/unit -name "$1.c")
	link "$dir/$1" "$1" -lcmocka "$BUG_TREE/${source%.c}.o" \
		$BUG_LIB_OBJ "$BUG_TREE/tests/unit/all.a"
	ONLY=$2 fails 60 "$dir/$1" || no 'it passes'
	printf 'fails'
}

scenario() { # NAME
	link "$dir/core-drive" drive '' $BUG_DRIVE_OBJ $BUG_LIB_OBJ
	RAFTKIT_TESTS=$dir fails 10 sh tests/scenario/run.sh \
		"tests/scenario/$1.txt" || no 'it passes'
	grep -q '^not ok .*what it expects is met$' "$dir/out" ||
		no 'only its trace differs'
	printf 'not met'
}

spec() { # SCENARIO
	link "$dir/core-drive" drive '' $BUG_DRIVE_OBJ $BUG_LIB_OBJ
	RAFTKIT_TESTS=$dir fails 20 tests/search/spec/check \
		"tests/scenario/$1.txt" || no 'it passes'
	grep -q '^not ok' "$dir/out" || no 'no step is refused'
	sed -n 's/^# .*: member [0-9]*: \([A-Za-z]*\): .*/\1 refused/p' "$dir/out"
}

# How many seeds it takes until one fails: the median of TIMES (5), or of as often
# as one does within SEEDS; if none does, within ten times as many.
simulate() { # OPTION SEEDS STEPS [FIRST]
	option=$1
	shift
	link "$dir/sim-run" sim '' $BUG_SIM_OBJ $BUG_SIM_LIB_OBJ
	all=0 since=0 failed=0
	: >"$dir/needed"
	while [ "$all" -lt $(($1 * (failed ? failed < ${TIMES:-5} : 10))) ]; do
		since=$((since + 1))
		# Who starts in vain reads its whole log each time.
		! fails 200 "$dir/sim-run" "$option" --steps="$2" \
			--seed=$((${3:-1000} + all)) || {
			printf '%d\n' "$since" >>"$dir/needed"
			since=0 failed=$((failed + 1))
		}
		all=$((all + 1))
	done
	[ "$failed" -gt 0 ] || no "none of $all seeds fails"
	printf '%d of %d seeds fail, median %d' "$failed" "$all" \
		"$(sort -n "$dir/needed" | sed -n "$(((failed + 1) / 2))p")"
}

sim() { # SEEDS STEPS [FIRST]
	simulate --no-witness "$@"
}

witness() { # SEEDS STEPS [FIRST]
	simulate --witness "$@"
}

model() { # NAME
	# shellcheck disable=SC2046 # Objects are words.
	link "$dir/model" "$1" '' $(printenv "BUG_MODEL_$1")
	fails 120 "$dir/model" || no 'it passes'
	grep -q '^not ok' "$dir/out" || no 'it breaks no rule'
	printf 'fails'
}

queue() { # COUNT
	link "$dir/queue-sim" queue '' $BUG_QUEUE_OBJ $BUG_LIB_OBJ
	SEED=1 COUNT=$1 fails 120 "$dir/queue-sim" || no 'it passes'
	grep -q '^# broken' "$dir/out" || no 'it breaks no promise'
	printf 'seed %s breaks "%s"' \
		"$(sed -n 's/^not ok .* SEED=\([0-9]*\) .*/\1/p' "$dir/out")" \
		"$(sed -n 's/ (job .*//; s/^# broken[^:]*: //p' "$dir/out")"
}

crash() { # SEED
	link "$dir/crash-states" crash '' $BUG_CRASH_OBJ $BUG_CRASH_LIB_OBJ
	SEED=$1 fails 60 "$dir/crash-states" || no 'it passes'
	grep -q '^not ok' "$dir/out" || no 'it breaks no promise'
	printf 'fails'
}

# The programs and the library, as far as they have the bug.
product() {
	case $file in
	cmd/* | lib/records/*) programs ;;
	esac
	case $file in
	lib/*) link "$dir/lib/libraftkit.so.0" so \
		'-shared -Wl,-soname,libraftkit.so.0' $BUG_LIB_OBJ ;;
	esac
}

bats() { # FILE NAME
	name=$1
	shift
	set -- env PATIENCE=20 bats --tap --print-output-on-failure -f "$*" \
		"tests/programs/$name.bats"
	! fails 180 "$@" || no 'it fails without the bug'
	grep -q '^ok' "$dir/out" || no 'it is no such test'
	grep '^ok' "$dir/out" | grep -qv ' # skip' ||
		skip "$(sed -n 's/^ok .* # skip *//p' "$dir/out" | head -n 1)"
	product
	LD_LIBRARY_PATH=$(realpath "$dir/lib") fails 180 "$@" || no 'it passes'
	grep -q '^not ok' "$dir/out" || no 'it is no such test'
	printf 'fails'
}

work() { # SEED KIND FAULT[,CIRCUMSTANCE...] VIOLATION
	# Who makes hosts is root, as in tests/search/net.
	[ "$(id -u)" -eq 0 ] || skip 'that needs root'
	seed=$1 kind=$2 fault=${3%%,*} with=none
	[ "$fault" = "$3" ] || with=${3#*,}
	shift 3
	product
	# The faults of a round may all hit workers that are idle.
	for _ in 1 2 3 4; do
		LD_LIBRARY_PATH=$(realpath "$dir/lib") B=$BUG_TREE \
			PROGRAM=work-round PATIENCE=20 sh tests/search/net/history.sh \
			--seed="$seed" --kind="$kind" --fault="$fault" \
			--with="$with" >"$dir/out"
		cat "$dir/out" >&2
		if grep -qE "^# ($*): " "$dir/out"; then
			printf 'fails'
			return
		fi
	done
	no 'that is not found'
}

net() { # SEED WITH NEMESIS FAILURE
	[ "$(id -u)" -eq 0 ] || skip 'that needs root'
	link "$dir/lib/libraftkit.so.0" so \
		'-shared -Wl,-soname,libraftkit.so.0' $BUG_LIB_OBJ
	link "$dir/tests/net-run" net '' $BUG_NET_OBJ $BUG_LIB_OBJ
	cp "$BUG_TREE/tests/net-load" "$BUG_TREE/tests/net-clock.so" "$dir/tests"
	# On a busy machine, the lead may not go where it is sent. And a wrong time gets
	# into the log only by chance, before the majority corrects the leader's clock.
	for _ in $(seq 10); do
		LD_LIBRARY_PATH=$(realpath "$dir/lib") B=$BUG_TREE \
			RAFTKIT_TESTS=$(realpath "$dir/tests") sh tests/search/net/history.sh \
			--seed="$1" --with="$2" --nemesis="$3" >"$dir/out"
		cat "$dir/out" >&2
		if grep -qE "^# ($4): " "$dir/out"; then
			printf 'fails'
			return
		fi
	done
	no 'that is not found'
}

"$@"
