/* network.c - requests and replies on their way. */

#include "network.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/crc32c.h"
#include "faults.h"
#include "listeners.h"

#define ENDS (HOSTS_MOST + 1)

/* What a lost packet costs: TCP sends it again. */
#define AGAIN_US 200000

/* What a connection sends in its turn. TCP does not share a link evenly. */
#define SHARE_LEAST 500
#define SHARE_MOST  1500

struct link {
	struct parcel *queue; /* If it is narrow. The first has its turn. */
	bool is_cut;
	uint64_t clog_us;
	uint64_t epoch; /* What was sent in an older one does not arrive. */
	bool is_reset;  /* ...and the asker hears of it. */
	uint64_t sent;
	uint64_t newest; /* Of what arrived. */
};

struct network {
	struct link links[ENDS][ENDS];
	uint64_t replicated[ENDS];
};

static struct link *
link_of(size_t from, size_t to)
{
	return &world_now()->network->links[from][to];
}

struct network *
network_new(void)
{
	return calloc(1, sizeof(struct network));
}

void
network_free(struct network *n)
{
	free(n);
}

static char *
copy_text(const char *text)
{
	char *copy = strdup(text);

	assert(copy);
	return copy;
}

static struct who
who_asks(size_t from, uint64_t life)
{
	struct who client = {.scope = life == OPERATOR         ? SCOPE_ADMIN
				      : life >= LISTENER_FIRST ? SCOPE_READ
							       : SCOPE_APPEND};

	return from ? who_member(from) : client;
}

struct parcel *
parcel_new(size_t from, size_t to, uint64_t life, uint64_t call)
{
	struct parcel *p = calloc(1, sizeof *p);

	assert(p);
	p->from = from;
	p->to = to;
	p->life = life;
	p->call = call;
	p->who = who_asks(from, life);
	return p;
}

void
parcel_set(struct parcel *p, const char *method, const char *url,
	   const char *headers, struct slice head, struct slice body)
{
	snprintf(p->method, sizeof p->method, "%s", method);
	p->url = copy_text(url);
	p->headers = copy_text(headers);
	p->len = head.len + body.len;
	p->body = malloc(p->len + 1);
	assert(p->body);
	if (head.len)
		memcpy(p->body, head.data, head.len);
	if (body.len)
		memcpy(p->body + head.len, body.data, body.len);
	p->body[p->len] = '\0';
}

void
parcel_free(struct parcel *p)
{
	if (!p)
		return;
	free(p->url);
	free(p->headers);
	free(p->body);
	free(p);
}

bool
parcel_header(const struct parcel *p, const char *name, char *to, size_t size)
{
	size_t len = strlen(name);
	const char *line = p->headers;
	const char *end;

	for (; line && *line; line = end + 1) {
		end = strchr(line, '\n');
		assert(end);
		if (strncasecmp(line, name, len) != 0 || line[len] != ':')
			continue;
		line += len + 1 + strspn(line + len + 1, " ");
		snprintf(to, size, "%.*s", (int)strcspn(line, "\r\n"), line);
		return true;
	}
	return false;
}

static struct parcel *
repeat(const struct parcel *p)
{
	struct parcel *copy = parcel_new(p->from, p->to, p->life, p->call);

	parcel_set(copy, p->method, p->url, p->headers, (struct slice){},
		   (struct slice){p->body, p->len});
	return copy;
}

void
network_answer_failed(const struct parcel *p, enum outbound_outcome outcome)
{
	struct parcel *no = parcel_new(p->to, p->from, p->life, p->call);

	no->is_reply = true;
	no->outcome = outcome;
	parcel_set(no, "", "", "", (struct slice){}, (struct slice){});
	network_send(no);
}

