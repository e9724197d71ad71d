# suite.mk - measurements; no part of make check, which times nothing
#
#   make bench                        every row, five rounds, and a table
#   make bench ROWS='1 64' ROUNDS=3   some of them; rows.txt names them all
#   make bench LENGTH=10s             how long a load takes
#   make bench OLD=DIR                also with DIR/raft-node, in turns
#   make bench-peers                  with what etcd and other peers do, in turns; with micromamba
#   make bench-tasks                  Python tasks beside those of RQ; with micromamba
#   make bench-frugal                 what rare entries cost a disk; as root
#
# By hand: move.sh, a long history moved to a new member under load.
$B/tests/bench-delay: $B/tests/bench/delay.o
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $^

$B/tests/bench-idle: $B/tests/bench/idle.o $(CMD_A) $(SO)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $< $(CMD_A) $(PROGRAM_LDFLAGS)

$B/tests/bench-threads: $B/tests/bench/threads.o $(SO)
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $< $(PROGRAM_LDFLAGS)

# Their libraries are Debian's; etcd's client is no module there, and before
# version 3.5 it is in another directory.
GOCODE = /usr/share/gocode
$B/tests/bench-etcd: tests/bench/etcd.go tests/bench/etcd_http.go
	$(call begin,GO)
	$Qmkdir -p $B/etcd && cp $^ $B/etcd
	$Q[ -e $(GOCODE)/src/go.etcd.io/etcd/client/v3 ] || \
		sed -i 's,client/v3,clientv3,' $B/etcd/etcd.go
	$QGO111MODULE=off GOPATH=$(GOCODE) GOCACHE=$(abspath $B)/go \
		go build -o $@ $B/etcd/*.go

$B/tests/bench-libraft: $B/tests/bench/libraft.o
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $^ -lraft -luv

$B/tests/bench-nats: $B/tests/bench/nats.o
	$(call begin,LINK)
	$Q$(CC) $(OUR_LDFLAGS) $(LDFLAGS) -o $@ $^ -lnats

export ROWS ROUNDS LENGTH OLD
bench: links $B/tests/bench-delay $B/tests/bench-idle $B/tests/bench-threads \
	$B/tests/metered.so
	@sh tests/bench/bench.sh

# What is compared with a peer stands next to it, so that both have the same
# minute.
PEER_ROWS = 1 etcd-1 etcd-64 64 etcdhttp-64 keys64 libraft-64 \
	etcd-256 256 etcdhttp-256 etcd-bulk bulk libraft-bulk append \
	mtls1 etcd-mtls1 etcd-mtls64 mtls64 mtls256 etcd-mtls256 \
	etcd-mtlsbulk mtlsbulk far1 etcd-far1 etcd-far64 far64 local etcd-local cpu \
	trips-append trips-lock trips-once trips-notdue trips-work \
	loop etcd-loop valkey-loop loopcurl loopname looptls \
	1MiB etcd-1MiB 8x1MiB etcd-8x1MiB kill etcd-kill hang start etcd-start \
	catchup etcd-catchup snapshot beside besidelog \
	etcdhttp-read64 read64 stale64 etcdhttp-stale64 \
	etcdhttp-fread64 fread64 fstale64 etcdhttp-fstale64 \
	follow8 follow8at1000 any64 64of5 64of7 64of16 tls64 $(PIPE_ROWS) $(WORK_ROWS) \
	idle10000 idle5000tls grow10M $(if $(filter 0,$(shell id -u)),$(LINK_ROWS))
# The rows of README.md.
PAGE_ROWS = $(foreach row,mtls1 mtls64 mtls256 mtlsbulk far1 far64 local kill,\
		$(row) etcd-$(row)) \
	$(filter-out drain4-threads paced200 idle-queues,$(WORK_ROWS)) \
	pipe-key nats-pipe-key natssync-pipe-key pipe-dump nats-pipe-dump \
	pipe-each pipe-ship pipe-delay
PIPE_ROWS = pipe-nokey pipe-key nats-pipe-key natssync-pipe-key pipe-keys \
	nats-pipe-dump pipe-dump pipe-each pipe-json pipe-ship pipe-delay
WORK_ROWS = $(foreach row,drain4 10ms retry10 retry-all paced16,pg-$(row) $(row) valkey-$(row)) \
	drain4-threads paced200 idle-queues lock8-sh etcd-lock8-sh
MIXED_ROWS = ship-each far-ship-each far-ship-50 mtlscrowd mtlscrowd-key
LINK_ROWS = $(foreach row,random2M lines2M random10M lines10M quiet3 quiet7,$(row) etcd-$(row)) \
	$(foreach row,log1M log10M log100M snapshot1M snapshot10M snapshot100M,\
		$(row) $(row)-30ms $(row)-300ms)

# The newest peers that conda-forge or Debian has. conda-forge lacks NATS, and its
# etcd is older.
PEERS = $(abspath build/conda/peers)
$(PEERS)/bin/rq:
	@micromamba create -q -y -p $(PEERS) -c conda-forge postgresql psycopg2 rq valkey-server

$(PEERS)/bin/etcd: | $(PEERS)/bin/rq
	@sh tests/bench/unstable.sh $(PEERS)/debian etcd-server etcd-client nats-server
	@ln -sf ../debian/usr/sbin/nats-server ../debian/usr/bin/etcdctl ../debian/usr/bin/etcd $(@D)

bench-peers: ROWS = $(PEER_ROWS)
bench-peers: $(PEERS)/bin/etcd
	@sh tests/tools/deps.sh build test full peers
	@$(MAKE) --no-print-directory links $B/tests/bench-etcd $B/tests/bench-nats \
		$B/tests/bench-libraft $B/tests/bench-delay $B/tests/bench-idle
	@PATH=$(PEERS)/bin:$$PATH sh tests/bench/bench.sh

bench-tasks: all $(PEERS)/bin/rq
	@PATH=$(abspath $B/bin):$(PEERS)/bin:$$PATH LD_LIBRARY_PATH=$(abspath $B/lib) \
		PYTHONPATH=lib/python python3 -B tests/bench/tasks.py $(or $(ROUNDS),3)

bench-frugal:
	@sh tests/tools/deps.sh build test full
	@$(MAKE) --no-print-directory all
	@sh tests/bench/frugal.sh

.PHONY: bench bench-peers bench-tasks bench-frugal
