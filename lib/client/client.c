/* client.c - open a client, manage its endpoints, wait for events, and parse
 * replies. */

#include "client/client.h"

#include <assert.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/json.h"
#include "base/mem.h"
#include "entry/line.h"
#include "raftkit_config.h"
#include "raftkit_tls.h"
#include "tls/lists.h"
#include "wire/codec_members.h"
#include "wire/codec_status.h"

#define ENDPOINT_DEFAULT "http://127.0.0.1:7400"

#define DISCOVER_MS   1000
#define REDISCOVER_MS 2000

/* Find or add an endpoint; returns `otherwise` if the table is full. */
static size_t
find_or_add_endpoint(struct client *c, const char *url, size_t otherwise)
{
	size_t i;

	for (i = 0; i < c->endpoint_count; i++) {
		if (strcmp(c->endpoints[i].url, url) == 0)
			return i;
	}
	if (i == CLIENT_ENDPOINTS)
		return otherwise;
	c->endpoints[i] = (struct endpoint){.is_given = false};
	snprintf(c->endpoints[i].url, LIMIT_URL_BYTES, "%s", url);
	return c->endpoint_count++;
}

size_t
client_endpoint(struct client *c, const char *url, size_t otherwise)
{
	return url_is_valid(url) ? find_or_add_endpoint(c, url, otherwise)
				 : otherwise;
}

/* The path of a unix socket, or an address that may lack its port. */
static bool
read_endpoint(const char *text, size_t len, char url[LIMIT_URL_BYTES])
{
	size_t prefix = strlen(URL_OF_PATH);

	if (len <= prefix || memcmp(text, URL_OF_PATH, prefix) != 0)
		return url_complete(text, len, url) && url_is_valid(url);
	snprintf(url, LIMIT_URL_BYTES, "%.*s", (int)len, text);
	return len - prefix < sizeof((struct sockaddr_un *)0)->sun_path;
}

static bool
is_set(const char *text)
{
	return text != NULL && text[0] != '\0';
}

static enum rk_code
endpoints_parse(struct client *c, const char *list, struct rk_error *err)
{
	char url[LIMIT_URL_BYTES];
	struct slice part;
	const char *text;
	bool is_https;
	size_t at;

	if (!is_set(list))
		list = ENDPOINT_DEFAULT;
	while (list != NULL) {
		list = bytes_list_part(list, &part);
		text = (const char *)part.data;
		is_https = part.len >= 8 && memcmp(text, "https://", 8) == 0;
		if (is_https && !c->is_tls) {
			error_set(err, RK_USAGE,
				  "endpoint '%.*s': https needs certificates",
				  (int)part.len, text);
			return error_hint(err, "give --tls=DIR; see "
					       "raft-cert(1)");
		}
		if (is_https) {
			part.len -= 8;
			text += 8;
		}
		if (!read_endpoint(text, part.len, url))
			return error_set(
				err, RK_USAGE,
				"endpoint '%.*s' is not HOST:PORT, "
				"http://HOST:PORT or unix:PATH, with up "
				"to 107 bytes in PATH",
				(int)part.len, text);
		at = find_or_add_endpoint(c, url, CLIENT_ENDPOINTS);
		if (at == CLIENT_ENDPOINTS)
			return error_set(err, RK_USAGE,
					 "more than %d endpoints",
					 CLIENT_ENDPOINTS);
		c->endpoints[at].is_given = true;
	}
	return RK_OK;
}

enum rk_code
rk_client_open(const struct rk_client_options *options, struct rk_client **out,
	       struct rk_error *err)
{
	return client_open(options, false, out, err);
}

static enum rk_code
set_cluster(struct client *c, const char *id, struct rk_error *err)
{
	if (!is_set(id))
		return RK_OK;
	if (!line_session_is_valid(id, strlen(id)))
		return error_set(err, RK_USAGE, "'%s' is not a cluster id", id);
	snprintf(c->cluster, sizeof c->cluster, "%s", id);
	c->has_cluster = true;
	return RK_OK;
}

