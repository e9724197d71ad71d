#!/usr/bin/env bats
# The web application of raftkit-recipes(7), with gunicorn and aiohttp.

load hosts
export RECIPE='A web application'

# The supplier runs on host3. All ten tries of an order take 5 s instead of 85 minutes,
# and no time limit of the worker ends while the supplier holds an order.
shop_install() { # WORKER
	local host
	hosts_start
	follow 'raft-setup invite'
	for host in host{1,2,3}; do
		put_file /etc/default/shop "$host"
		put_file /srv/shop/web.py "$host"
		put_file /etc/systemd/system/shop-web.service "$host"
		put_file /etc/systemd/system/shop-worker.service "$host"
		put_file /srv/shop/worker.py "$host"
		sed -E 's/backoff=10,/backoff=0.01,/; s/(timeout|total|grace)=[0-9]+/&00/' \
			"$SOURCES/cmd/files/$FOLDERS/web-shop/$1" >"$HOSTS/$host/srv/shop/worker.py"
		cat >>"$HOSTS/$host/etc/default/shop" <<-end
			SUPPLIER=http://$(address_of host3):9000/
			PYTHONPATH=$SOURCES/lib/python
			PYTHONDONTWRITEBYTECODE=1
			LD_LIBRARY_PATH=$RAFTKIT_BIN/../lib
		end
	done
	on host3 "/usr/bin/python3 $RECIPES_DIR/supplier.py >/var/log/supplier.log 2>&1 &"
	wait_for test -e "$MNT/listening"
}

# Print the HTTP status.
post() { # HOST DATA
	on "$1" "curl -sS -w '%{http_code}' -d '$2' http://127.0.0.1:8000/"
}

is_serving() { # HOST
	[ "$(post "$1" '')" = 400 ]
}

order() { # HOST ID
	[ "$(post "$1" "{\"id\": $2}")" = 202 ]
}

has_received() { # ID...
	[ "$(sort -nu "$MNT/received" | xargs)" = "$*" ]
}

was_tried() { # ID TIMES
	[ "$(grep -cx "$1" "$MNT/tried")" -eq "$2" ]
}

has_failed() { # PATTERN
	follow --failed | grep "$1"
}

# One order is set aside after its tries, and succeeds when it is retried.
refuse_and_retry() { # HOST ID PATTERN [STATUS]
	echo "${4-500}" >"$MNT/refuse.$2"
	order "$1" "$2"
	wait_for has_failed "$3"
	was_tried "$2" 10
	rm "$MNT/refuse.$2"
	follow 'senders --retry'
	wait_for grep -qx "$2" "$MNT/received"
	run -1 has_failed "$3"
}

# An order gets one try after status 422, but more after 408 and 429.
only_refusal_is_final() { # HOST
	local code
	for code in 422 408 429; do
		echo "$code" >"$MNT/refuse.$code"
		order "$1" "$code"
	done
	wait_for has_failed 'NoRetry: .*422'
	wait_for was_tried 408 10
	wait_for was_tried 429 10
	was_tried 422 1
}

@test "web: gunicorn enqueues, a dead host's order is sent, and a failed one can be retried" {
	shop_install worker.py
	# The processes of gunicorn inherit a client that has a connection and a session.
	echo 'raftkit.append("started", key="shop/starts")' >>"$HOSTS/host1/srv/shop/web.py"
	on host1 'systemctl start shop-web shop-worker'
	wait_for is_serving host1
	touch "$MNT/hold.2"
	order host1 2
	wait_for was_tried 2 1
	follow 'systemctl enable'
	on host1 "seq 3 20 | xargs -P 8 -I @ curl -fsS -d '{\"id\": @}' http://127.0.0.1:8000/"
	wait_for has_received 1 {3..20}
	[ "$(on host2 "raft-dump -k shop/orders --format='%u\n'" | uniq -c | xargs)" = \
		"20 shop-$(name_of host1)" ]
	run -8 on host2 'set -a; . /etc/default/shop; raft-append -k other no'

	host_kill host1
	wait_for was_tried 2 2
	rm "$MNT/hold.2"
	wait_for has_received {1..20}
	wait_for is_serving host2
	refuse_and_retry host2 21 HTTPError
	refuse_and_retry host2 23 OSError 302
	only_refusal_is_final host2

	# The harness has raised the timeout.
	on host2 'echo RAFT_TIMEOUT=2s >>/etc/default/shop; systemctl restart shop-web'
	wait_for is_serving host2
	host_kill host3
	[[ $(post host2 '{"id": 22}') == 50[34] ]]
}

@test "web: the async worker shares its connections, retries, and finishes a job at SIGTERM" {
	local id
	shop_install worker_async.py
	on host1 'systemctl start shop-web shop-worker'
	wait_for is_serving host1
	for id in {1..12}; do order host1 "$id"; done
	wait_for has_received {1..12}
	[ "$(wc -l <"$MNT/tried")" -eq 12 ]
	[ "$(wc -l <"$MNT/links")" -lt 12 ]
	refuse_and_retry host1 13 ClientResponseError

	touch "$MNT/hold.14"
	order host1 14
	wait_for was_tried 14 1
	# shellcheck disable=SC2016 # For that shell.
	on host1 'kill "$(cat /run/units/shop-worker.service)"'
	# The three idle threads give up their leases, and the busy one keeps its own.
	wait_for on host2 "[ \$(raft-dump -J --latest -k '@each/@workers/*' | wc -l) -eq 1 ]"
	rm "$MNT/hold.14"
	wait_for on host1 '! systemctl is-active shop-worker'
	prints_nothing on host2 'raft-each -g shop/senders -k shop/orders --drain --no-newline -- cat'
	has_received {1..14}

	on host1 'systemctl start shop-worker'
	refuse_and_retry host1 15 OSError 302
	refuse_and_retry host1 16 OSError 308
	only_refusal_is_final host1
}
