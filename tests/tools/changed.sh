#!/bin/sh
# changed.sh - print the tests that belong to the files that differ from a commit
#
# usage: changed.sh COMMIT
#
# A test is a file below tests, or the word `main' for all tests of `make check'.
# Standard error says what was chosen for each file.
set -eu

[ $# -eq 1 ] || {
	echo 'usage: changed.sh COMMIT' >&2
	exit 2
}

# Print those of the files that exist.
existing() { # FILE...
	for file; do
		[ ! -e "$file" ] || printf '%s\n' "$file"
	done
}

programs() { # NAME...
	for name; do
		# shellcheck disable=SC2086 # A name may be a pattern.
		existing tests/programs/$name.bats
	done
}

# The tests that are named after a program, with or without `raft-', and those that are named
# after its job. A program that has neither gets the main tests.
of_program() { # PROGRAM
	own=$(
		# The search through the moments of a rotation is a suite of its own.
		programs "raft-$1*" "$1" "$1-*" | sed '/ship-moments/d'
		case $1 in
		append) programs keys later ;;
		cert) programs invitations revoke signers tls ;;
		dump) programs head ;;
		each | lock | once) programs wrapped ;;
		forget) programs 'erase*' lost-keys ;;
		member) programs cluster-membership invitations ;;
		setup) programs operations-setup ;;
		snapshot) programs 'backup-*' ;;
		esac
	)
	printf '%s\n' "${own:-main}"
}

# A part that has a file of tests under its own name needs only that, and the program's first.
of_part() { # PROGRAM PART
	if [ -n "$(programs "raft-$1-$2")" ]; then
		programs "raft-$1" "raft-$1-$2"
	else
		of_program "$1"
	fi
}

# The programs' tests that a module needs beside its unit tests.
users_of() { # MODULE
	case $1 in
	core) existing tests/scenario/*.txt ;;
	api) programs http keys-http late-routes ;;
	certs) programs invitations renewal revoke ;;
	client) programs 'late-*' library/calls ;;
	offline) programs 'raft-dump*' 'raft-snapshot*' ;;
	python) programs 'library/python*' ;;
	repair) programs 'log-repair*' ;;
	report) programs metrics ;;
	retention) programs forget 'keep-*' ;;
	services) programs later ;;
	queue | worker) programs 'raft-each*' ;;
	esac
}

tests_of() { # FILE
	base=${1##*/}
	stem=${base%.*}
	directory=${1%/*}
	directory=${directory##*/}
	case $1 in
	README.md) programs readme ;;
	man/examples/* | man/reference.sh | man/*.3.md)
		programs manual
		existing tests/programs/library/manual.bats
		;;
	man/*) programs completion manual page-examples ;;
	cmd/files/share/*completion* | cmd/files/share/zsh/*) programs completion ;;
	cmd/files/* | cmd/shared/* | lib/include/* | tests/programs/helpers.bash) ;;
	cmd/raft-*)
		of_program "${stem#raft-}"
		programs completion
		;;
	cmd/*/*) of_part "$directory" "$stem" ;;
	lib/python/*) users_of python ;;
	lib/*/*)
		module=${1#lib/}
		existing "tests/unit/${module%/*}"/test_*.c
		users_of "$directory"
		;;
	tests/unit/*/test_*.c | tests/scenario/*.txt | tests/programs/*.bats) existing "$1" ;;
	tests/programs/*)
		git grep -lw -e "$base" -e "load $stem" -e "LIBRARY_TESTS/$stem" \
			-- 'tests/programs/*.bats' || [ $? -eq 1 ]
		;;
	esac
}

# A file that no test of `make check FULL=1' depends on gets advice instead.
advice_for() { # FILE
	case $1 in
	README.md | man/*) ;;
	*.md | .ci/* | .clang-format | tests/tools/lint/*) echo 'make lint' ;;
	.debian/*) echo 'make check-distro' ;;
	.portable/*) echo 'make check-portable' ;;
	tests/bench/* | tests/search/*/* | tests/system/*/*)
		echo "the suite of ${1%/*}"
		;;
	esac
}

changed=$(git diff --name-only --no-renames "$1" -- && git ls-files --others --exclude-standard)
[ -n "$changed" ] || echo "no file differs from $1; SINCE=COMMIT names another commit" >&2
printf '%s\n' "$changed" | while read -r path && [ -n "$path" ]; do
	advice=$(advice_for "$path")
	if [ -n "$advice" ]; then
		printf '%s: not tested here; run %s\n' "$path" "$advice" >&2
		continue
	fi
	tests=$(tests_of "$path")
	printf '%s\n' "${tests:-main}"
	names=$(printf '%s\n' "${tests:-main}" |
		sed 's|^main$|the tests of make check|; s|^tests/scenario/.*|the scenarios|; s|.*/||' | uniq | paste -s -d ' ')
	printf '%s: %s\n' "$path" "$names" >&2
done | sort -u
