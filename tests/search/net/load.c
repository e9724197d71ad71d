/* load.c - clients of a cluster that write down what they see.
 *
 *   net-load --seed=N --appenders=N --readers=N [--keepers=N] --size=BYTES
 *            [--machine=0|1|2] [--delays=0|1] [--slowness=N] HOST:PORT...
 *
 * Each client does one thing after the other, with random members, until this
 * process gets SIGTERM; the history goes to standard output. Appends are with
 * and without a session, alone and in batches; a session's append of which
 * nothing is known is sent again, as its user would. Keepers write, renew and
 * read keys, and delay entries (load_keys.c); with TLS the last one has only
 * some keys. With a machine, most entries are commands for it (load_calls.c).
 * On a busy machine, which is N times as slow, they are patient. One more
 * client follows the log from its start: all that it sees is one read of old.
 */

#include <getopt.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "load_parts.h"
#include "raftkit_keys.h"
#include "raftkit_machine.h"
#include "replica.h"
#include "safe.h"

#define CLIENTS_MOST 32
#define BATCH_MOST   12

/* A client gives up soon, so that many outcomes are unknown... */
#define TIMEOUT_MS 1200
/* ... but those in a session are asked about for so long. */
#define INSIST_MS 20000
/* A client that gave up during its handshakes would only begin new ones. */
#define HANDSHAKES_MS 2400

#define PAUSE_MOST_US 12000

/* Reads begin so far behind what is known to be there, or at the start. */
#define READ_BACK_MOST  64
#define READ_ALL_ONE_IN 16
/* ... where entries are no larger than this. */
#define READ_ALL_BYTES 10000

/* A client keeps its connections for so many operations. A handshake takes much
 * more processor time than one of these. */
#define FRESH_ONE_IN     4
#define FRESH_TLS_ONE_IN 32

/* ---- writing down ---- */

void
load_learn(struct load *l, rk_index index)
{
	uint64_t known = atomic_load(&l->known);

	while (index > known &&
	       !atomic_compare_exchange_weak(&l->known, &known, index))
		continue;
}

void
load_note(struct load *l, const struct op *op)
{
	pthread_mutex_lock(&l->lock);
	op_write(stdout, op);
	pthread_mutex_unlock(&l->lock);
}

static enum op_outcome
outcome_of(enum rk_code rc)
{
	if (rc == RK_OK)
		return OP_OK;
	return rc == RK_UNKNOWN ? OP_UNKNOWN : OP_FAILED;
}

/* ---- whom to ask ---- */

/* One member only, or all in an order that is as good as any; what it learns of
 * others later is up to the library. */
static void
connect_to(struct client *c, bool one)
{
	struct load *l = c->load;
	const char *endpoints = l->all;
	struct rk_client_options options = {.timeout_ms =
						    TIMEOUT_MS * l->slowness};
	struct rk_error err;

	if (safe_is_on())
		options.timeout_ms += HANDSHAKES_MS;
	if (one)
		endpoints = l->endpoints[prng_range(&c->prng, 0,
						    l->endpoint_count)];
	options.endpoints = endpoints;
	rk_client_close(c->to);
	if ((c->is_limited ? safe_limited_client
			   : safe_client)(&options, &c->to, &err) != RK_OK) {
		fprintf(stderr, "net-load: %s\n", err.text);
		abort();
	}
}

bool
load_one_in(struct client *c, uint64_t n)
{
	return prng_range(&c->prng, 0, n) == 0;
}

/* ---- appends ---- */

struct batch {
	struct op ops[BATCH_MOST];
	struct rk_data data[BATCH_MOST];
	size_t count;
};

struct op
load_next(struct client *c, struct rk_data *data)
{
	struct op op = {.kind = OP_APPEND,
			.payload = {.client = c->id, .number = ++c->number}};
	char *text = mem_alloc(1, PAYLOAD_BYTES_MOST);

	op.payload.size_bytes =
		prng_range(&c->prng, 1, c->load->size_bytes + 1);
	data->len = payload_write(&op.payload, text);
	data->data = text;
	return op;
}

