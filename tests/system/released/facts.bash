# facts.bash - compare with the lists of what a release offered
#
# For `load`.

# Print the facts of these KINDS that standard input lacks, and fail if there are
# any.
has_all() { # KINDS [FILE]
	local -x LC_ALL=C
	grep -E "^($1) " "$BATS_TEST_DIRNAME/${2:-interface.txt}" | sort >was
	[ -s was ]
	sort -u | comm -23 was - >missing
	cat missing
	[ ! -s missing ]
}

# Run the commands of FILE, and fail if any has another exit status.
exit_as_they_did() { # FILE [TRIES]
	local wanted command got tries differs=
	while read -r wanted command <&8; do
		[[ $wanted == [0-9]* ]] || continue
		# On a busy machine a member may lag for a moment.
		for tries in $(seq "${2:-3}"); do
			got=0
			timeout 60 bash -c "$command" </dev/null >printed 2>&1 || got=$?
			[ "$got" -ne "$wanted" ] || continue 2
			sleep 1
		done
		printf 'exits %s, not %s, %d times: %s\n' "$got" "$wanted" \
			"$tries" "$command"
		tail -n 3 printed
		differs=1
	done 8<"$BATS_TEST_DIRNAME/$1"
	[ -z "$differs" ]
}