static void
deliver(struct parcel *p)
{
	struct world *w = world_now();
	struct host *h = p->to ? &w->hosts[p->to - 1] : nullptr;

	if (!h) {
		clients_arrive(p);
	} else if (p->is_reply && (!h->out || h->life != p->life)) {
		parcel_free(p);
	} else if (p->is_reply) {
		out_arrive(h, p);
	} else if ((h->node || h->repairing) && !fault_happens(FAULT_REFUSED)) {
		in_arrive(h, p);
	} else {
		network_answer_failed(p, OUTBOUND_UNREACHABLE);
		parcel_free(p);
	}
}

/* It was under way when the connection went. */
static void
cut_off(struct parcel *p, const struct link *l)
{
	if (l->is_reset && p->is_reply) {
		p->outcome = OUTBOUND_CUT;
		deliver(p);
		return;
	}
	if (l->is_reset)
		network_answer_failed(p, OUTBOUND_CUT);
	parcel_free(p);
}

static void
arrive(void *parcel)
{
	struct parcel *p = parcel;
	struct link *l = link_of(p->from, p->to);

	if (l->is_cut || lasting_loses(p)) {
		parcel_free(p);
		return;
	}
	if (p->epoch != l->epoch) {
		cut_off(p, l);
		return;
	}
	if (p->order)
		out_moved(p);
	if (p->follows && out_hold(p))
		return;
	if (p->order && p->order < l->newest)
		fault_count(FAULT_REORDERED);
	else if (p->order)
		l->newest = p->order;
	world_note(p->from * 16 + p->to);
	world_note(crc32c(0, p->body, p->len));
	deliver(p);
}

static void
drop(void *parcel)
{
	parcel_free(parcel);
}

void
network_resume(struct parcel *p)
{
	world_after(0, nullptr, arrive, drop, p);
}

/* What becomes of it on its way; false: it does not arrive. */
static bool
harm(struct parcel *p)
{
	if (fault_happens(p->is_reply ? FAULT_REPLY_VANISHED : FAULT_VANISHED))
		return false;
	if (p->is_reply && p->outcome == OUTBOUND_OK &&
	    fault_happens(FAULT_REPLY_CUT)) {
		p->outcome = OUTBOUND_CUT;
		p->len = (size_t)world_draw(0, p->len + 1);
	}
	return true;
}

static void
send_copy(const struct parcel *p, uint64_t after_us)
{
	struct parcel *copy = repeat(p);

	copy->epoch = p->epoch;
	world_after(after_us, nullptr, arrive, drop, copy);
}

/* Another member says what `p` says: nobody may believe it. */
static void
forge(const struct parcel *p, uint64_t after_us)
{
	struct parcel *copy = repeat(p);

	copy->who = who_member(p->from % world_now()->plan.hosts + 1);
	copy->is_forged = true;
	copy->epoch = p->epoch;
	world_after(after_us, nullptr, arrive, drop, copy);
}

static uint64_t
travel(struct parcel *p)
{
	struct world *w = world_now();
	struct link *l = link_of(p->from, p->to);
	uint64_t us = world_draw(50, w->plan.delay_us);

	if (!harm(p)) {
		parcel_free(p);
		return us;
	}
	p->order = ++l->sent;
	if (fault_happens(FAULT_LATE))
		us += AGAIN_US;
	us += l->clog_us;
	if (p->may_repeat && fault_happens(FAULT_REPEATED))
		send_copy(p, us + world_draw(0, 500000));
	if (p->may_repeat && fault_happens(FAULT_REPLAYED))
		send_copy(p, us + faults_while_us(10, 200));
	/* A GET only asks for data, and names no sender. */
	if (!p->is_reply && strncmp(p->url, "/v1/peer/", 9) == 0 &&
	    strcmp(p->method, "GET") != 0 && fault_happens(FAULT_FORGED))
		forge(p, us + world_draw(0, 500000));
	world_after(us, nullptr, arrive, drop, p);
	return us;
}

/* ---- narrow links ---- */

