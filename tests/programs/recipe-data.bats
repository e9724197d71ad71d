#!/usr/bin/env bats
#
# The scripts of raftkit-recipes(7) with awkward entries, and with the cluster down.
# Those for sh run under dash and bash. ../system/recipes has the failures of hosts.
# shellcheck disable=SC2016 # The scripts expand these.

load recipes

setup() {
	provide_library
	mkdir -p mnt srv etc
	awkward_entries set
	ln -s "$(command -v dash)" bin/sh
	stub systemctl :
	cluster_start 1
}

teardown() {
	cluster_stop
	prints_nothing find . -name ran
}

with_each_shell() { # COMMAND [ARG...]
	for shell in dash bash; do
		ln -sf "$(command -v "$shell")" bin/sh
		"$@"
	done
}

append_set() { # KEY
	local file
	for file in set/*; do raft-append --one -k "$1" --print=none <"$file"; done
}

# Append `x' under PREFIX and each entry that can be part of a key.
append_keys() { # PREFIX [SUFFIX]
	local name
	for name in dash blank quotes backslash comma substitution; do
		raft-append -k "$1$(<"set/$name")${2-}" --print=none x
	done
}

# Run the jobs of a worker's command, with one attempt each and a group for each shell.
drain() { # COMMAND
	sh -c "$(sed -E "s/--tries=[0-9]+//; s/raft-each -g [a-z]+/raft-each -q -g ${shell:-g} --drain/" <<<"$1")"
}

failures() {
	raft-each -g "${shell:-g}" --failed -J | wc -l
}

cluster_down() {
	raft-cluster kill all
	export RAFT_TIMEOUT=0.1s
}

sees_flag() {
	local file
	for file in set/*; do
		cp "$file" flags
		fails flag on
		[[ $file != set/nul && $file != set/latin1 ]] || continue
		jq -Rs '{(.): true}' "$file" >flags
		fails flag on
		IFS= read -rd '' name <"$file" || :
		flag "$name"
	done
	rm flags
	run -2 flag on
}

@test "recipes: flag takes any name as text, and any other value as off" {
	script flag feature-flags/flag.sh
	stub curl 'cat flags'
	with_each_shell sees_flag
}

lists_backends() {
	raft-each --table --drain -k 'web/*' -- set-backends 2>refused
	[ "$(grep server etc/haproxy/haproxy.cfg)" = '  server 192.0.2.1:80 192.0.2.1:80 check' ]
	[ "$(grep -c '^not an address' refused)" = 19 ]
}

@test "recipes: set-backends takes only addresses, and keeps its file in an outage" {
	script set-backends service-registry/set-backends.sh
	stub haproxy :
	stub curl :
	install -D /dev/null etc/haproxy/base.cfg
	for file in set/*; do raft-append --one -k "web/${file#*/}" <"$file"; done
	append_keys web/k
	raft-append -k web/good 192.0.2.1:80
	with_each_shell lists_backends
	cluster_down
	run timeout 1 bash -c "$(unit_command service-registry/backends.service)"
	[ "$status" -ne 0 ]
	grep server etc/haproxy/haproxy.cfg
}

@test "recipes: appconf publishes the bytes that it has checked, with any reason" {
	script appconf config-history/appconf.sh
	printf '{"id": 12345678901234567890}\n\n' >good
	for file in set/*; do
		fails appconf put "$file" refused
		[ "$file" != set/nul ] || continue
		appconf put good "$(<"$file")"
	done
	for reason in -n -e; do
		appconf show "$(appconf put <(cat good) "$reason")" | cmp - good
	done
	appconf back "$(appconf log | awk 'NR == 1 { print $1 }')"
	raft-each --latest -k app.json --drain -- appconf install
	cmp good etc/app.json

	# Versions that somebody has appended directly take one row each, and are not installed.
	append_set app.json
	appconf log >rows
	[ "$(grep -ac '^[0-9]* 2[-0-9]*T' rows) $(wc -l <rows)" = '28 28' ]
	fails grep -a '[[:cntrl:]]' rows
	grep -F "] $(<set/substitution)" rows
	for file in set/*; do
		[ "$file" = set/two-lines ] || fails appconf install <"$file"
	done
	cluster_down
	fails appconf put good down
	fails appconf log
	fails appconf back 2
	cmp good etc/app.json
}

@test "recipes: convert-file converts the file that the job names, or fails" {
	script convert-file 'gzip -dc'
	mkdir mnt/in mnt/out
	for file in set/*; do
		[[ $file != set/nul && $file != set/parent ]] || continue
		IFS= read -rd '' name <"$file" || :
		gzip <"$file" >"mnt/in/$name.txt.gz"
	done
	bash -ec "$(code 'enable --now convert')"
	# No job names these files, though a part of a job does.
	for name in n nl x one blank dos ../x; do gzip </dev/null >"mnt/in/$name"; done
	append_set convert
	expect_status 1 drain "$(unit_command '-g convert')"
	[ "$(failures)" = 13 ]
	[ "$(find mnt/out -type f -printf x)" = xxxxxxxxxxx ]
	for file in mnt/in/*.gz mnt/in/.txt.gz; do
		name=${file##*/}
		cmp <(gzip -dc "$file") <(xz -dc "mnt/out/${name%.gz}.xz")
	done
}

passes_jobs() { # TEXT
	rm -f got
	drain "$(code "$1")"
	sort got | cmp - wanted
}

