#!/usr/bin/env bats
#
# Which servers a client accepts. They use OpenSSL, and each would say yes.

load helpers

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	PORT=$(free_port)
	export PORT
	raft-cert -q new tls 127.0.0.1
	raft-cert -q client tls alice
}

# A certificate of the authority that raft-cert would not make, in DIR.
issue() { # DIR EXTENSION...
	mkdir "$1"
	printf '%s\n' "${@:2}" >"$1/extensions"
	openssl ecparam -name prime256v1 >"$1/curve"
	openssl req -new -newkey "${KEY-ec:$1/curve}" -nodes -subj /CN=gateway \
		-keyout "$1/key.pem" 2>/dev/null |
		openssl x509 -req -CA tls/ca.pem -CAkey tls/ca-key.pem -set_serial "$RANDOM" \
			-extfile "$1/extensions" -out "$1/cert.pem" 2>/dev/null
}

# Ask HOST, which has the certificate in DIR.
ask() { # DIR HOST
	python3 "$BATS_TEST_DIRNAME/impostor.py" "$1/cert.pem" "$1/key.pem" "${END-notify}" \
		env -u RAFT_TIMEOUT raft-status --is-leader --tls=tls/alice -e "$2:$PORT"
}

# With both versions of TLS, and before the handshake is complete.
refuses() { # DIR HOST REASON
	for version in '' 1; do
		TLS12=$version run -8 ask "$1" "$2"
		[[ $output == *"is not trusted: its certificate $3"* ]]
	done
	[ ! -e seen ]
}

@test "trust: a gateway is accepted by its name or address, and only a name is sent" {
	issue gateway subjectAltName=DNS:localhost,IP:127.0.0.1 extendedKeyUsage=serverAuth
	ask gateway localhost
	TLS12=1 ask gateway LocalHost
	ask gateway 127.1
	[ "$(xargs <seen)" = 'localhost LocalHost None' ]
}

@test "trust: a wrong name is refused" {
	issue other subjectAltName=DNS:other.test,IP:127.0.0.2 extendedKeyUsage=serverAuth
	refuses other localhost 'has other names'
	refuses other 127.0.0.1 'has other names'
}

@test "trust: the reason of a refusal outlives its connection" {
	issue other subjectAltName=DNS:other.test extendedKeyUsage=serverAuth
	# glibc then overwrites all memory that is freed.
	export GLIBC_TUNABLES=glibc.malloc.perturb=63:glibc.malloc.tcache_count=0
	refuses other localhost 'has other names'
}

@test "trust: an expired certificate is refused, and one from the future" {
	skewed 30 raft-cert -q member tls 2 127.0.0.1
	refuses tls/member-2 127.0.0.1 'is not valid yet'
	raft-cert -q member --for=1s tls 3 127.0.0.1
	wait_for fails openssl x509 -checkend 0 -in tls/member-3/cert.pem
	sleep 1 # It is valid during its last second.
	refuses tls/member-3 127.0.0.1 'has expired'
}

@test "trust: a revoked certificate is refused, also if only its name is on the list" {
	cp -r tls copy
	raft-cert -q member copy 2 127.0.0.1
	raft-cert -q member tls 2 127.0.0.1
	cp -r tls/member-2 own
	raft-cert -q revoke --offline tls 'member 2'
	cp tls/revoked.pem tls/alice
	refuses own 127.0.0.1 'was revoked'
	refuses copy/member-2 127.0.0.1 'was revoked'
}

@test "trust: a certificate of another authority is refused, even if the host trusts that" {
	raft-cert -q new other 127.0.0.1
	export SSL_CERT_FILE=other/ca.pem
	refuses other 127.0.0.1 'is of another authority'
}

@test "trust: a certificate for another purpose is refused" {
	issue client subjectAltName=IP:127.0.0.1 extendedKeyUsage=clientAuth
	refuses client 127.0.0.1 'is for another purpose'
	# Its common name is that of the host.
	raft-cert -q client tls localhost
	refuses tls/localhost localhost 'is for another purpose'
}

@test "trust: a certificate that a client has signed is refused" {
	cp tls/alice/cert.pem tls/ca.pem
	cp tls/alice/key.pem tls/ca-key.pem
	issue forged subjectAltName=IP:127.0.0.1 extendedKeyUsage=serverAuth
	cat tls/alice/cert.pem >>forged/cert.pem
	refuses forged 127.0.0.1 ''
}

@test "trust: a weak key is refused" {
	KEY=rsa:2048 issue strong subjectAltName=IP:127.0.0.1
	ask strong 127.0.0.1
	rm seen
	KEY=rsa:1024 issue weak subjectAltName=IP:127.0.0.1
	refuses weak 127.0.0.1 'has a weak key'
}

@test "trust: a certificate that must have a staple is refused without one" {
	issue stapled subjectAltName=IP:127.0.0.1 tlsfeature=status_request
	refuses stapled 127.0.0.1 'needs a stapled OCSP response'
}

@test "trust: a failed handshake has its reason" {
	KEY=rsa:2048 issue unsigning subjectAltName=IP:127.0.0.1 keyUsage=keyEncipherment
	run -4 ask unsigning 127.0.0.1
	[[ $output == *'no TLS connection (Key usage violation'*'detected)'* ]]
	FLAW=name run -4 ask tls localhost
	[[ $output == *'no TLS connection ('*'name'*'not recognized)'* ]]
	FLAW=protocol run -4 ask tls 127.0.0.1
	[[ $output == *'no TLS connection ('*version* ]]
	FLAW=cipher run -4 ask tls 127.0.0.1
	[[ $output == *'no TLS connection (Handshake failed)'* ]]
	[[ $output == *'TLS settings of the server'* ]]
}

# With TLS 1.3 the client has finished its handshake before the server decides.
@test "trust: an alert after the handshake is reported" {
	FLAW=client run -4 ask tls 127.0.0.1
	[[ $output == *'lost connection (CA is unknown)'* ]]
}

@test "trust: a reply that ends without close_notify is cut" {
	for version in '' 1; do
		TLS12=$version ask tls 127.0.0.1
		TLS12=$version END=cut run -4 ask tls 127.0.0.1
		[[ $output == *'lost connection'* ]]
	done
}

@test "trust: a revocation list that has expired is called so" {
	printf '%s\n' '[ca]' default_ca=c '[c]' database=index default_md=sha256 >conf
	touch index
	openssl ca -config conf -gencrl -crlsec 1 -cert tls/ca.pem -keyfile tls/ca-key.pem \
		-out tls/revoked.pem 2>/dev/null
	cp tls/revoked.pem tls/alice/
	run -2 skewed 1 raft-node serve -D data --id=1 -l 0 --tls=tls
	[[ $output == *'tls/revoked.pem: '*'it has expired'* ]]
	run -2 skewed 1 raft-status --tls=tls/alice -e "$PORT"
	[[ $output == *'alice/revoked.pem: '*'it has expired'* ]]
}