enum rk_code
client_check(const char *endpoints, const char *cluster, struct rk_error *err)
{
	struct client *c = mem_alloc(1, sizeof *c);
	enum rk_code rc;

	c->is_tls = true;
	rc = endpoints_parse(c, endpoints, err);
	if (!rc)
		rc = set_cluster(c, cluster, err);
	mem_free(c);
	return rc;
}

static struct watch *
watches_new(void)
{
	struct watch *watches = mem_alloc(CLIENT_WATCHES, sizeof *watches);
	size_t i;

	for (i = 0; i < CLIENT_WATCHES; i++)
		watches[i].fd = -1;
	return watches;
}

static bool
has_only_sockets(const struct client *c)
{
	size_t i;

	for (i = 0; i < c->endpoint_count; i++) {
		if (strncmp(c->endpoints[i].url, URL_OF_PATH,
			    strlen(URL_OF_PATH)) != 0)
			return false;
	}
	return true;
}

/* Load libcurl if it will be needed, before the caller starts threads or
 * changes its root directory. */
static enum rk_code
prepare_calls(struct client *c, struct rk_error *err)
{
	size_t i;

	for (i = 0; i < c->endpoint_count; i++) {
		if (c->is_tls ||
		    !outbound_is_direct(c->out, c->endpoints[i].url))
			return outbound_load(c->out, err);
	}
	return RK_OK;
}

enum rk_code
client_open(const struct rk_client_options *options, bool is_tls,
	    struct rk_client **out, struct rk_error *err)
{
	struct client *c = mem_alloc(1, sizeof *c);

	c->is_tls = is_tls;
	if (endpoints_parse(c, options->endpoints, err) ||
	    set_cluster(c, options->cluster, err) ||
	    outbound_open_client(&c->out, err) || prepare_calls(c, err)) {
		outbound_close(c->out);
		mem_free(c);
		return err->code;
	}
	if (!is_tls && has_only_sockets(c))
		outbound_allow_relay(c->out);
	c->timeout_ms = options->timeout_ms;
	prng_init(&c->prng, prng_entropy());
	c->process = getpid();
	c->watches = watches_new();
	*out = client_handle(c);
	return RK_OK;
}

/* The files are moved. */
static void
use_tls(struct client *c, struct tls_files *files, const char *token)
{
	struct rk_error ignored;

	tls_files_copy(&c->files, files);
	if (list_read(files->revoked, &c->revoked, &ignored) == RK_OK)
		c->revoked_count = list_size(LIST_REVOKED, &c->revoked);
	outbound_use_tls(c->out, files, token, false);
}

enum rk_code
rk_client_open_tls(const struct rk_client_options *options,
		   const struct rk_tls *tls, struct rk_client **out,
		   struct rk_error *err)
{
	char token[RK_TOKEN];
	bool has_token = is_set(tls->token_file);
	struct tls_files files;
	enum rk_code rc;

	/* A token replaces the certificate, but the directory may still have
	 * one. */
	rc = tls_files_find(tls->dir, tls->cacert, tls->cert, tls->key,
			    has_token, &files, err);
	if (!rc)
		rc = tls_files_check(&files, err);
	if (!rc && has_token)
		rc = rk_token_read(tls->token_file, token, err);
	if (!rc)
		rc = client_open(options, true, out, err);
	if (!rc)
		use_tls(client_of(*out), &files, has_token ? token : NULL);
	else
		tls_files_free(&files);
	explicit_bzero(token, sizeof token);
	return rc;
}

void
rk_client_use_full_timeout(struct rk_client *client)
{
	struct rk_error ignored;
	CLIENT_HELD struct client *c = client_begin(client, &ignored);

	if (c != NULL)
		c->uses_full_timeout = true;
}

const char *
rk_client_cluster(const struct rk_client *client)
{
	const struct client *c = client_of(client);

	while (c != NULL && !c->has_cluster)
		c = c->clone;
	return c != NULL ? c->cluster : "";
}

void
rk_client_watch(struct rk_client *client, int fd,
		enum rk_watch (*ready)(void *user), void *user)
{
	struct client *c = client_of(client);
	CLIENT_HELD struct client *taken = NULL;
	struct watch *found = NULL;
	size_t i;