@test "recipes: render and call-api get each job's bytes once" {
	stub render 'echo "$(base64)" >>got'
	cp bin/render bin/call-api
	stub sleep :
	for file in set/*; do printf '%s\n' "$(base64 "$file")"; done | sort >wanted
	append_set "pages/$(<set/substitution) $(<set/quotes)"
	with_each_shell passes_jobs '-g render'
	for shell in dash bash; do raft-each -g "$shell" --remove; done
	append_set calls
	with_each_shell passes_jobs '-g api'
}

@test "recipes: the shop passes each order on unchanged, or refuses it" {
	code web-shop/web.py >web.py
	code web-shop/worker.py | sed 's/grace=30/drain=True/' >worker.py
	cat >shop.py <<-'END'
		import glob, http.server, io, os, sys, threading, web

		def order(data):
		    said = []
		    web.app({"CONTENT_LENGTH": len(data), "wsgi.input": io.BytesIO(data)},
		            lambda status, _: said.append(status[:3]))
		    return said[0]

		class Supplier(http.server.BaseHTTPRequestHandler):
		    def do_POST(self):
		        got.append(self.rfile.read(int(self.headers["Content-Length"])))
		        self.send_response(204)
		        self.end_headers()

		if sys.argv[1:]:
		    exit(order(b"x") != "503")
		got, orders = [], [open(name, "rb").read() for name in glob.glob("set/*")]
		for data in orders:
		    assert order(data) == ("202" if data else "400")
		server = http.server.HTTPServer(("127.0.0.1", 0), Supplier)
		threading.Thread(target=server.serve_forever, daemon=True).start()
		os.environ.update(SUPPLIER=f"http://127.0.0.1:{server.server_port}/", no_proxy="*")
		import worker
		assert sorted(got) == sorted(filter(None, orders)), got
	END
	python3 shop.py
	cluster_down
	python3 shop.py down
}

@test "recipes: collect stores any line and key, and silent hosts are named" {
	script collect log-consumer/collect.sh
	script silent-hosts log-consumer/silent-hosts.sh
	probes=$EXAMPLES/../ansible/scripts/verify-probes.sh
	append_set logs/web/a
	append_keys logs/ /raftkit-probe
	drain "$(unit_command log-consumer/collect.service)"
	sqlite3 srv/logs.db 'SELECT id, key, lower(hex(line)) FROM lines' |
		cmp - <(raft-dump -k 'logs/*' --format='%i|%k|%x\n')
	run -1 silent-hosts '-1 hour'
	[ "${#lines[@]}" = 7 ]
	run -1 bash "$probes" '-1 hour'
	[ "${#lines[@]}" = 6 ]
	cluster_down
	fails silent-hosts
	fails bash "$probes"
}

@test "recipes: ship-journal takes its cursor as text, and waits in an outage" {
	script ship-journal 'journalctl -f'
	stub journalctl 'for last; do :; done; printf %s "$last" >cursor; cat journal'
	for file in set/{quotes,substitution,star,blank}; do
		jq -cRs '{__CURSOR: .}' "$file" >journal
		ship-journal
		: >journal
		ship-journal
		[ "$(<cursor)" = "--after-cursor=$(<"$file")" ]
	done
	cluster_down
	rm cursor
	run -124 timeout 0.5 ship-journal
	[ ! -e cursor ]
}

lists_records() {
	sh -c "$(code --since=today | grep -e --since=today)" >listing
	[ "$(wc -l <listing)" = 13 ]
	cmp <(raft-dump -k 'audit/*' -J) listing
}

@test "recipes: the audit trail has each record once, and refuses a restored cluster" {
	script save-audit audit-trail/save-audit.sh
	raft-snapshot -q save night.snap
	append_set audit/deploy
	with_each_shell lists_records
	save-audit
	save-audit
	cat mnt/audit/*.jsonl | cmp - <(command jq -c . listing)
	cp -a mnt/audit good

	patience=$RAFT_TIMEOUT
	cluster_down
	fails save-audit
	diff -r good mnt/audit

	export RAFT_ENDPOINTS RAFT_TIMEOUT=$patience RAFT_CLUSTER=
	RAFT_ENDPOINTS=127.0.0.1:$(free_port)
	raft-snapshot restore night.snap -D new --id=1 --members="1=$RAFT_ENDPOINTS"
	raft-node serve -D new --id=1 -l "$RAFT_ENDPOINTS" 2>node.log 3>&- &
	echo $! >"$RAFT_CLUSTER_DIR/1.pid"
	raft-status --wait=leader
	raft-append -k audit/deploy restored
	run -8 save-audit
	diff -r good mnt/audit
	mv mnt/audit mnt/before
	save-audit
	grep restored mnt/audit/*.jsonl
}

keeps_files() {
	local text
	for text in 'tls far' 'tls workers2'; do
		fails sh -c "$(code "$text" | sed -n '/^raft-cert/,$p')"
		[ "$(<token)" = good ]
	done
	fails sh -c "$(unit_command sqlite-writer/app.service | sed 's,/usr/local/sbin/,,')"
	[ -e var/lib/app/db/app.db ]
	fails infra apply
	[ ! -e applied ]
}

@test "recipes: in an outage, tokens, databases and infrastructure stay as they are" {
	script run-app sqlite-writer/run-app.sh
	script infra TF_HTTP_ADDRESS
	stub tofu 'touch applied'
	install -D /dev/null var/lib/app/db/app.db
	echo good >token
	cluster_down
	with_each_shell keeps_files
}

mails() { # SOURCE
	local file
	for file in set/*; do
		[ "$file" != set/nul ] || continue
		cp "$file" said
		[ "$(sh -c "$(code "$1" | sed -n 's/^0 [58] \* \* \* root //p')")" = "$(<said)" ]
	done
}

@test "recipes: cron's mail has a plan or a job's message as it was printed" {
	stub infra 'cat said; exit 2'
	cp bin/infra bin/raft-once
	for text in 'infra plan' audit-trail/audit.cron; do
		with_each_shell mails "$text"
	done
}
