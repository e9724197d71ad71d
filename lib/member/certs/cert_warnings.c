/* cert_warnings.c - what a member knows of certificates that need attention. */

#include "member/certs/cert_warnings.h"

#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "net/tls/cert_dir.h"
#include "net/tls/names.h"

#define LOOK_MS 10000
#define SOON_S  (30 * DAY_S)

/* A certificate counts as in use for this part of its lifetime: for a year,
 * somewhat more than a night. */
#define USE_PART    300
#define USE_LEAST_S 60

/* A certificate that ends soon, and that a client has used here. */
struct used_cert {
	struct newest_cert cert;
	uint64_t used_ms;
	bool has_successor;
	bool is_left_behind; /* It was used after its successor. */
};

/* A look at the directory of certificates. */
struct look {
	const char *dir;
	uint64_t issued_ns; /* Of the last list; 0: make one in any case. */
	struct issued_summary issued; /* Without `certs`: as before. */
	bool can_sign;
	bool is_by_setup;
};

struct certificates {
	struct reloads reloads;
	uint64_t look_ms;
	bool is_looking;
	uint64_t trust_count; /* That of the node at the last tick. */
	char url[LIMIT_URL_BYTES];
	bool can_sign;
	struct look last;
	char key_fault[CERTIFICATES_TEXT_BYTES];  /* "": none. */
	char name_fault[CERTIFICATES_TEXT_BYTES]; /* "": none. */
	struct used_cert *used;                   /* Up to ENDING_MOST. */
	size_t used_count, used_cap;
};

void
cert_warnings_open(struct node *n)
{
	n->certificates = mem_alloc(1, sizeof *n->certificates);
}

void
cert_warnings_close(struct node *n)
{
	mem_free(n->certificates->last.issued.certs);
	mem_free(n->certificates->used);
	mem_free(n->certificates);
}

static int64_t
now_s(void)
{
	return (int64_t)(clock_wall_ms() / 1000);
}

/* Clients renew when a third of the time is left. So with less than a quarter,
 * that has failed more than once. */
static bool
ends_soon(struct validity v, int64_t at_s)
{
	const int64_t left_s = v.until_s - at_s;

	return left_s >= 0 && left_s < SOON_S &&
	       4 * left_s < cert_life_s(v.from_s, v.until_s);
}

/* ---- this member's own ---- */

static void
check_address(struct node *n)
{
	struct certificates *c = n->certificates;
	char host[LIMIT_URL_BYTES], names[NAMES_BYTES];

	memcpy(c->url, n->url, sizeof c->url);
	c->name_fault[0] = '\0';
	if (!url_is_valid(n->url))
		return;
	url_copy_host(n->url, host);
	if (names_cover(n->trust, host, names))
		return;
	snprintf(c->name_fault, sizeof c->name_fault,
		 "certificate is for %s, not for %.100s", names, host);
	if (cert_dir_has_file(n->settings.tls, TLS_SETUP)) {
		trace_line(n->trace, TRACE_WARNING,
			   "the %s, so others refuse this member. To move it, "
			   "put the old `advertise' back, and repeat its "
			   "raft-setup command with --address",
			   c->name_fault);
		return;
	}
	trace_line(n->trace, TRACE_WARNING,
		   "the %s, so others refuse this member. Where the CA "
		   "is, rename any DIR/member-%" PRIu64
		   ", and run `raft-cert member DIR %" PRIu64 " %s'; then copy "
		   "cert.pem and key.pem here, and reload",
		   c->name_fault, n->self.id, n->self.id, host);
}

/* ---- the authority ---- */

static enum rk_code
look(void *job, const char *data_dir, struct rk_error *err)
{
	struct look *l = job;
	const uint64_t issued_ns = cert_dir_issued_ns(l->dir);

	(void)data_dir;
	l->is_by_setup = cert_dir_has_file(l->dir, TLS_SETUP);
	if (cert_dir_check_signer(l->dir, err))
		return err->code;
	l->can_sign = true;
	if (issued_ns == l->issued_ns)
		return RK_OK;
	l->issued_ns = issued_ns;
	return cert_dir_summarize(l->dir, &l->issued, err);
}