static void
enqueue(struct link *l, struct parcel *p)
{
	struct parcel **at = &l->queue;

	while (*at)
		at = &(*at)->next;
	p->next = nullptr;
	*at = p;
}

static struct parcel *
dequeue(struct link *l)
{
	struct parcel *p = l->queue;

	l->queue = p->next;
	return p;
}

static void
drop_queue(void *link)
{
	struct link *l = link;

	while (l->queue)
		parcel_free(dequeue(l));
}

/* Whether its connection is still sending the request before it. */
static bool
must_wait(const struct link *l, const struct parcel *p)
{
	const struct parcel *q = l->queue;

	while (q &&
	       (q->is_reply || q->life != p->life || q->call != p->follows))
		q = q->next;
	return q != nullptr;
}

static size_t
turn_bytes(const struct parcel *p)
{
	return p->len - p->carried < p->share ? p->len - p->carried : p->share;
}

uint64_t
network_narrow_us(uint64_t bytes)
{
	return bytes * 1000000 / world_now()->plan.narrow_rate;
}

static void end_turn(void *link);

static void
begin_turn(struct link *l)
{
	while (must_wait(l, l->queue))
		enqueue(l, dequeue(l));
	world_after(network_narrow_us(turn_bytes(l->queue)), nullptr, end_turn,
		    drop_queue, l);
}

static void
end_turn(void *link)
{
	struct link *l = link;
	struct parcel *p = dequeue(l);

	if (p->replicates)
		world_now()->network->replicated[p->to] += turn_bytes(p);
	p->carried += turn_bytes(p);
	if (l->is_cut || p->epoch != l->epoch)
		network_resume(p); /* arrive() loses it. */
	else if (!out_moved(p))
		parcel_free(p);
	else if (p->carried < p->len)
		enqueue(l, p);
	else
		travel(p);
	if (l->queue)
		begin_turn(l);
}

uint64_t
network_replicated(size_t to)
{
	return world_now()->network->replicated[to];
}

bool
network_is_narrow(size_t from, size_t to)
{
	const rk_id id = world_now()->plan.narrow_host;

	return from && to && (from == id || to == id);
}

uint64_t
network_send(struct parcel *p)
{
	struct link *l = link_of(p->from, p->to);

	p->epoch = l->epoch;
	if (p->is_reply && p->outcome == OUTBOUND_OK)
		out_answered(p);
	if (!network_is_narrow(p->from, p->to))
		return travel(p);
	fault_count(FAULT_NARROW);
	p->share = (size_t)world_draw(SHARE_LEAST, SHARE_MOST + 1);
	enqueue(l, p);
	if (l->queue == p)
		begin_turn(l);
	return network_narrow_us(p->len);
}

/* ---- what befalls a link ---- */

void
network_cut(size_t from, size_t to, bool cut)
{
	link_of(from, to)->is_cut = cut;
}

void
network_clog(size_t from, size_t to, uint64_t us)
{
	link_of(from, to)->clog_us = us;
}

void
network_drop(size_t from, size_t to)
{
	link_of(from, to)->epoch++;
	link_of(from, to)->is_reset = false;
}

void
network_reset(size_t from, size_t to)
{
	size_t i;

	for (i = 0; i < 2; i++) {
		struct link *l = i ? link_of(to, from) : link_of(from, to);

		l->epoch++;
		l->is_reset = true;
	}
}

void
network_mend(void)
{
	size_t i, j;

	for (i = 0; i < ENDS; i++) {
		for (j = 0; j < ENDS; j++) {
			link_of(i, j)->is_cut = false;
			link_of(i, j)->clog_us = 0;
		}
	}
}

bool __real_read_index_is_far(const struct node *n);
bool __wrap_read_index_is_far(const struct node *n);

/* Most plans have short delays, with which no follower would commit by itself.
 */
bool
__wrap_read_index_is_far(const struct node *n)
{
	return world_now()->seed % 5 < 3 || __real_read_index_is_far(n);
}
