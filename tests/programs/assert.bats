#!/usr/bin/env bats

# The assertions of assert.bash can fail.

load helpers

@test "assert: holds needs a value, and none that is false or null" {
	run -0 holds '.a == 1' <<<'{"a":1}'
	run -0 holds .a <<<'{"a":0} {"a":"false"}'
	run -0 holds --argjson n 2 -s "length == \$n" <<<'1 2'
	run -1 holds '.a == 2' <<<'{"a":1}'
	[[ $output == *'.a == 2'*false ]]
	run -1 holds .b <<<'{"a":1}'
	run -1 holds .a <<<'{"a":false} {"a":true}'
	run -1 holds 'select(.a == 2)' <<<'{"a":1}'
	run -1 holds true </dev/null
}

@test "assert: holds fails if jq does" {
	run ! holds . <<<'true }'
	run ! holds . "$BATS_TEST_TMPDIR/none"
	run ! holds '.a ==' <<<'{"a":1}'
}

@test "assert: fails needs a command that runs and fails" {
	run -0 fails false
	run -0 fails sh -c 'exit 2'
	run -1 fails true
	run -1 fails "$BATS_TEST_TMPDIR/none"
	run -1 fails /dev/null
	run -0 fails grep a /dev/null
	run -1 fails grep a "$BATS_TEST_TMPDIR/none"
}

@test "assert: prints_nothing needs a command that succeeds" {
	run -0 prints_nothing true
	run -1 prints_nothing echo a
	run -1 prints_nothing false
}
