# both.bash - the programs of the released version and of this one
#
# For `load`. OLD and NEW are the directories that have them.

load ../../programs/helpers

# shellcheck disable=SC2120 # Most take the oldest.
find_both() { # [COMMIT]
	OLD=$(sh "$BATS_TEST_DIRNAME/build.sh" "$@") || return
	NEW=$(dirname "$(command -v raft-node)")
	export OLD NEW
}
