/* nowhere.c - outbound.h of one whose calls nobody ever answers. */

#include "base/mem.h"
#include "net/wire/outbound.h"

struct outbound_call {
	struct outbound *out;
	struct outbound_call *next;
	void *user;
	void (*done)(void *user, struct outbound_call *call,
		     const struct outbound_reply *reply);
	struct payload *payload;
};

struct outbound {
	struct outbound_call *calls;
};

enum rk_code
outbound_open(struct outbound **out, struct rk_error *err)
{
	(void)err;
	*out = mem_alloc(1, sizeof **out);
	return RK_OK;
}

void
outbound_close(struct outbound *out)
{
	if (out == nullptr)
		return;
	while (out->calls != nullptr)
		outbound_cancel(out->calls);
	mem_free(out);
}

void
outbound_use_tls(struct outbound *out, struct tls_files *files,
		 bool is_clear_allowed)
{
	(void)out;
	(void)is_clear_allowed;
	trust_files_free(files);
}

void
outbound_use_trust(struct outbound *out, struct trust *trust)
{
	(void)out;
	trust_unref(trust);
}

void
outbound_renew_tls(struct outbound *out, struct tls_files *files)
{
	(void)out;
	trust_files_free(files);
}

int
outbound_fd(const struct outbound *out)
{
	(void)out;
	return -1;
}

int
outbound_timeout_ms(struct outbound *out)
{
	(void)out;
	return -1;
}

void
outbound_run(struct outbound *out)
{
	(void)out;
}

void
outbound_wait(struct outbound *out, int timeout_ms)
{
	(void)out;
	(void)timeout_ms;
}

struct outbound_call *
outbound_start(struct outbound *out, const struct outbound_request *request)
{
	struct outbound_call *call = mem_alloc(1, sizeof *call);

	*call = (struct outbound_call){
		.out = out,
		.next = out->calls,
		.user = request->user,
		.done = request->done,
		.payload = request->payload != nullptr
				   ? payload_ref(request->payload)
				   : nullptr,
	};
	out->calls = call;
	return call;
}

void
outbound_cancel(struct outbound_call *call)
{
	const struct outbound_reply reply = {.outcome = OUTBOUND_CANCELLED,
					     .why = "cancelled"};
	struct outbound_call **at = &call->out->calls;

	while (*at != call)
		at = &(*at)->next;
	*at = call->next;
	call->done(call->user, call, &reply);
	payload_unref(call->payload);
	mem_free(call);
}

bool
outbound_was_sent(const struct outbound_call *call)
{
	(void)call;
	return false;
}

void
outbound_pause(struct outbound_call *call, bool is_paused)
{
	(void)call;
	(void)is_paused;
}

const char *
outbound_reply_header(const struct outbound_call *call, const char *name)
{
	(void)call;
	(void)name;
	return nullptr;
}

bool
outbound_awaits_kernel(const struct outbound_call *call)
{
	(void)call;
	return false;
}

unsigned
outbound_resent(const struct outbound_call *call)
{
	(void)call;
	return 0;
}

uint64_t
outbound_moved_ms(struct outbound_call *call)
{
	(void)call;
	return 0;
}

bool
outbound_is_narrow(const struct outbound *out, const char *url)
{
	(void)out;
	(void)url;
	return false;
}

void
outbound_resolve(struct outbound *out, const char *url, bool is_again)
{
	(void)out;
	(void)url;
	(void)is_again;
}

bool
outbound_awaits_lookup(const struct outbound_call *call)
{
	(void)call;
	return false;
}