	if (!client_borrow(c, &taken))
		return;
	for (i = CLIENT_WATCHES; i-- > 0;) {
		if (c->watches[i].fd == fd) {
			found = &c->watches[i];
			break;
		}
		if (c->watches[i].fd < 0)
			found = &c->watches[i];
	}
	assert(found != NULL); /* raftkit.h allows only CLIENT_WATCHES. */
	*found = (struct watch){fd, true, ready, user};
}

bool
rk_client_cancelled(const struct rk_client *client)
{
	const struct client *c = client_of(client);

	/* A forked child uses a clone, and starts uncancelled. */
	while (c != NULL && c->process != getpid())
		c = c->clone;
	return c != NULL && c->is_cancelled;
}

static void
serve_watch(struct client *c, struct watch *w)
{
	enum rk_watch next;

	w->is_on = false; /* The callback may make a nested call. */
	next = w->ready(w->user);
	w->is_on = next != RK_WATCH_OFF;
	for (; next == RK_WATCH_CANCEL && c != NULL; c = c->outer)
		c->is_cancelled = true;
}

struct client_deadline
client_deadline_begin(const struct client *c)
{
	uint64_t now_ms = clock_now_ms();

	if (c->timeout_ms == 0)
		return (struct client_deadline){now_ms, CLIENT_NEVER};
	return (struct client_deadline){now_ms, now_ms + c->timeout_ms};
}

void
client_wait(struct client *c, uint64_t until_ms)
{
	struct pollfd polls[CLIENT_WATCHES + 1];
	uint64_t now_ms = clock_now_ms();
	int timeout_ms = outbound_timeout_ms(c->out);
	int left_ms = INT32_MAX;
	size_t i;

	if (until_ms <= now_ms)
		left_ms = 0;
	else if (until_ms - now_ms < INT32_MAX)
		left_ms = (int)(until_ms - now_ms);
	if (timeout_ms < 0 || timeout_ms > left_ms)
		timeout_ms = left_ms;
	polls[0] = (struct pollfd){outbound_fd(c->out), POLLIN, 0};
	for (i = 0; i < CLIENT_WATCHES; i++) {
		polls[i + 1] = (struct pollfd){c->watches[i].fd, POLLIN, 0};
		if (!c->watches[i].is_on)
			polls[i + 1].fd = -1;
	}
	poll(polls, CLIENT_WATCHES + 1, timeout_ms);
	/* Watched descriptors come last: their callbacks may be slow, and the
	 * cluster should get its next request first. */
	outbound_run(c->out);
	for (i = 0; i < CLIENT_WATCHES; i++) {
		/* A call in a callback may have served it in the meantime. */
		if (polls[i + 1].revents != 0 && c->watches[i].is_on &&
		    poll(&polls[i + 1], 1, 0) > 0)
			serve_watch(c, &c->watches[i]);
	}
}

void
client_pause(struct client *c, uint64_t pause_ms,
	     const struct client_deadline *deadline)
{
	uint64_t until_ms = clock_now_ms() + pause_ms;

	if (until_ms > deadline->end_ms)
		until_ms = deadline->end_ms;
	while (clock_now_ms() < until_ms && !c->is_cancelled)
		client_wait(c, until_ms);
}

enum rk_code
client_bad_reply(const struct client *c, struct rk_error *err)
{
	err->code = RK_FAILED;
	return error_wrap(err, "reply of %s", c->endpoints[c->at].url);
}

struct slice
client_body(const struct client *c)
{
	return (struct slice){c->reply.body.data, c->reply.body.len};
}

enum rk_code
client_parse(struct client *c, struct slice text, size_t max,
	     struct rk_error *err)
{
	json_decref(c->reply.json);
	c->reply.json = NULL;
	return json_read(text, max, &c->reply.json, err);
}

enum rk_code
client_call_json(struct client *c, const struct client_request *q,
		 struct client_deadline *deadline, struct rk_error *err)
{
	if (client_call(c, q, deadline, err))
		return err->code;
	if (client_parse(c, client_body(c), LIMIT_JSON_BYTES, err))
		return client_bad_reply(c, err);
	return RK_OK;
}

