/* outbound.c - the HTTP client: its lanes and its event loop.
 *
 * Each lane has its own curl multi handle, and so its own pool of connections.
 * One poller watches the sockets of all lanes; the tag of an event holds the
 * lane's index and the socket. */

#include "net/wire/outbound.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/mem.h"
#include "base/poller.h"
#include "net/wire/outbound_link.h"

#define NEVER UINT64_MAX

/* The most connections that a lane keeps, unless its calls name a number. */
#define LANE_CONNECTIONS 64L

/* With a budget, only so many new connections of a lane begin within this time.
 * Otherwise one of libcurl's timers would do all their handshakes at once. */
#define CONNECTING_MOST 6
#define CONNECTING_MS   30

/* The oldest version that is tested. Before 7.80, nothing keeps libcurl from
 * sending a request twice; see outbound_curl.c. The build accepts older
 * versions, as clients do not load libcurl. */
#define CURL_LEAST      0x075100
#define CURL_LEAST_TEXT "7.81 with OpenSSL, or 7.83.1"

/* Before that, CURLOPT_CERTINFO with GnuTLS fails for most elliptic keys. So
 * the first revocation would cut the members off from one another. */
#define CURL_GNUTLS_LEAST 0x075301

/* ---- lanes ---- */

/* Null for a handle that libcurl has made for itself. */
static struct transfer *
transfer_of(CURL *easy)
{
	char *t = nullptr;

	curl_easy_getinfo(easy, CURLINFO_PRIVATE, &t);
	return (void *)t;
}

/* libcurl calls this to have a socket watched. `known` is not null if the
 * socket is watched already. An error result would end all transfers of the
 * lane, so a failure is only noted here. */
static int
on_socket(CURL *easy, curl_socket_t fd, int what, void *user, void *known)
{
	struct outbound_lane *lane = user;
	struct transfer *t = transfer_of(easy);
	const uint64_t tag = lane->tag | (uint32_t)fd;
	const int poller = lane->out->poller;
	const unsigned wanted = (what != CURL_POLL_OUT ? POLLER_IN : 0U) |
				(what != CURL_POLL_IN ? POLLER_OUT : 0U);
	bool ok;

	if (t != nullptr && (what != CURL_POLL_REMOVE || t->fd == fd))
		t->fd = what != CURL_POLL_REMOVE ? fd : -1;
	if (what == CURL_POLL_REMOVE) {
		lane->out->has_left_address |= t == nullptr || !t->is_connected;
		poller_remove(poller, fd);
		curl_multi_assign(lane->multi, fd, nullptr);
		return 0;
	}
	if (t != nullptr)
		t->has_socket = true;
	if (what == CURL_POLL_IN && t != nullptr)
		t->is_in_handshake = !t->is_connected;
	ok = known == nullptr && poller_add(poller, fd, wanted, tag);
	if (!ok && (known != nullptr || errno == EEXIST))
		ok = poller_change(poller, fd, wanted, tag);
	if (!ok && t != nullptr)
		t->is_unwatched = lane->out->has_faulty = true;
	else if (ok && known == nullptr)
		curl_multi_assign(lane->multi, fd, lane);
	return 0;
}

static int
on_timer(CURLM *multi, long timeout_ms, void *user)
{
	struct outbound_lane *lane = user;

	(void)multi;
	lane->due_ms =
		timeout_ms < 0 ? NEVER : clock_now_ms() + (uint64_t)timeout_ms;
	return 0;
}

void
outbound_lane_use_curl(struct outbound_lane *lane)
{
	CURLM *m = curl_multi_init();

	assert(m != nullptr); /* Out of memory aborts. */
	lane->multi = m;
	MUST(curl_multi_setopt(m, CURLMOPT_SOCKETFUNCTION, on_socket));
	MUST(curl_multi_setopt(m, CURLMOPT_SOCKETDATA, lane));
	MUST(curl_multi_setopt(m, CURLMOPT_TIMERFUNCTION, on_timer));
	MUST(curl_multi_setopt(m, CURLMOPT_TIMERDATA, lane));
	MUST(curl_multi_setopt(m, CURLMOPT_MAXCONNECTS,
			       lane->connections != 0 ? (long)lane->connections
						      : LANE_CONNECTIONS));
	MUST(curl_multi_setopt(m, CURLMOPT_PIPELINING, (long)CURLPIPE_NOTHING));
}

static struct outbound_lane *
lane_new(struct outbound *out, unsigned number)
{
	struct outbound_lane *lane = mem_alloc(1, sizeof *lane);

	*lane = (struct outbound_lane){.out = out,
				       .number = number,
				       .tag = (uint64_t)out->lane_count << 32,
				       .due_ms = NEVER};
	out->lanes = mem_grow(out->lanes, &out->lane_cap, out->lane_count + 1,
			      sizeof(struct outbound_lane *));
	out->lanes[out->lane_count++] = lane;
	return lane;
}

