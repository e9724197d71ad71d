# curl.bash - the examples of raft-http(5)

# Print the examples from the heading FROM up to the heading TO, as the page does.
examples_between() { # FROM TO
	sed -n "/^###* $1\$/,/^###* $2\$/p" \
		"${BASH_SOURCE[0]%/*}/../../man/raft-http.5.md" |
		awk '/^```/ { in_code = !in_code; next } in_code'
}

# Print all but the endless worker as a script for bash. The endless read ends after an
# entry. With ADDRESS they go there, instead of to a cluster that they start.
curl_examples() { # [ADDRESS]
	# shellcheck disable=SC2016 # For that script.
	echo 'set -e -o pipefail; curl() { command curl -f "${@/follow=1/follow=1\&limit=1}"; }'
	echo "raft-cluster() { command raft-cluster \"\$@\" -o '$STEADY'; }"
	examples_between DESCRIPTION 'A producer and a worker' | sed "${1:+/raft-cluster up/c RAFT_ENDPOINTS=$1}"
	examples_between EXAMPLES 'SEE ALSO' | sed '/^raft-each/,+1d'
}

# Whether TEXT is what they print for a new cluster.
examples_printed() { # TEXT
	[[ $1 == *'"data":"set a 1"'*'blue"'[flw]*'"data":"set a 1"}'*$'\n42'* ]]
}
