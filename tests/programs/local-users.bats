#!/usr/bin/env bats
#
# The users of a member's host, at its socket and over loopback. Root runs these tests,
# and takes the ids of other users with setpriv.

load helpers

GROUP=61000 ALICE=61001 BOB=61002

# Other users cannot enter the directories of bats, and maybe not the build.
setup_file() {
	local bin
	unshare --mount setpriv --reuid="$ALICE" true 2>/dev/null || return 0
	OPEN=$(mktemp -d -p /tmp)
	export OPEN
	bin=$(dirname "$(command -v raft-node)")
	mkdir "$OPEN/bin"
	cp "$bin"/raft-* "$OPEN/bin"
	cp "$(ldd "$bin/raft-node" | awk '/libraftkit/ { print $3 }')" "$OPEN"
	{ grep -v '^raftkit:' /etc/group; echo "raftkit:x:$GROUP:"; } >"$OPEN/group"
	chmod -R a+rX "$OPEN"
}

teardown_file() {
	[ -z "${OPEN-}" ] || rm -rf "$OPEN"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	# bats 1.8 cannot skip in setup_file.
	[ -n "${OPEN-}" ] || skip 'only root with the right to mount can act as other users'
	HERE=$OPEN/$BATS_TEST_NUMBER
	install -d -m 755 "$HERE" "$HERE/run"
	cd "$HERE" || return
	unset RAFT_ENDPOINTS RAFT_TLS
}

teardown() {
	kill_listed pids
	cluster_stop
}