static void
take_look(struct node *n, void *job, struct rk_error *err)
{
	struct certificates *c = n->certificates;
	const struct look *l = job;
	char fault[CERTIFICATES_TEXT_BYTES] = "";
	const char *what =
		l->can_sign ? "cannot list certificates" : "cannot sign";
	const char *file = err->text;

	c->is_looking = false;
	c->can_sign = l->can_sign;
	n->is_by_setup = l->is_by_setup;
	if (l->issued.certs != nullptr || err->code) {
		mem_free(c->last.issued.certs);
		c->last = *l;
	}
	if (err->code)
		c->last.issued_ns = 0;
	/* A long path would leave no space for the reason. */
	if (err->code && strncmp(file, l->dir, strlen(l->dir)) == 0)
		file += strlen(l->dir) + strspn(file + strlen(l->dir), "/");
	if (err->code && err->code != RK_ABSENT)
		snprintf(fault, sizeof fault, "%s: %.200s", what, file);
	if (fault[0] != '\0' && strcmp(fault, c->key_fault) != 0)
		trace_line(n->trace, TRACE_WARNING, "%s: %s", what, err->text);
	memcpy(c->key_fault, fault, sizeof fault);
}

void
cert_warnings_look_soon(struct node *n)
{
	n->certificates->look_ms = 0;
}

bool
cert_can_sign(const struct node *n)
{
	return n->certificates->can_sign;
}

uint64_t
cert_issued_ns(const struct node *n)
{
	return n->certificates->last.issued_ns;
}

bool
cert_last_id(struct node *n, rk_id *id)
{
	const struct look *last = &n->certificates->last;

	*id = last->issued.last_id;
	if (last->issued_ns == cert_dir_issued_ns(n->settings.tls))
		return true;
	cert_warnings_look_soon(n);
	return false;
}

struct reloads *
cert_reloads(const struct node *n)
{
	return &n->certificates->reloads;
}

void
cert_warnings_tick(struct node *n)
{
	struct certificates *c = n->certificates;
	struct look l = {.dir = n->settings.tls};

	if (n->trust == nullptr || c->is_looking)
		return;
	/* There may be new revocations. */
	if (c->trust_count != c->reloads.count) {
		c->trust_count = c->reloads.count;
		c->last.issued_ns = c->look_ms = c->used_count = 0;
		c->url[0] = '\0';
	}
	if (strcmp(c->url, n->url) != 0)
		check_address(n);
	if (n->now_ms < c->look_ms || l.dir[0] == '\0')
		return;
	c->look_ms = n->now_ms + LOOK_MS;
	c->is_looking = true;
	l.issued_ns = c->last.issued_ns;
	node_submit(n, look, take_look, &l, sizeof l);
}

/* ---- certificates in use ---- */

static bool
is_in_use(const struct node *n, const struct used_cert *u)
{
	const struct validity v = u->cert.validity;
	const int64_t part_s = cert_life_s(v.from_s, v.until_s) / USE_PART;

	return (int64_t)((n->now_ms - u->used_ms) / 1000) <
	       (part_s > USE_LEAST_S ? part_s : USE_LEAST_S);
}

void
cert_warnings_note_renewed(struct node *n, const char *name, int64_t until_s)
{
	struct certificates *c = n->certificates;
	size_t i;

	for (i = 0; i < c->used_count; i++) {
		struct used_cert *u = &c->used[i];

		if (u->has_successor || u->cert.validity.until_s > until_s ||
		    strcmp(u->cert.name, name) != 0)
			continue;
		u->has_successor = true;
		u->used_ms = n->now_ms;
	}
}

/* The record of this certificate, or a new one; null if there is no room. */
static struct used_cert *
find_used(struct node *n, const char *name, struct validity v)
{
	struct certificates *c = n->certificates;
	struct used_cert *free = nullptr;
	size_t i;

	for (i = 0; i < c->used_count; i++) {
		struct used_cert *u = &c->used[i];

		if (u->cert.validity.until_s == v.until_s &&
		    strcmp(u->cert.name, name) == 0)
			return u;
		if (!is_in_use(n, u))
			free = u;
	}
	if (free == nullptr && c->used_count == ENDING_MOST)
		return nullptr;
	if (free == nullptr) {
		c->used = mem_grow(c->used, &c->used_cap, c->used_count + 1,
				   sizeof *c->used);
		free = &c->used[c->used_count++];
	}
	*free = (struct used_cert){.cert.validity = v};
	snprintf(free->cert.name, sizeof free->cert.name, "%.64s", name);
	return free;
}