static void
lane_free(struct outbound_lane *lane)
{
	while (lane->links != nullptr)
		link_free(lane->links);
	while (lane->idle != nullptr)
		outbound_curl_free(lane->idle->owner);
	if (lane->multi != nullptr)
		curl_multi_cleanup(lane->multi);
	mem_free(lane);
}

struct outbound_lane *
outbound_lane(struct outbound *out, unsigned number)
{
	size_t i;

	for (i = 0; i < out->lane_count; i++) {
		if (out->lanes[i]->number == number)
			return out->lanes[i];
	}
	return lane_new(out, number);
}

/* ---- opening and closing ---- */

static enum rk_code
load_curl(struct rk_error *err)
{
	const curl_version_info_data *version;
	bool has_gnutls;

	/* libcurl reads it even then, and unsetenv() is not thread-safe. */
	if (getauxval(AT_SECURE) != 0 && getenv("SSLKEYLOGFILE") != nullptr)
		return error_set(err, RK_FAILED,
				 "a set-user-ID or set-group-ID program cannot "
				 "run a member while SSLKEYLOGFILE is set");
	if (lazy_load(LAZY_CURL, err))
		return err->code;
	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		return error_set(err, RK_FAILED, "initialise libcurl");
	version = curl_version_info(CURLVERSION_FIRST);
	has_gnutls = version->ssl_version != nullptr &&
		     strstr(version->ssl_version, "GnuTLS") != nullptr;
	if (version->version_num >=
	    (has_gnutls ? CURL_GNUTLS_LEAST : CURL_LEAST))
		return RK_OK;
	error_set(err, RK_FAILED,
		  "libcurl %s is too old; a member needs " CURL_LEAST_TEXT,
		  version->version);
	curl_global_cleanup();
	return error_hint(err, "clients work on this host; run the members on "
			       "hosts with a newer libcurl");
}

enum rk_code
outbound_open_client(struct outbound **out, struct rk_error *err)
{
	struct outbound *o = mem_alloc(1, sizeof *o);

	o->is_client = true;
	o->lookups = -1;
	o->poller = poller_open();
	if (o->poller < 0) {
		error_set(err, RK_FAILED, "open a poller: %s", strerror(errno));
		mem_free(o);
		return err->code;
	}
	*out = o;
	return RK_OK;
}

enum rk_code
outbound_open(struct outbound **out, struct rk_error *err)
{
	struct outbound *o = nullptr;

	if (outbound_open_client(&o, err) || load_curl(err)) {
		outbound_close(o);
		return err->code;
	}
	o->is_client = false;
	*out = o;
	return RK_OK;
}

static void
tls_close(struct outbound_tls *tls)
{
	trust_files_free(&tls->files);
	trust_files_free(&tls->files_before);
	mem_free(tls->token);
	trust_unref(tls->trust);
}

/* Any transfer that has not ended; null: there is none. */
static struct transfer *
any_transfer(const struct outbound *out)
{
	struct transfer *t = out->transfers;
	size_t i;

	for (i = 0; t == nullptr && i < out->lane_count; i++)
		t = out->lanes[i]->queued;
	return t;
}

void
outbound_close(struct outbound *out)
{
	struct transfer *t;
	size_t i;

	if (out == nullptr)
		return;
	while ((t = any_transfer(out)) != nullptr ||
	       out->link_calls != nullptr) {
		if (out->link_calls != nullptr)
			outbound_cancel(&out->link_calls->base);
		else
			t->end(t, CURLE_ABORTED_BY_CALLBACK);
	}
	for (i = 0; i < out->lane_count; i++)
		lane_free(out->lanes[i]);
	host_free_all(out);
	tls_close(&out->tls);
	close(out->poller);
	mem_free(out->lanes);
	if (!out->is_client)
		curl_global_cleanup();
	mem_free(out);
}

void
outbound_use_tls(struct outbound *out, struct tls_files *files,
		 bool is_clear_allowed)
{
	assert(!out->is_client);
	outbound_renew_tls(out, files);
	out->tls.is_on = true;
	out->tls.is_clear_allowed = is_clear_allowed;
}

void
outbound_use_trust(struct outbound *out, struct trust *trust)
{
	trust_unref(out->tls.trust);
	out->tls.trust = trust;
	out->tls.read_ms = clock_now_ms();
	out->tls.generation++;
}

