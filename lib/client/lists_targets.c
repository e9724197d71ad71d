/* lists_targets.c - find the members that are to get the lists. */

#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "client/lists_send.h"
#include "net/status/census.h"
#include "net/status/codec_status.h"
#include "net/tls/cert_dir.h"

static bool
begins_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* The directory's own certificate may be expired or revoked, so the client gets
 * one that exists only in memory. */
enum rk_code
targets_open(struct sending *s, struct rk_error *err)
{
	struct rk_client *client = nullptr;
	struct trust *trust;

	if (client_open(s->options, true, &client, err) ||
	    cert_dir_lend(s->dir, &trust, err) ||
	    client_use_trust(client_of(client), trust, err)) {
		rk_client_close(client);
		return err->code;
	}
	s->c = client_of(client);
	return RK_OK;
}

enum use
targets_use(const struct sending *s, const struct rk_cluster_status *status)
{
	char own[PIN_TEXT], value[PIN_TEXT];
	const struct rk_member_status *m;
	enum use use = USE_NONE;

	cert_dir_pin(s->dir, own);
	for (m = status->members; m < status->members + status->count; m++) {
		if (!rk_member_value(m, "certificate_until", value,
				     sizeof value))
			continue;
		if (!rk_member_value(m, "authority", value, sizeof value) ||
		    value[0] == '\0' || own[0] == '\0')
			use = USE_UNKNOWN;
		else if (strcmp(value, own) == 0)
			return USE_SOME;
	}
	return use;
}

static bool
is_local(const char *url)
{
	const char *host = url + strcspn(url, ":");

	return !begins_with(url, "http://") ||
	       begins_with(host, "://localhost:") ||
	       begins_with(host, "://[::1]:") ||
	       (begins_with(host, "://127.") &&
		host[3 + strspn(host + 3, "0123456789.")] == ':');
}

/* A stranger may be a proxy, or a tunnel to a socket, so ask as the other
 * programs do. Anybody on the network could forge a reply in clear text. */
static bool
find_by_gateway(struct sending *s)
{
	struct rk_cluster_status *status = nullptr;
	struct rk_error *why = &s->gateway_error;
	enum use use = USE_UNKNOWN;
	struct rk_client *client;
	bool is_safe = true;
	struct client *c;
	size_t i;

	if (s->config == nullptr || client_open_config(s->config, &client, why))
		return false;
	c = client_of(client);
	for (i = 0; i < c->endpoint_count; i++)
		is_safe &= c->is_tls || is_local(c->endpoints[i].url);
	if (rk_client_status(client, &status, why) == RK_OK) {
		use = targets_use(s, status);
		error_set(why, RK_REJECTED, "%s",
			  use == USE_SOME
				  ? "the lists are not sent in clear text"
				  : "the members do not name this CA");
	}
	s->is_gateway_late = c->status_failure.has_timed_out;
	s->is_unused = use == USE_NONE;
	if (use != USE_SOME || !is_safe) {
		rk_cluster_status_free(status);
		rk_client_close(client);
		return false;
	}
	rk_client_close(client_handle(s->c));
	s->c = c;
	s->status = status;
	s->is_by_gateway = true;
	return true;
}

/* Find out what is at each endpoint. True if there is a stranger. */
static bool
probe_endpoints(struct sending *s)
{
	bool has_stranger = false;
	struct side_call *call;
	size_t i;

	for (i = 0; i < s->c->endpoint_count; i++)
		side_call_start(
			s->c, &s->endpoints[i],
			(struct outbound_request){.method = "GET",
						  .url = s->c->endpoints[i].url,
						  .path = "/livez",
						  .deadline_ms = CENSUS_MS});
	for (i = 0; i < s->c->endpoint_count; i++) {
		call = &s->endpoints[i];
		side_call_await(s->c, call);
		if (call->status == 200)
			error_set(&call->why, RK_DENIED, "it gives no status");
		has_stranger |= cause_is_stranger(call->cause);
	}
	return has_stranger;
}

/* A slow cluster must not pass for an absent one, so ask again while an
 * endpoint is silent. */
static bool
may_appear(const struct sending *s)
{
	const bool waits = (s->flags & RK_CERT_WAIT) != 0;
	const struct side_call *call = s->endpoints;
	const struct rk_error *why = &s->gateway_error;

	if (why->code == RK_UNREACHABLE && (waits || s->is_gateway_late))
		return true;
	for (; call < s->endpoints + s->c->endpoint_count; call++) {
		if (cause_is_silence(call->cause) || call->status == 200 ||
		    (waits && cause_is_absence(call->cause)))
			return true;
	}
	return false;
}

enum rk_code
targets_find_members(struct sending *s, struct rk_error *err)
{
	const struct client_deadline deadline = client_deadline_begin(s->c);
	struct rk_error last;

	do {
		if (rk_client_status(client_handle(s->c), &s->status, &last) ==
			    RK_OK ||
		    (probe_endpoints(s) && find_by_gateway(s)))
			return RK_OK;
		if (last.code == RK_DENIED || s->is_unused || !may_appear(s))
			break;
		client_pause(s->c, SENDING_POLL_MS, &deadline);
	} while (clock_now_ms() < deadline.end_ms);
	*err = last;
	return err->code;
}

void
targets_report_endpoints(const struct sending *s)
{
	struct rk_error why;
	bool is_down;
	size_t i;

	for (i = 0; i < s->c->endpoint_count; i++) {
		const enum cause cause = s->endpoints[i].cause;

		why = s->endpoints[i].why;
		is_down = cause_is_absence(cause) ||
			  (cause_is_stranger(cause) && s->is_unused);
		if (cause_is_stranger(cause) && s->gateway_error.code)
			error_set(&why, why.code,
				  "%.60s; with the client's settings: %.160s",
				  s->endpoints[i].why.text,
				  s->gateway_error.text);
		error_wrap(&why, "%s",
			   status_short_url(s->c->endpoints[i].url));
		s->on_effect(s->user, 0,
			     is_down ? RK_CERT_DOWN : RK_CERT_UNCONFIRMED,
			     why.text);
	}
}