static void
batch_fill(struct client *c, struct batch *b)
{
	size_t i;

	b->count = prng_range(&c->prng, 1, c->batch_most + 1);
	for (i = 0; i < b->count; i++)
		b->ops[i] = load_next(c, &b->data[i]);
	for (i = 0; i < b->count && c->load->machine; i++) {
		if (load_one_in(c, 6))
			continue;
		mem_free((void *)(uintptr_t)b->data[i].data);
		load_call(c, &b->ops[i], &b->data[i]);
	}
}

/* What the machine has said to the i-th entry. */
static void
batch_answered(struct client *c, struct op *op, size_t i)
{
	struct rk_data reply;

	/* Without data it is not known any more. */
	if (op->call.verb == CALL_NONE || !rk_client_reply(c->to, i, &reply) ||
	    reply.data == nullptr)
		return;
	op->answer = answer_read(reply.data, reply.len);
	load_answered(c, op);
}

static void
batch_free(struct batch *b)
{
	size_t i;

	for (i = 0; i < b->count; i++)
		mem_free((void *)(uintptr_t)b->data[i].data);
}

/* What is known of each entry after a call that returned `rc`. Entries behind
 * the first that failed share its fate. */
static void
batch_settle(struct client *c, struct batch *b, const struct rk_appended *done,
	     enum rk_code rc)
{
	const struct rk_run *run = done->runs;
	uint64_t used = 0;
	size_t i;

	for (i = 0; i < b->count; i++) {
		b->ops[i].outcome = outcome_of(rc);
		if (i >= done->count)
			continue;
		if (used == run->count) {
			run++;
			used = 0;
		}
		b->ops[i].outcome = OP_OK;
		b->ops[i].index = run->first + used++;
		load_learn(c->load, b->ops[i].index);
		batch_answered(c, &b->ops[i], i);
	}
}

/* Send it, and what of it is in doubt again and again, until the outcome is
 * known or the patience is over. */
static enum rk_code
batch_send(struct client *c, struct batch *b, uint64_t until_us)
{
	struct rk_batch batch = {
		.entries = b->data, .count = b->count, .first_seq = c->seq + 1};
	struct rk_appended done;
	struct rk_error err;
	enum rk_code rc;
	bool in_doubt = false;

	if (c->has_session)
		batch.session = c->session;
	for (;;) {
		rc = rk_client_append(c->to, &batch, &done, &err);
		/* A later refusal says nothing of the earlier attempt. */
		in_doubt = in_doubt || rc == RK_UNKNOWN;
		if (rc == RK_OK || !in_doubt || !c->has_session ||
		    clock_now_us() >= until_us)
			break;
		if (load_one_in(c, 2))
			connect_to(c, true);
	}
	if (rc != RK_OK && in_doubt)
		rc = RK_UNKNOWN;
	batch_settle(c, b, &done, rc);
	return rc;
}

static void
append(struct client *c)
{
	uint64_t start_us;
	uint64_t end_us;
	struct batch b;
	enum rk_code rc;
	size_t i;

	batch_fill(c, &b);
	if (c->session[0] == '\0')
		rk_session_new(c->session);
	start_us = clock_now_us();
	rc = batch_send(c, &b, start_us + INSIST_MS * 1000ULL);
	end_us = clock_now_us();
	for (i = 0; i < b.count; i++) {
		b.ops[i].start_us = start_us;
		b.ops[i].end_us = end_us;
		load_note(c->load, &b.ops[i]);
	}
	/* A number is used for one entry only, and what is behind one that is
	 * missing shall not come before it: so begin anew. */
	c->seq += b.count;
	if (rc != RK_OK) {
		c->session[0] = '\0';
		c->seq = 0;
	}
	batch_free(&b);
}

/* ---- reads ---- */

/* Lines as members have them. */
static const struct rk_key_read all_keys = {};

struct reading {
	struct client *c;
	struct op op;
	bool begins; /* With the first entry that is kept, whichever that is. */
};

/* Go on at `next`, as all between is gone. What was read before is a read of
 * its own. */
static void
go_on_at(struct reading *r, rk_index next)
{
	struct op before = r->op;
	struct op gone = {.kind = OP_GONE,
			  .start_us = r->op.start_us,
			  .payload = r->op.payload,
			  .from = r->op.to + 1,
			  .to = next - 1};

	before.level = RK_STALE;
	before.end_us = gone.end_us = clock_now_us();
	if (before.to >= before.from)
		load_note(r->c->load, &before);
	if (gone.to >= gone.from)
		load_note(r->c->load, &gone);
	r->op.from = next;
	r->op.to = next - 1;
	r->op.sum = 0;
}

