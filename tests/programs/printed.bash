# printed.bash - run the examples of README, the manual and --help as they are printed

DOCUMENTS=$(realpath "${BASH_SOURCE[0]%/*}/../..")

# Print the commands of the first block of code in the PAGE that contains TEXT.
block_with() { # PAGE TEXT
	text=$2 awk -v RS='```' 'NR % 2 == 0 && index($0, ENVIRON["text"]) { print; exit }' \
		"$DOCUMENTS/man/$1.md" |
		awk 'NR == 2 { is_session = /^(\$|[a-z0-9]+#) / }
			!is_session || sub(/^(\$|[a-z0-9]+#) /, "") || goes_on {
				print
				goes_on = /(\\|\||&&)$/
			}' | grep .
}

# Print the first command of standard input that contains TEXT, with all its lines.
only() { # TEXT
	text=$1 awk '{ command = command $0 "\n" } /(\\|\||&&)$/ { next }
		!found && index(command, ENVIRON["text"]) { printf "%s", command; found = 1 }
		{ command = "" } END { exit !found }'
}

command_with() { # PAGE TEXT
	block_with "$1" "$2" | only "$2"
}

help_command_with() { # PROGRAM TEXT
	"$1" --help | sed '1,/^[Ee]xamples:/d' | only "$2"
}

# Run the script on standard input with $shell, as a user would: without -e or pipefail.
# Status 99 means that no example was found.
paste_in() {
	local script
	script=$(cat)
	[ -n "$script" ] || return 99
	"$shell" -c "$script" </dev/null 3>&-
}

# Run the FUNCTION for dash and for bash, each with a new member and an empty directory.
for_each_shell() { # FUNCTION
	for shell in dash bash; do
		echo "with $shell:"
		[ ! -e "$RAFT_CLUSTER_DIR/members" ] || raft-cluster kill all
		mkdir -p "$BATS_TEST_TMPDIR/$shell/work"
		cd "$BATS_TEST_TMPDIR/$shell/work" || return
		RAFT_CLUSTER_DIR=$BATS_TEST_TMPDIR/$shell/cluster
		cluster_start 1
		"$1"
		prints_nothing find "$BATS_TEST_TMPDIR" -name ran
	done
}