const struct trust *
outbound_trust(const struct outbound *out)
{
	return out->tls.trust;
}

void
outbound_use_token(struct outbound *out, const char *token)
{
	struct bytes header = {};

	bytes_printf(&header, "Authorization: Bearer %s%c", token, '\0');
	out->tls.token = (char *)header.data;
}

void
outbound_use_settings_of(struct outbound *out, const struct outbound *other)
{
	if (other->tls.trust != nullptr)
		outbound_use_trust(out, trust_ref(other->tls.trust));
	out->tls.read_ms = other->tls.read_ms;
	if (other->tls.token != nullptr)
		out->tls.token = mem_strdup(other->tls.token);
	out->may_relay = other->may_relay;
	memcpy(out->relay, other->relay, sizeof out->relay);
}

void
outbound_allow_relay(struct outbound *out)
{
	out->may_relay = true;
}

bool
outbound_has_relay(const struct outbound *out)
{
	return out->relay[0] != '\0';
}

void
outbound_renew_tls(struct outbound *out, struct tls_files *files)
{
	trust_files_free(&out->tls.files_before);
	out->tls.files_before = out->tls.files;
	out->tls.files = *files;
	out->tls.generation++;
	*files = (struct tls_files){};
}

/* ---- the event loop ---- */

void
outbound_use_budget(struct outbound *out, const struct budget *budget)
{
	out->budget = budget;
}

int
outbound_fd(const struct outbound *out)
{
	return out->poller;
}

int
outbound_timeout_ms(struct outbound *out)
{
	uint64_t now_ms = clock_now_ms();
	const struct link_call *c;
	uint64_t due_ms = out->check_ms != 0 ? out->check_ms : NEVER;
	size_t i;

	for (i = 0; i < out->lane_count; i++) {
		if (out->lanes[i]->queued != nullptr &&
		    out->lanes[i]->start_ms < due_ms)
			due_ms = out->lanes[i]->start_ms;
		if (out->lanes[i]->due_ms < due_ms)
			due_ms = out->lanes[i]->due_ms;
	}
	for (c = out->link_calls; c != nullptr; c = c->next) {
		const uint64_t ms = c->base.transport->due_ms(c);

		if (ms < due_ms)
			due_ms = ms;
	}
	if (out->has_faulty || out->has_lookup_ended)
		return 0;
	if (due_ms == NEVER)
		return -1;
	if (due_ms <= now_ms)
		return 0;
	return due_ms - now_ms < INT_MAX ? (int)(due_ms - now_ms) : INT_MAX;
}

/* Unless libcurl `may_work`, its event is left for the next run, as the poller
 * reports levels; but not on a lane of links to peers. True: libcurl has got
 * it. */
static bool
on_event(struct outbound *out, const struct poller_event *ev, bool may_work)
{
	struct outbound_lane *lane = out->lanes[ev->tag >> 32];
	int fd = (int)(uint32_t)ev->tag;
	int what = 0;
	int running;

	if (link_handle_event(lane, fd, ev->what) || lane->multi == nullptr ||
	    (!may_work && lane->links == nullptr))
		return false;
	if ((ev->what & (POLLER_IN | POLLER_HUNG)) != 0)
		what |= CURL_CSELECT_IN;
	if ((ev->what & POLLER_OUT) != 0)
		what |= CURL_CSELECT_OUT;
	if ((ev->what & POLLER_ERROR) != 0)
		what |= CURL_CSELECT_ERR;
	curl_multi_socket_action(lane->multi, fd, what, &running);
	return true;
}

/* If a host has several addresses and the first one is silent, libcurl abandons
 * it after half of the connect timeout. But libcurl 7.88 tries the next address
 * only at the next event of that transfer, and there is none. So trigger
 * one. */
static void
resume_connecting(struct outbound *out)
{
	struct transfer *t;

	out->has_left_address = false;
	for (t = out->transfers; t != nullptr; t = t->next) {
		if (t->is_connected || !t->is_added)
			continue;
		curl_easy_pause(t->easy, CURLPAUSE_RECV);
		curl_easy_pause(t->easy, CURLPAUSE_CONT);
	}
}

/* End the transfers whose sockets the poller cannot watch, or of which libcurl
 * has refused an option. */
static void
end_faulty(struct outbound *out)
{
	struct transfer *t = out->transfers;

	out->has_faulty = false;
	while (t != nullptr) {
		if (!t->is_unwatched && t->refused == nullptr) {
			t = t->next;
			continue;
		}
		t->end(t, CURLE_RECV_ERROR);
		t = out->transfers; /* `done` may have ended others. */
	}
}