static bool
on_entry(void *user, const struct rk_entry *entry)
{
	struct reading *r = user;

	if (r->begins && entry->index != r->op.to + 1)
		go_on_at(r, entry->index);
	r->begins = false;
	if (entry->type == RK_ENTRY_GONE) {
		go_on_at(r, entry->index + 1);
		return true;
	}
	/* What is not contiguous cannot have the right sum. */
	r->op.to = entry->index;
	r->op.sum += entry_sum(entry->line, entry->line_len);
	return true;
}

static void
read_some(struct client *c)
{
	static const enum rk_level levels[] = {RK_LINEARIZABLE, RK_LINEARIZABLE,
					       RK_STALE, RK_LEADER};
	uint64_t known = atomic_load(&c->load->known);
	uint64_t back = prng_range(&c->prng, 0, READ_BACK_MOST);
	struct reading r = {
		.c = c, .op = {.kind = OP_READ, .payload = {.client = c->id}}};
	struct rk_read what = {.types = REPLICA_TYPES, .repeats = true};
	struct op *op = &r.op;
	struct rk_error err;

	op->level = levels[prng_range(&c->prng, 0, LEN(levels))];
	op->from = known > back ? known - back : 1;
	if (c->load->size_bytes <= READ_ALL_BYTES &&
	    load_one_in(c, READ_ALL_ONE_IN))
		op->from = 1;
	op->to = op->from - 1;
	r.begins = op->from == 1;
	what.from = r.begins ? 0 : (int64_t)op->from;
	what.level = op->level;
	op->start_us = clock_now_us();
	op->outcome = outcome_of(rk_client_read_keys(c->to, &what, &all_keys,
						     on_entry, &r, &err));
	op->end_us = clock_now_us();
	if (op->outcome == OP_OK)
		load_learn(c->load, op->to);
	load_note(c->load, op);
}

static enum rk_watch
on_end(void *user)
{
	(void)user;
	return RK_WATCH_CANCEL;
}

/* Whenever it breaks off, for no member was there, go on at the next index; or
 * at the first that is kept, if that one is forgotten. */
static void *
follow(void *arg)
{
	struct client *c = arg;
	struct reading r = {.c = c,
			    .op = {.kind = OP_READ,
				   .level = RK_STALE,
				   .payload = {.client = c->id},
				   .from = 1}};
	struct rk_read what = {
		.types = REPLICA_TYPES, .repeats = true, .follow = true};
	struct timespec pause = {.tv_nsec = PAUSE_MOST_US * 1000};
	struct rk_error err;
	enum rk_code rc;

	r.op.start_us = clock_now_us();
	while (!atomic_load(&c->load->ends)) {
		connect_to(c, false);
		rk_client_watch(c->to, c->load->ends_fd, on_end, nullptr);
		what.from = r.begins ? 0 : (int64_t)r.op.to + 1;
		rc = rk_client_read_keys(c->to, &what, &all_keys, on_entry, &r,
					 &err);
		r.begins |= rc == RK_ABSENT;
		if (rc != RK_OK)
			nanosleep(&pause, nullptr);
	}
	r.op.end_us = clock_now_us();
	load_note(c->load, &r.op);
	rk_client_close(c->to);
	return nullptr;
}

/* ---- all of it ---- */

static void *
run(void *arg)
{
	struct client *c = arg;
	struct timespec pause = {};

	connect_to(c, false);
	while (!atomic_load(&c->load->ends)) {
		if (load_one_in(c,
				safe_is_on() ? FRESH_TLS_ONE_IN : FRESH_ONE_IN))
			connect_to(c, !c->has_session || load_one_in(c, 4));
		if (c->keeps)
			load_key(c);
		else if (c->reads)
			read_some(c);
		else
			append(c);
		pause.tv_nsec =
			(long)prng_range(&c->prng, 0,
					 PAUSE_MOST_US * c->load->slowness) *
			1000;
		nanosleep(&pause, nullptr);
	}
	rk_client_close(c->to);
	return nullptr;
}