# Run COMMAND with no settings but the directory of sockets.
as() { # UID[:GROUP] COMMAND [ARG...]
	local groups=--clear-groups
	[[ $1 != *:* ]] || groups=--groups=${1#*:}
	setpriv --reuid="${1%:*}" --regid="${1%:*}" "$groups" \
		env -u RAFT_ENDPOINTS -u RAFT_TLS PATH="$OPEN/bin:$PATH" \
		LD_LIBRARY_PATH="$OPEN" RAFT_SOCKET_DIR="${SOCKETS:-$HERE/run}" "${@:2}"
}

# A cluster of one member, which knows the group raftkit; $node is its pid. With
# $PLAIN, it has no certificates.
serve() { # NAME OPTION...
	local tls=(--tls="$1.tls")
	[ -z "${PLAIN-}" ] || tls=()
	[ -d "$1.tls" ] || raft-cert new "$1.tls" >/dev/null 2>&1
	rm -f ready
	mkfifo ready
	# shellcheck disable=SC2016,SC2086 # For that shell; several words.
	RAFT_SOCKET_DIR=$HERE/run unshare --mount ${WITHIN-} \
		sh -c 'mount --bind "$OPEN/group" /etc/group && exec "$@"' sh \
		raft-node serve -D "$1" --id=1 --new-cluster "${tls[@]}" \
		--ready-fd=3 -l 127.0.0.1:0 "${@:2}" 3>ready 2>"$1.trace" 4>&- &
	node=$!
	echo "$node" >>pids
	read -r _ url <ready
}

end() { # SIGNAL PID
	kill "-$1" "$2"
	wait "$2" 2>/dev/null || true
}

@test "local users: the hint that names the socket is safe to paste" {
	install -d -m 755 'a b'
	serve a --require-tls --socket-dir="$HERE/a b"
	run -0 curl -s "$url/v1/status"
	[[ $output == *"-e unix:'$HERE/a b/1.sock'"* ]]
}

@test "local users: root and the group are admins, others have their setting" {
	serve a --require-tls
	as 0 raft-append root
	as "$ALICE:$GROUP" raft-append group
	as "$ALICE:$GROUP" raft-forget --yes --before=2
	run -8 as "$BOB" raft-dump
	[[ $output == *"$BOB@"*"--scope=read --keys="*"local-users = read"*"group raftkit"* ]]
	run_census 8 as "$BOB" raft-status -e "$url"
	# shellcheck disable=SC2154 # Set by run.
	[[ $stderr == *"only encrypted"*"-e unix:$HERE/run/1.sock"* ]]
	[ "$(curl -s -o /dev/null -w '%{http_code}' --unix-socket run/1.sock \
		-d '{}' localhost/v1/peer/vote)" -eq 403 ]

	end KILL "$node"
	serve a --require-tls --local-users=read
	[ "$(as "$BOB" raft-dump --raw)" = $'root\ngroup' ]
	run -8 as "$BOB" raft-append no
	[[ $output == *"local-users = append"* ]]

	end TERM "$node"
	run -4 as 0 raft-status
	[[ $output == *"unix:$HERE/run/1.sock"* ]]
	serve a --require-tls --local-users=append
	as "$BOB" raft-append bob
	run -8 as "$BOB" raft-forget --yes --before=2
	[[ $output == *"this needs admin"* ]]
	# The file names the member's key, which this user cannot read.
	printf 'endpoints = %s\ntls = a.tls\n' "$url" >client.conf
	chmod 644 client.conf
	RAFT_CONFIG=$HERE/client.conf as "$BOB" raft-append file
	RAFT_CONFIG=$HERE/client.conf run -8 as "$BOB" raft-forget --yes --before=2
	[[ $output == *"this needs admin"* ]]
	[[ $output != *Settings* ]]
	run -2 as "$BOB" raft-append --tls=a.tls no
	# This file is meant for another cluster, unless it has the id of this one.
	printf 'endpoints = 127.0.0.1:%s\ntls = a.tls\n' "$(free_port)" >client.conf
	RAFT_CONFIG=$HERE/client.conf run -2 as "$BOB" raft-append no
	[[ $output == *"Permission denied"* ]]
	readlink run/1.member | sed 's/,.*//; s/^/cluster = /' >>client.conf
	RAFT_CONFIG=$HERE/client.conf as "$BOB" raft-append id
	[ "$(as 0 raft-dump --raw)" = $'root\ngroup\nbob\nfile\nid' ]
}

# Member 1, and a client.conf as from raft-setup. Only root can read the certificates.
serve_as_set_up() {
	serve a --require-tls --local-users=append
	raft-cert -q member a.tls 2 127.0.0.1
	chmod 700 a.tls
	export RAFT_CONFIG=$HERE/client.conf
	printf 'endpoints = unix:%s/,%s\ntls = a.tls\n' "$HERE/run" "${url#*//}" >client.conf
	chmod 644 client.conf
}

@test "local users: a running program finds the new socket once the old member is gone" {
	local reader status=0
	serve_as_set_up
	as "$BOB" raft-append first
	as "$BOB" timeout 60 raft-dump -f --raw >followed 3>&- 4>&- &
	reader=$!
	wait_for grep first followed
	end TERM "$node"
	serve b --require-tls --local-users=append --id=2 --tls=a.tls/member-2
	run -4 as "$BOB" raft-append -t 500ms 'member 1 is only down'
	rm run/1.member
	wait "$reader" || status=$?
	[ "$status" -eq 8 ]
	run -4 as "$BOB" raft-append -t 500ms --tls= -e "unix:$HERE/run/1.sock" 'only there'
}

@test "local users: a program for another cluster is told the id of this one" {
	serve_as_set_up
	run -8 as "$BOB" raft-append --cluster-id=old no
	[[ $output == *"this is cluster $(readlink run/1.member | cut -d, -f1), not old"* ]]
}

@test "local users: the page and --leader name nothing that refuses the user" {
	serve_as_set_up
	[ "$(as "$BOB" raft-status --leader)" = "https://${url#*//}" ]
	run -0 curl -sf -H 'Accept: text/html' --unix-socket run/1.sock localhost/
	[[ $output == *'man raft-client.conf'* ]]
	[[ $output != *RAFT_ENDPOINTS* ]]
}

@test "local users: a user who needs another member is told to get a certificate" {
	serve_as_set_up
	end TERM "$node"
	run -4 as "$BOB" raft-append -t 500ms no
	[[ $output == *'raft-setup client'* ]]
	run -4 as "$BOB" raft-status
	[[ $output == *'raft-setup client'* ]]
	run -2 as "$BOB" raft-append -e "$url" no
	[[ $output == *'Permission denied'*'raft-setup client'* ]]
}

@test "local users: unix:DIR/ puts the socket first, and the certificates serve without it" {
	serve a --require-tls
	export RAFT_CONFIG=$HERE/client.conf
	printf 'endpoints = %s\ntls = a.tls\n' "$url" >client.conf
	as 0 raft-append released
	printf 'endpoints = unix:%s/,%s\ntls = a.tls\n' "$HERE/run" "$url" >client.conf
	as 0 env LD_DEBUG=files LD_DEBUG_OUTPUT=linker raft-append socket
	run -1 grep -E 'file=lib(curl|gnutls)' linker.*
	as 0 raft-once job -- true
	as 0 raft-status --wait=healthy
	as 0 raft-cert token a.tls other
	SOCKETS=none as "$ALICE:$GROUP" raft-append -e "unix:$HERE/run/,$url" --tls= group
	mv run/1.sock away
	as 0 raft-append down
	mv away run/1.sock
	# The socket is another cluster's.
	printf 'endpoints = unix:%s/,127.0.0.1:%s\ntls = a.tls\n' "$HERE/run" "$(free_port)" \
		>client.conf
	run -4 as 0 raft-append -t 1s no
	[ "$(raft-dump -e "$url" --format='%d %u\n' | sed 's/@.*//' | xargs)" = \
		"released member 1 socket root group $ALICE down member 1" ]
}

@test "local users: a client at the socket learns of revocations, and takes only=" {
	serve a --require-tls
	raft-cert -q client a.tls alice
	raft-cert -q client a.tls bob
	as 0 raft-cert -q revoke -e "$url" a.tls bob
	rm -f a.tls/alice/revoked.pem
	as 0 raft-append -e "only=unix:$HERE/run/,$url" --tls=a.tls/alice first
	cmp a.tls/revoked.pem a.tls/alice/revoked.pem
	as 0 env LD_DEBUG=files LD_DEBUG_OUTPUT=linker \
		raft-append -e "unix:$HERE/run/,$url" --tls=a.tls/alice second
	run -1 grep 'file=libgnutls' linker.*
	[ "$(raft-dump -e "$url" --tls=a.tls --format='%u\n' | sed 's/@.*//' | xargs)" = 'root root' ]
	run -2 as 0 raft-append -e "unix:$HERE/run/" no
	[[ $output == *'comes first, and before other endpoints'* ]]
}

@test "local users: an id that is not mapped has no rights" {
	needs_namespaces
	WITHIN=--map-root-user serve a --require-tls --local-users=append
	as 0 raft-append root
	run -8 as "$BOB" raft-append no
	[[ $output == *"PrivateUsers=no"* ]]
	run -8 as "$ALICE:$GROUP" raft-dump
}

@test "local users: a user without rights is named, and offered sudo, and then the narrowest remedy" {
	serve a --require-tls
	printf 'alice:x:%s:1::/:/bin/sh\n' "$ALICE" >passwd
	nsenter -t "$node" -m mount --bind "$HERE/passwd" /etc/passwd
	run -8 as "$ALICE" raft-append -k web/jobs no
	[[ $output == *"the local user alice@"*"--scope=append --keys=PATTERN NAME"*"local-users = append"*"is an admin"* ]]
	run -8 as "$ALICE" raft-status
	[[ ${lines[0]} == *"the local user alice@"*"this needs read; try sudo" ]]
	[[ ${lines[1]} == *"--scope=read"* ]]
	run -8 as "$ALICE" raft-forget --yes --before=2
	[[ $output == *"the local user alice@"*"certificate"*"group raftkit"* ]]
}

@test "local users: a name service that hangs delays nobody for long" {
	serve a --require-tls --local-users=read
	printf 'alice:x:%s:1::/:/bin/sh\n' "$ALICE" >passwd
	nsenter -t "$node" -m mount --bind "$HERE/passwd" /etc/passwd
	run -8 as "$ALICE" raft-append no
	[[ $output == *"the local user alice@"* ]]
	# Opening a pipe waits for a writer.
	mkfifo silent
	nsenter -t "$node" -m mount --bind "$HERE/silent" /etc/passwd
	run -8 as "$BOB" raft-append no
	[[ $output == *"the local user $BOB@"* ]]
	end TERM "$node"
}

@test "local users: the default is /run/raftkit, for members that are meant" {
	cat >script <<-'end'
		mount -t tmpfs -o mode=755 run /run
		ip link set lo up
		mkdir -m 755 /run/raftkit
		unset RAFT_SOCKET_DIR
		raft-cert new tls
		raft-cluster run -s -n 1 -- sh -c '[ -z "$(ls /run/raftkit)" ]'
		serve() {
			rm -f ready
			mkfifo ready
			raft-node serve -D d --id=1 --new-cluster --tls=tls \
				--ready-fd=3 "$@" 3>ready &
			echo $! >>pids
			read -r _ <ready
		}
		# Without require-tls, programs use port 7400.
		serve
		[ "$(ls /run/raftkit)" = 1.sock ]
		raft-append old
		setpriv --reuid="$1" --regid="$1" --clear-groups raft-append no || [ $? -eq 8 ]
		[ "$(raft-dump --raw)" = old ]
		kill $!
		wait
		serve --require-tls
		raft-append new
		kill $!
		wait
	end
	PATH=$OPEN/bin:$PATH LD_LIBRARY_PATH=$OPEN \
		unshare --mount --net sh -ex script "$BOB" 3>&- 4>&-
}

@test "local users: clusters do not take each other's sockets" {
	local first
	serve a --require-tls
	first=$node
	as 0 raft-append a
	raft-cert member a.tls 2 127.0.0.1
	serve b --require-tls --id=2 --tls=a.tls/member-2
	grep "no socket for local users: cluster .* uses $HERE/run" b.trace
	end TERM "$node"
	end KILL "$first"
	serve c --require-tls
	grep "no socket for local users: cluster .* uses $HERE/run" c.trace
	end TERM "$node"
	[ -S run/1.sock ]
	serve a --require-tls
	[ "$(as 0 raft-dump --raw)" = a ]

	chmod o+w run
	run -2 as 0 raft-status
	[[ $output == *"not trusted: other users can change $HERE/run"* ]]
	chmod o-w run
	install -d -m 1777 shared
	cp -a run shared
	chown "$BOB" shared/run
	SOCKETS=$HERE/shared/run run -2 as 0 raft-status
	[[ $output == *"not trusted"* ]]

	end TERM "$node"
	serve a --require-tls --socket-dir=no
	prints_nothing ls run
}

@test "local users: a member without the directory runs" {
	chown "$BOB" run
	serve a
	prints_nothing ls run
	as 0 raft-append -e "$url" x
	# Programs are not drawn to it from the cluster that they use.
	install -d -m 755 own
	serve c --socket-dir=own
	[ "$(ls own)" = 1.sock ]
	serve b --socket-dir=absent
	grep 'no socket for local users: absent: No such file' b.trace
	[ ! -e absent ]
	run -2 raft-node serve --dev --local-users=admin
	[[ $output == *"'admin' is not none, read or append"* ]]
}

is_seen_down() {
	[[ $(as "$BOB" raft-status 2>&1) == *"connection refused"* ]]
}

is_healthy() {
	as 0 raft-status --wait=healthy -t 10s
}

@test "local users: programs work through a follower, and through a witness" {
	local exports id
	exports=$(raft-cluster up -s -w -n 3 \
		-o "$STEADY --require-tls --local-users=append --socket-dir=$HERE/run")
	eval "$exports"
	lead_by 1
	# More than a member holds for a reader that is slow.
	head -c 1500000 /dev/urandom | base64 -w 50000 >big
	raft-append --print=none <big
	for id in 2 3; do
		SOCKETS=$HERE/host$id
		install -d -m 755 "$SOCKETS"
		ln -P "run/$id".* "$SOCKETS"
		as "$BOB" raft-append "by $id"
		[[ $(as "$BOB" raft-dump -n 1 --format=%u) == "$BOB"@?* ]]
		as "$BOB" raft-lock job true
		as "$BOB" raft-dump --raw | { sleep 0.3 && sed -n 1,40p; } | cmp - big
		# shellcheck disable=SC2016 # For that shell.
		as "$BOB" sh -c 'echo $$ >&3; exec raft-dump --raw -f -i "$1:"' sh \
			"$(raft-append "mark $id")" >followed 3>>pids 4>&- &
		wait_for grep "mark $id" followed
		raft-append "news $id"
		wait_for grep "news $id" followed
		wait_for is_healthy
		run_census 0 as "$BOB" raft-member list
		run -8 as "$BOB" raft-member transfer
		mkdir "backup$id"
		as 0 raft-backup -q "backup$id"
		as "$BOB" raft-bench -e "unix:$SOCKETS/$id.sock" -c 2 -N 10
		as "$BOB" curl -sf --unix-socket "$SOCKETS/$id.sock" \
			localhost/v1/log | grep -c "by $id"
	done
	# A member uses its certificate for reads at other members, and no more.
	run -0 as "$BOB" curl -s --unix-socket run/2.sock \
		-H "Raft-Relay-To: http://127.0.0.1:$(free_port)" localhost/v1/status
	[[ $output == *"not a member"* ]]
	run -0 curl -s --unix-socket run/2.sock \
		-H "Raft-Relay-To: $(url_of 1 | sed s/https/http/)" localhost/v1/peer/log
	[[ $output == *"this needs member"* ]]
	repeat_after 6,7 as 0 raft-member transfer 2
	raft-cluster kill 1
	wait_for is_seen_down
}

@test "local users: CAP_DAC_READ_SEARCH finds files in a directory that only root may enter" {
	local reader=(setpriv --reuid="$ALICE" --{inh,ambient}-caps=+dac_read_search)
	"${reader[@]}" true || skip 'this system does not grant that capability'
	SAFE=1 cluster_start 1
	install -d -m 700 closed
	install -d -o "$ALICE" state
	cp "$RAFT_TLS/key.pem" closed
	echo 1 >closed/audit.log
	"${reader[@]}" raft-append --key=closed/key.pem 0
	"${reader[@]}" raft-ship --state=state closed/audit.log
	[ "$(raft-dump --raw | xargs)" = '0 1' ]
}

# ---- over loopback ----

status_for() { # UID CURL-ARG...
	as "$1" curl -qsg -o /dev/null -w '%{http_code}' "${@:2}"
}

# A member at IPv4 and, if there is any, IPv6. $hosts has the addresses that lead to it.
serve_both_families() { # NAME OPTION...
	local port
	port=$(free_port)
	hosts=("127.0.0.1:$port")
	if grep -qs ' lo$' /proc/net/if_inet6; then
		hosts+=("[::1]:$port" "[::ffff:127.0.0.1]:$port")
		set -- "$@" -l "127.0.0.1:$port,[::1]:$port"
	else
		set -- "$@" -l "127.0.0.1:$port"
	fi
	serve "$@"
	export RAFT_ENDPOINTS=${hosts[0]}
	raft-status --wait=leader
}

@test "loopback: another user gets only the health checks, by IPv4 and IPv6" {
	local plain host ask
	for plain in 1 ''; do
		PLAIN=$plain serve_both_families "a$plain"
		for host in "${hosts[@]}"; do
			ask=(--connect-to "::$host")
			[ "$(status_for 0 "${ask[@]}" localhost/v1/keys/k -T /etc/passwd)" -lt 300 ]
			[ "$(status_for 0 "${ask[@]}" localhost/ -H 'Accept: text/html')" -eq 200 ]
			[ "$(status_for "$BOB" "${ask[@]}" localhost/ -H 'Accept: text/html')" -eq 403 ]
			[ "$(status_for "$BOB" "${ask[@]}" localhost/v1/keys/k)" -eq 403 ]
			[ "$(status_for "$BOB" "${ask[@]}" localhost/v1/keys/k --oauth2-bearer x)" -eq 403 ]
			[ "$(status_for "$BOB" "${ask[@]}" localhost/v1/peer/log -H Raft-Scope:member)" -eq 403 ]
			[ "$(status_for "$BOB" "${ask[@]}" localhost/readyz)" -eq 200 ]
		done
		run -8 as "$BOB" raft-append -e "$RAFT_ENDPOINTS" no
		[[ $output == *"$BOB@"*"local-users = append"*"usermod -aG raftkit"* ]]
		[[ $output != *insecure* ]]
		[ -z "$plain" ] || [[ $output != *certificate* ]]
		run -1 grep 'every user' "a$plain.trace"
	done
	raft-cert token a.tls bob >secret
	raft-cert send -q a.tls
	wait_for as "$BOB" curl -qsf --oauth2-bearer "$(<secret)" "$RAFT_ENDPOINTS/v1/keys/k"
}

@test "loopback: the user is known at a member that listens on all addresses" {
	grep -qs ' lo$' /proc/net/if_inet6 || skip 'no IPv6'
	needs_namespaces
	WITHIN=--net serve a -l '[::]:7400,0.0.0.0:7401'
	nsenter -t "$node" -n ip link set lo up
	for host in 127.0.0.1:7400 '[::1]:7400' 127.0.0.2:7401; do
		nsenter -t "$node" -n raft-append -e "$host" root
		run -8 nsenter -t "$node" -n setpriv --reuid="$BOB" \
			env LD_LIBRARY_PATH="$OPEN" "$OPEN/bin/raft-append" -e "$host" no
		[[ $output == *"the local user $BOB@"* ]]
	done
}

@test "loopback: a client may come from another address of the host, or be bound to lo" {
	local from
	needs_namespaces
	printf '%s\n' 'ip link set lo up && ip address add 192.0.2.1 dev lo && exec "$@"' >up
	PLAIN=1 WITHIN='--net sh up' serve a
	for from in 192.0.2.1 lo; do
		nsenter -t "$node" -n curl -qsf --interface "$from" "$url/v1/status"
		run -0 nsenter -t "$node" -n setpriv --reuid="$BOB" \
			curl -qs --interface "$from" "$url/v1/status"
		[[ $output == *"the local user $BOB@"* ]]
	done
}

@test "loopback: local-users and the groups of the user database give rights" {
	local plain
	printf '%s:x:%s:%s::/:/bin/sh\n' alice "$ALICE" 1 bob "$BOB" 1 carol 61003 "$GROUP" >passwd
	echo "raftkit:x:$GROUP:alice" >group
	for plain in 1 ''; do
		PLAIN=$plain serve "a$plain" --local-users=read
		url=${url#*//}
		nsenter -t "$node" -m mount --bind "$HERE/passwd" /etc/passwd
		nsenter -t "$node" -m mount --bind "$HERE/group" /etc/group
		as "$ALICE" raft-append -e "$url" alice
		as 61003 raft-append -e "$url" carol
		run -8 as "$BOB" raft-append -e "$url" no
		[[ $output == *"the local user bob@"*"has the scope read"* ]]
		[ "$(as "$BOB" raft-dump -e "$url" --format='%d%u\n' | xargs)" = 'alice carol' ]
		as "$ALICE" raft-forget -e "$url" --yes --before=2
		[ "$(status_for "$BOB" -d x "$url/v1/peer/vote")" -eq 403 ]
		# With certificates, only a certificate makes a member.
		[ "$(status_for "$ALICE" -d x "$url/v1/peer/vote")" -eq $((plain ? 400 : 403)) ]
		end TERM "$node"
	done
}

# While the member is stopped, send appends that it will accept late.
append_and_leave() { # HOST:PORT
	python3 - "$1" "$node" "$BOB" <<-'end'
		import os, signal, socket, struct, sys, time
		host, port = sys.argv[1].rsplit(":", 1)
		member, other = int(sys.argv[2]), int(sys.argv[3])
		family = socket.AF_INET6 if "[" in host else socket.AF_INET
		to = host.strip("[]"), int(port)

		def send(uid: int, word: bytes) -> socket.socket:
		    os.seteuid(uid)
		    s = socket.socket(family)
		    os.seteuid(0)
		    s.bind(("", 0))  # connect() alone may share a port with another connection.
		    s.connect(to)
		    s.sendall(b"POST /v1/log HTTP/1.0\r\nContent-Length: %d\r\n\r\n%s" % (len(word), word))
		    return s

		def reset_and_take_port(word: bytes) -> socket.socket:
		    s = send(other, word)
		    address = s.getsockname()
		    s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
		    s.close()
		    s = socket.socket(family)
		    s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
		    s.bind(address)
		    return s

		os.kill(member, signal.SIGSTOP)
		while "T (stopped)" not in open(f"/proc/{member}/status").read():
		    time.sleep(0.01)
		try:
		    send(other, b"closed").close()
		    listener = reset_and_take_port(b"listener")
		    listener.listen()
		    newer = reset_and_take_port(b"newer")
		    newer.connect(to)
		    halves = [send(other, b"half"), send(0, b"root")]
		    for s in halves:
		        s.shutdown(socket.SHUT_WR)
		finally:
		    os.kill(member, signal.SIGCONT)
		print(*(s.makefile().readline().split()[1] for s in halves))
	end
}

@test "loopback: a user who leaves at once is not taken for root, and a half-closed client is known" {
	local plain host
	for plain in 1 ''; do
		PLAIN=$plain serve_both_families "a$plain"
		for host in "${hosts[@]}"; do
			[ "$(append_and_leave "$host")" = '403 200' ]
		done
		[ "$(raft-dump --raw | sort | uniq -c | xargs)" = "${#hosts[@]} root" ]
	done
}

@test "loopback: --insecure admits everybody" {
	PLAIN=1 serve a --insecure
	as "$BOB" raft-append -e "$url" first
	as "$BOB" raft-forget -e "$url" --yes --before=2
}

@test "loopback: a user's own cluster needs no option, also in a user namespace" {
	local session='raft-cluster run -n 3 -- raft-append x'
	local nobody='unshare --map-user=65534 --map-group=65534'
	install -d -o "$BOB" own
	cd own
	# shellcheck disable=SC2086 # Several words.
	as "$BOB" env TMPDIR="$PWD" $session
	as "$BOB" unshare --map-root-user true || skip 'users cannot make namespaces'
	as "$BOB" env TMPDIR="$PWD" sh -ec "unshare --map-root-user $session
		$nobody --net --keep-caps sh -ec 'ip link set lo up; $session'"
	# On the network of the host, that id may be anybody's.
	run -2 as "$BOB" env TMPDIR="$PWD" sh -c "$nobody raft-node serve --dev -l 0"
	[[ $output == *'all unmapped users'*'--require-tls'* ]]
}

@test "loopback: an id that is not mapped has no rights" {
	needs_namespaces
	PLAIN=1 WITHIN=--map-root-user serve a --local-users=append
	as 0 raft-append -e "$url" root
	run -8 as "$BOB" raft-append -e "$url" no
	[[ $output == *"PrivateUsers=no"* ]]
}

@test "loopback: a member that cannot ask the kernel starts only if it need not" {
	cat >deaf.c <<-'end'
		#include <errno.h>
		#include <sys/socket.h>
		#include <sys/syscall.h>
		#include <unistd.h>
		int socket(int family, int type, int protocol) {
			if (family != AF_NETLINK)
				return (int)syscall(SYS_socket, family, type, protocol);
			errno = EAFNOSUPPORT;
			return -1;
		}
	end
	cc -shared -fPIC -o deaf.so deaf.c
	local deaf="env ASAN_OPTIONS=verify_asan_link_order=0 LD_PRELOAD=$PWD/deaf.so"
	# shellcheck disable=SC2086 # Several words.
	run -2 $deaf raft-node serve -D d --id=1 --new-cluster -l 0
	[[ $output == *NETLINK_SOCK_DIAG*AF_NETLINK*--require-tls* ]]
	PLAIN=1 WITHIN=$deaf serve d --insecure
	raft-append -e "$url" x
	WITHIN=$deaf serve e --require-tls
	raft-append -e "$url" --tls=e.tls x
}
