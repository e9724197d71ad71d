/* test_status_page.c - many people who look at GET / at the same time.
 *
 * Member 1 leads, and member 2 does not answer. The linker puts the functions
 * below in place of what a whole member has (-Wl,--wrap; see tests.mk). */

#include "unit.h"

#include <stdio.h>

#include "member/api/status_page.h"
#include "member/page/view.h"
#include "member/report/status.h"
#include "net/wire/outbound.h"

#define VIEWERS 1000

/* What the member has done; the wrappers have no other place for it. */
static struct {
	struct outbound_request question; /* The last one. */
	size_t questions;
	size_t written;
	size_t answers;
} did;

void __wrap_status_write(struct node *n, struct bytes *out);
struct outbound_call *
__wrap_outbound_start(struct outbound *out,
		      const struct outbound_request *request);
const char *__wrap_inbound_header(const struct inbound_request *r,
				  const char *name);
void __wrap_inbound_add_header(struct inbound_request *r, const char *name,
			       const char *value);
void __wrap_reply_send(struct node *n, struct inbound_request *r, int status,
		       const char *type, struct bytes *body);
void __wrap_view_write(struct bytes *out, const struct view *v);

void
__wrap_status_write(struct node *n, struct bytes *out)
{
	(void)n;
	bytes_append_text(
		out, "{\"id\":1,\"term\":1,\"leader\":1,\"first\":1,\"last\":1,"
		     "\"commit\":1,\"applied\":1,\"uptime_ms\":1,"
		     "\"role\":\"leader\",\"disk\":\"ok\","
		     "\"address\":\"http://127.0.0.1:7401\",\"addresses\":{"
		     "\"1\":\"http://127.0.0.1:7401\","
		     "\"2\":\"http://127.0.0.1:7402\"},\"voters\":[1,2]}\n");
}

struct outbound_call *
__wrap_outbound_start(struct outbound *out,
		      const struct outbound_request *request)
{
	(void)out;
	/* At that address there may be another cluster by now. */
	assert_string_equal(request->headers[0], "Raft-Cluster: 123abc");
	did.question = *request;
	did.questions++;
	return nullptr;
}

/* Each second viewer has a browser. */
const char *
__wrap_inbound_header(const struct inbound_request *r, const char *name)
{
	assert_string_equal(name, "Accept");
	return (uintptr_t)r % 2 == 0 ? "text/html" : "*/*";
}

void
__wrap_inbound_add_header(struct inbound_request *r, const char *name,
			  const char *value)
{
	(void)r;
	(void)name;
	(void)value;
}

void
__wrap_reply_send(struct node *n, struct inbound_request *r, int status,
		  const char *type, struct bytes *body)
{
	bool is_browser = (uintptr_t)r % 2 == 0;

	(void)n;
	did.answers++;
	assert_int_equal(status, 200);
	assert_string_equal(type, is_browser ? "text/html; charset=utf-8"
					     : "text/plain; charset=utf-8");
	assert_int_equal(body->data[0], is_browser ? '<' : 'n');
	bytes_close(body);
}

void
__wrap_view_write(struct bytes *out, const struct view *v)
{
	(void)v;
	did.written++;
	bytes_append_text(out, "<page>");
}

static void
viewers_share_the_questions_and_the_page(void **state)
{
	const struct outbound_reply silence = {.outcome = OUTBOUND_TIMEOUT,
					       .why = "no answer in time"};
	struct node *n = mem_alloc(1, sizeof *n);
	uintptr_t i;

	(void)state;
	n->self.id = 1;
	snprintf(n->url, sizeof n->url, "http://127.0.0.1:7401");
	n->self.cluster = "123abc";
	pages_open(n);
	for (i = 1; i <= VIEWERS; i++)
		page_handle(n, (struct inbound_request *)i);
	assert_int_equal(did.questions, 1);
	assert_int_equal(did.answers, 0);
	did.question.done(did.question.user, nullptr, &silence);
	assert_int_equal(did.questions, 1);
	assert_int_equal(did.answers, VIEWERS);
	assert_int_equal(did.written, 1);
	/* The next one has to see what is new. */
	page_handle(n, (struct inbound_request *)2);
	assert_int_equal(did.questions, 2);
	did.question.done(did.question.user, nullptr, &silence);
	assert_int_equal(did.written, 2);
	pages_close(n);
	mem_free(n);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(viewers_share_the_questions_and_the_page),
	};

	return unit_run("status_page", tests, LEN(tests));
}
