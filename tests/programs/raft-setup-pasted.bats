#!/usr/bin/env bats
#
# raft-setup finds an invitation in the texts in which the library finds one; see
# tests/unit/net/tls/test_pasted.c.

load helpers

SECRET=0123456789abcdef0f1e2d3c4b5a69780123456789abcdef0f1e2d3c4b5a6978
WORD=http://host1.example:7400,12,sha256//47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=,$SECRET

finds_it() { # FORMAT ARGUMENT...
	# shellcheck disable=SC2016,SC2059 # The script's variables; the table's escapes.
	[ "$(printf "$@" | sh -c 'fail() { exit 1; }; . "$0"; read_invitation -; echo "$invitation"' \
		"$BATS_TEST_DIRNAME/../../cmd/setup/invitations.sh")" = "$WORD" ]
}

@test "raft-setup: an invitation is found in each frame, with commas or blanks" {
	mapfile -t formats < <(sed -n 's/^{"\(.*\)", "\(.*\)"},$/\1%s\2/p' \
		"$BATS_TEST_DIRNAME/../unit/support/frames.inc")
	[ "${#formats[@]}" -gt 0 ]
	for format in "${formats[@]}"; do
		finds_it "$format" "$WORD"
		finds_it "$format" "${WORD//,/ }"
	done
}

@test "raft-setup: its own invitation may be wrapped anywhere" {
	for ((at = 0; at < ${#WORD}; at++)); do
		finds_it '%s\r\n>  %s' "${WORD:0:at}" "${WORD:at}"
	done
}