/* Whether `err` is about this member's machine, not about the query. */
static bool
lacks_machine(const struct client_request *q, const struct rk_error *err)
{
	static const char query[] = "/v1/query";

	return strncmp(q->path, query, sizeof query - 1) == 0 &&
	       (err->code == RK_ABSENT ||
		strcmp(err->hint, "ask another member") == 0);
}

void
client_explain_old(const struct client *c, const char *lacks,
		   struct rk_error *err)
{
	char member[32] = "the member";

	/* A rejected body gets a reply without the member's id. */
	if (c->reply.node != 0)
		snprintf(member, sizeof member, "member %llu",
			 (unsigned long long)c->reply.node);
	error_set(err, RK_REJECTED, "%s at %s has an older version, which %s",
		  member, status_short_url(c->endpoints[c->at].url), lacks);
}

enum rk_code
client_call_capable(struct client *c, const struct client_request *q,
		    const char *lacks, struct rk_error *err)
{
	struct client_deadline deadline = client_deadline_begin(c);
	struct rk_error first = {.code = RK_OK}, last;
	size_t tries, at;

	for (tries = 0; tries < c->endpoint_count; tries++) {
		c->reply.status = 0;
		if (client_call(c, q, &deadline, &last) == RK_OK)
			return RK_OK;
		/* The text of a 400 may be that of a machine. */
		if (c->reply.status != 400 &&
		    keys_are_unsupported(c, q, &last)) {
			client_explain_old(c, lacks, &last);
			error_hint(&last, "no newer member replied. Upgrade at "
					  "least one");
		} else if (!lacks_machine(q, &last)) {
			first = last;
			break;
		}
		at = c->at;
		if (tries == 0) {
			first = last;
			client_discover(c);
		}
		if (clock_now_ms() >= deadline.end_ms)
			break;
		c->at = (at + 1) % c->endpoint_count;
	}
	*err = first;
	return err->code;
}

void
client_discover(struct client *c)
{
	const struct client_request request = {.path = "/v1/status",
					       .once = true};
	uint64_t now_ms = clock_now_ms();
	struct client_deadline deadline = {
		now_ms, now_ms + DISCOVER_MS + client_patience_ms(c)};
	struct rk_error ignored;
	const char *id, *leader;
	json_t *addresses, *url;

	c->discover_ms = now_ms + REDISCOVER_MS;
	if (client_call_json(c, &request, &deadline, &ignored) ||
	    json_get_object(c->reply.json, "addresses", &addresses, &ignored))
		return;
	json_object_foreach(addresses, id, url)
	{
		if (json_is_string(url))
			client_endpoint(c, json_string_value(url), 0);
	}
	/* Through a relay, the way to the leader is no shorter. */
	if (!outbound_has_relay(c->out) &&
	    json_get_text(c->reply.json, "leader_url", &leader, &ignored) ==
		    RK_OK)
		c->at = client_endpoint(c, leader, c->at);
}

void
client_rediscover(struct client *c)
{
	if (c->was_reached && clock_now_ms() >= c->discover_ms)
		client_discover(c);
}

const char *
client_level_name(enum rk_level level)
{
	if (level == RK_STALE)
		return "stale";
	return level == RK_LEADER ? "leader" : "linearizable";
}

void
rk_session_new(char id[17])
{
	snprintf(id, 17, "%016llx", (unsigned long long)prng_entropy());
}

/* ---- one call at a time, in one process ---- */

/* A client's connections belong to the running call, and to the process that
 * opened them. After fork(2), two processes would read each other's replies,
 * and libcurl cannot even free what it shares with the parent: it may wait for
 * threads that the child does not have. So the child uses a clone with its own
 * connections, and leaves the inherited client untouched. A call from a
 * callback also uses a clone, because libcurl is not reentrant. */

static bool
acquire(struct client *c)
{
	int idle = CLIENT_IDLE;

	if (!atomic_compare_exchange_strong(&c->use, &idle, CLIENT_BUSY))
		return false;
	c->user = pthread_self();
	return true;
}

