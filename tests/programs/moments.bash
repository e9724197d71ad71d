# moments.bash - what the tests with tools/rotations.py share

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	echo "SEED=${SEED:=$RANDOM}"
	cluster_start 1
}

is_safe() { # WAY [FIRST LAST]
	python3 -B "$BATS_TEST_DIRNAME/../tools/rotations.py" "$1" "$SEED" "${@:2}"
}