static void
usage(void)
{
	fprintf(stderr, "usage: net-load --seed=N --appenders=N --readers=N "
			"[--keepers=N] --size=BYTES [--machine=0|1|2] "
			"[--delays=0|1] [--slowness=N] HOST:PORT...\n");
	exit(2);
}

struct options {
	uint64_t seed;
	uint64_t appenders;
	uint64_t readers;
	uint64_t keepers; /* Clients that have keys. */
};

static void
parse(struct load *l, struct options *o, int argc, char **argv)
{
	static const struct option names[] = {
		{"seed", required_argument, nullptr, 's'},
		{"appenders", required_argument, nullptr, 'a'},
		{"readers", required_argument, nullptr, 'r'},
		{"keepers", required_argument, nullptr, 'k'},
		{"size", required_argument, nullptr, 'b'},
		{"machine", required_argument, nullptr, 'm'},
		{"delays", required_argument, nullptr, 'd'},
		{"slowness", required_argument, nullptr, 'l'},
		{nullptr, 0, nullptr, 0},
	};
	uint64_t n;
	int c;

	while ((c = getopt_long(argc, argv, "", names, nullptr)) != -1) {
		if (c == '?')
			usage();
		n = strtoull(optarg, nullptr, 10);
		if (c == 's')
			o->seed = n;
		else if (c == 'a')
			o->appenders = n;
		else if (c == 'r')
			o->readers = n;
		else if (c == 'k')
			o->keepers = n;
		else if (c == 'm')
			l->machine = (enum load_machine)n;
		else if (c == 'd')
			l->has_delays = n != 0;
		else if (c == 'l')
			l->slowness = n;
		else
			l->size_bytes = n;
	}
	for (; optind < argc && l->endpoint_count < ENDPOINTS_MOST; optind++) {
		if (l->endpoint_count > 0)
			strncat(l->all, ",", sizeof l->all - 1);
		strncat(l->all, argv[optind],
			sizeof l->all - strlen(l->all) - 1);
		l->endpoints[l->endpoint_count++] = argv[optind];
	}
	if (l->endpoint_count == 0 || l->size_bytes == 0 ||
	    l->size_bytes > PAYLOAD_BYTES_MOST ||
	    o->appenders + o->readers + o->keepers >= CLIENTS_MOST)
		usage();
}

/* Clients 0 to count - 1, of which the last one follows. */
static void
start_clients(struct load *l, const struct options *o, struct client *clients,
	      size_t count)
{
	struct client *c;
	size_t i;

	for (i = 0; i < count; i++) {
		c = &clients[i];
		*c = (struct client){.load = l, .id = i + 1};
		c->reads = i >= o->appenders;
		c->keeps = i >= o->appenders + o->readers;
		c->is_limited = safe_is_on() && c->keeps && i + 2 == count;
		c->has_session = i % 2 == 0;
		c->batch_most = i % 3 == 0 ? BATCH_MOST : 1;
		prng_init(&c->prng, o->seed * CLIENTS_MOST + i);
		if (pthread_create(&c->thread, nullptr,
				   i < count - 1 ? run : follow, c) != 0)
			abort();
	}
}

int
main(int argc, char **argv)
{
	static struct load load = {.lock = PTHREAD_MUTEX_INITIALIZER,
				   .size_bytes = 100,
				   .slowness = 1};
	struct options o = {.seed = 1, .appenders = 4, .readers = 2};
	struct client clients[CLIENTS_MOST];
	uint64_t one = 1;
	sigset_t ends;
	size_t count;
	int number;

	parse(&load, &o, argc, argv);
	count = o.appenders + o.readers + o.keepers + 1;
	load.ends_fd = eventfd(0, EFD_CLOEXEC);
	sigemptyset(&ends);
	sigaddset(&ends, SIGTERM);
	sigaddset(&ends, SIGINT);
	pthread_sigmask(SIG_BLOCK, &ends, nullptr);
	start_clients(&load, &o, clients, count);
	sigwait(&ends, &number);
	atomic_store(&load.ends, true);
	if (write(load.ends_fd, &one, sizeof one) != sizeof one)
		abort();
	while (count-- > 0)
		pthread_join(clients[count].thread, nullptr);
	return fflush(stdout) == 0 && !ferror(stdout) && !load.has_failed ? 0
									  : 1;
}