static void
free_all(struct client *c)
{
	struct client *next;

	for (; c != NULL; c = next) {
		next = c->clone;
		outbound_close(c->out);
		tls_files_free(&c->files);
		bytes_close(&c->revoked);
		bytes_close(&c->reply.body);
		json_decref(c->reply.json);
		mem_free(c->runs);
		json_decref(c->answers);
		if (c->outer == NULL)
			mem_free(c->watches);
		mem_free(c);
	}
}

void
rk_client_close(struct rk_client *client)
{
	struct client *c = client_of(client);

	/* Do not free clients inherited from another process. */
	while (c != NULL && c->process != getpid())
		c = c->clone;
	if (c == NULL)
		return;
	c->is_cancelled = true;
	/* If a call is running, it frees the client when it returns. */
	if (atomic_exchange(&c->use, CLIENT_CLOSING) == CLIENT_IDLE)
		free_all(c);
}

/* Clone the endpoints, leader, certificates and watched descriptors. */
static struct client *
clone_new(struct client *c, struct rk_error *err)
{
	struct client *s = mem_alloc(1, sizeof *s);

	if (outbound_open_client(&s->out, err)) {
		mem_free(s);
		return NULL;
	}
	outbound_use_tls_of(s->out, c->out);
	tls_files_copy(&s->files, &c->files);
	if (c->revoked_count > 0)
		client_use_revoked(s, &c->revoked);
	s->process = getpid();
	s->outer = c;
	s->is_tls = c->is_tls;
	memcpy(s->endpoints, c->endpoints, sizeof s->endpoints);
	s->endpoint_count = c->endpoint_count;
	s->at = c->at;
	s->timeout_ms = c->timeout_ms;
	s->uses_full_timeout = c->uses_full_timeout;
	memcpy(s->cluster, c->cluster, sizeof s->cluster);
	s->has_cluster = c->has_cluster;
	s->was_reached = c->was_reached;
	s->discover_ms = c->discover_ms;
	prng_init(&s->prng, prng_entropy());
	s->watches = c->watches;
	s->reply.node = c->reply.node;
	s->on_wrong_key = c->on_wrong_key;
	s->wrong_key_user = c->wrong_key_user;
	s->ignores_only_reserved = c->ignores_only_reserved;
	return s;
}

/* In a forked child, another thread may race to create the clone. */
static struct client *
clone_of(struct client *c, struct rk_error *err)
{
	struct client *none = NULL, *s = c->clone;

	if (s != NULL)
		return s;
	s = clone_new(c, err);
	if (s == NULL || atomic_compare_exchange_strong(&c->clone, &none, s))
		return s;
	free_all(s);
	return none;
}

struct client *
client_begin(struct rk_client *client, struct rk_error *err)
{
	struct client *c = client_of(client);

	while (c != NULL) {
		if (c->process == getpid()) {
			if (acquire(c))
				return c;
			if (c->user != pthread_self()) {
				error_set(err, RK_USAGE,
					  "this client is in use");
				error_hint(err, "another thread is using it; "
						"open one client per thread");
				return NULL;
			}
		}
		c = clone_of(c, err);
	}
	return NULL;
}

void
client_end(struct client **held)
{
	struct client *c = *held;
	int busy = CLIENT_BUSY;

	if (c == NULL)
		return;
	c->user = 0;
	if (!atomic_compare_exchange_strong(&c->use, &busy, CLIENT_IDLE))
		free_all(c); /* It was closed in the meantime. */
}

enum rk_code
client_copy(struct rk_client *client, struct rk_client **copy,
	    struct rk_error *err)
{
	CLIENT_HELD struct client *c = client_begin(client, err);
	struct client *s = c != NULL ? clone_new(c, err) : NULL;

	if (s == NULL)
		return err->code;
	s->outer = NULL;
	s->watches = watches_new();
	s->on_wrong_key = NULL;
	*copy = client_handle(s);
	return RK_OK;
}

bool
client_borrow(struct client *c, struct client **taken)
{
	*taken = acquire(c) ? c : NULL;
	return *taken != NULL || c->user == pthread_self() ||
	       c->process != getpid();
}
