# curl.bash - the examples of raft-http(5), which ask localhost:7401 to 7403

# Print them as a script for bash. The endless one ends after an entry.
curl_examples() {
	# shellcheck disable=SC2016 # For that script.
	echo 'set -e -o pipefail; curl() { command curl -f "${@/follow=1/follow=1\&limit=1}"; }'
	sed -n -e '/^\.Ss Routes/,/^\.Sh EXAMPLES/d' \
		-e '/^\.Bd/,/^\.Ed/{/^\./d;s/\\e/\\/g;p;}' \
		"${BASH_SOURCE[0]%/*}/../../man/raft-http.5"
}

# Whether TEXT is what they print for a new cluster.
examples_printed() { # TEXT
	[[ $1 == *'"data":"set a 1"'*'"data":"set a 1"}'*blue*mine* ]]
}