void
cert_warnings_note(struct node *n, const struct inbound_request *r)
{
	struct validity v;
	const char *name = inbound_certified(r, &v);
	struct used_cert *u;

	if (name == nullptr)
		return;
	cert_warnings_note_renewed(n, name, v.until_s - 1);
	if (!ends_soon(v, now_s()) || (u = find_used(n, name, v)) == nullptr)
		return;
	/* A request that was on its way does not count. */
	u->is_left_behind |= u->has_successor && n->now_ms > u->used_ms + 5000;
	if (!u->has_successor || u->is_left_behind)
		u->used_ms = n->now_ms;
}

/* ---- reports ---- */

/* A client is listed once, with the earliest end. */
static void
add_ending(struct ending_clients *e, const struct newest_cert *cert)
{
	const int64_t until_s = cert->validity.until_s;
	size_t at = 0;

	while (at < e->count && strcmp(e->clients[at].name, cert->name) != 0)
		at++;
	if (at == ENDING_MOST) {
		e->has_more = true;
		at--;
	}
	if (at == e->count)
		e->count++;
	else if (e->clients[at].until_s <= until_s)
		return;
	for (; at > 0 && e->clients[at - 1].until_s > until_s; at--)
		e->clients[at] = e->clients[at - 1];
	memcpy(e->clients[at].name, cert->name, sizeof cert->name);
	e->clients[at].until_s = until_s;
}

void
cert_ending(const struct node *n, struct ending_clients *out)
{
	const struct certificates *c = n->certificates;
	const int64_t at_s = now_s();
	size_t i;

	out->count = 0;
	out->has_more = false;
	for (i = 0; i < c->last.issued.count; i++) {
		if (ends_soon(c->last.issued.certs[i].validity, at_s))
			add_ending(out, &c->last.issued.certs[i]);
	}
	for (i = 0; i < c->used_count; i++) {
		const struct used_cert *u = &c->used[i];

		if (ends_soon(u->cert.validity, at_s) && is_in_use(n, u) &&
		    (!u->has_successor || u->is_left_behind))
			add_ending(out, &u->cert);
	}
}

static void
warn_of_own(const struct node *n, struct bytes *out)
{
	const uint64_t now_ms = clock_wall_ms();
	const uint64_t until_ms = trust_until_ms(n->trust);

	if (now_ms >= until_ms)
		bytes_append_text(out, "certificate has expired");
	else if (now_ms >= trust_renew_ms(n->trust) &&
		 until_ms - now_ms < SOON_S * 1000)
		bytes_printf(out, "certificate expires in %" PRIu64 " days",
			     (until_ms - now_ms) / 1000 / DAY_S);
}

static void
warn_of_clients(const struct node *n, struct bytes *out)
{
	struct ending_clients e;
	size_t i;

	cert_ending(n, &e);
	/* Leave room for the longest name, and for the end. */
	for (i = 0; i < e.count && out->len + 120 < CERTIFICATES_TEXT_BYTES;
	     i++)
		bytes_printf(out,
			     i == 0 ? "certificate of %s expires in %" PRId64
				      " days"
				    : ", of %s in %" PRId64,
			     e.clients[i].name,
			     (e.clients[i].until_s - now_s()) / DAY_S);
	if (i < e.count)
		bytes_printf(out, ", and %s%zu more", e.has_more ? "over " : "",
			     e.count - i);
}

const char *
cert_fault(const struct node *n)
{
	const struct certificates *c = n->certificates;

	if (c->name_fault[0] != '\0')
		return c->name_fault;
	return c->key_fault[0] != '\0' ? c->key_fault : nullptr;
}

bool
cert_warning(const struct node *n, char text[CERTIFICATES_TEXT_BYTES])
{
	struct bytes out = {};

	warn_of_own(n, &out);
	if (out.len == 0)
		warn_of_clients(n, &out);
	bytes_append_char(&out, '\0');
	snprintf(text, CERTIFICATES_TEXT_BYTES, "%s", (const char *)out.data);
	bytes_close(&out);
	return text[0] != '\0';
}