static void
check_transfers(struct outbound *out, uint64_t now_ms)
{
	struct transfer *t = out->transfers;

	out->check_ms = 0;
	while (t != nullptr) {
		if (t->check_ms > now_ms) {
			transfer_check_at(t, t->check_ms);
		} else if (t->check_ms != 0 &&
			   !outbound_curl_check(t->owner, now_ms)) {
			t->end(t, CURLE_OPERATION_TIMEDOUT);
			t = out->transfers; /* `done` may have ended others. */
			continue;
		}
		t = t->next;
	}
}

static void
end_completed(struct outbound_lane *lane)
{
	struct transfer *t;
	CURLMsg *m;
	int left;

	if (lane->multi == nullptr)
		return;
	while ((m = curl_multi_info_read(lane->multi, &left)) != nullptr) {
		assert(m->msg == CURLMSG_DONE);
		t = transfer_of(m->easy_handle);
		t->end(t, m->data.result);
	}
}

/* How many transfers of the lane are not connected, and were young at
 * `since_ms`. */
static size_t
count_connecting(const struct outbound_lane *lane, uint64_t since_ms)
{
	const struct transfer *t;
	size_t count = 0;

	for (t = lane->out->transfers; t != nullptr; t = t->next)
		count += t->to->lane == lane && t->is_added &&
			 !t->is_connected &&
			 t->started_ms + CONNECTING_MS > since_ms;
	return count;
}

/* Start the queued calls of a lane, until the portion is over. While libcurl
 * `is_behind` with its events, old connections count, too. */
static void
start_queued(struct outbound_lane *lane, struct portion portion, bool is_behind)
{
	size_t connecting =
		count_connecting(lane, is_behind ? 0 : clock_now_ms());
	struct transfer *t;
	int running;

	while ((t = lane->queued) != nullptr && connecting < CONNECTING_MOST) {
		outbound_curl_begin(t->owner);
		lane->due_ms = NEVER;
		curl_multi_socket_action(lane->multi, CURL_SOCKET_TIMEOUT, 0,
					 &running);
		connecting += t->is_added && !t->is_connected;
		if (budget_portion_is_over(portion))
			break;
	}
	lane->start_ms = t != nullptr && connecting >= CONNECTING_MOST
				 ? clock_now_ms() + 1
				 : 0;
}

/* Queue the transfers that wait for a lookup. Calls on links ask by themselves
 * in each run. */
static void
resume_held(struct outbound *out)
{
	struct transfer *t, *next;

	out->has_lookup_ended = false;
	for (t = out->transfers; t != nullptr; t = next) {
		next = t->next;
		if (!t->is_added && t->refused == nullptr)
			transfer_queue(t);
	}
}

void
outbound_run(struct outbound *out)
{
	const struct portion portion = out->budget != nullptr
					       ? budget_portion(out->budget)
					       : (struct portion){NEVER};
	bool may_work = true;
	struct poller_event events[POLLER_EVENTS];
	uint64_t now_ms;
	int running;
	int count;
	size_t i;
	int j;

	count = poller_wait(out->poller, events, POLLER_EVENTS, 0);
	for (j = 0; j < count; j++) {
		if (events[j].tag == TAG_LOOKUPS)
			host_note_lookups(out);
		else if (on_event(out, &events[j], may_work))
			may_work = !budget_portion_is_over(portion);
	}
	if (out->has_lookup_ended)
		resume_held(out);
	for (i = 0; i < out->lane_count; i++) {
		if (out->lanes[i]->queued != nullptr)
			start_queued(out->lanes[i], portion, !may_work);
	}
	now_ms = clock_now_ms();
	for (i = 0; i < out->lane_count; i++) {
		if (out->lanes[i]->due_ms > now_ms)
			continue;
		out->lanes[i]->due_ms = NEVER;
		curl_multi_socket_action(out->lanes[i]->multi,
					 CURL_SOCKET_TIMEOUT, 0, &running);
	}
	if (out->has_left_address)
		resume_connecting(out);
	/* This comes last, because `done` of a call may start others. */
	if (out->has_faulty)
		end_faulty(out);
	for (i = 0; i < out->lane_count; i++)
		end_completed(out->lanes[i]);
	if (out->check_ms != 0 && out->check_ms <= now_ms)
		check_transfers(out, now_ms);
	outbound_links_run(out);
}

void
outbound_wait(struct outbound *out, int timeout_ms)
{
	struct pollfd p = {.fd = out->poller, .events = POLLIN};
	int due_ms = outbound_timeout_ms(out);

	if (due_ms >= 0 && (timeout_ms < 0 || due_ms < timeout_ms))
		timeout_ms = due_ms;
	poll(&p, 1, timeout_ms);
	outbound_run(out);
}
