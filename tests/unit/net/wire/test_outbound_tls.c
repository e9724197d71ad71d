/* test_outbound_tls.c - which servers a client trusts, and how it waits for
 * them. */

#include "unit.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/lazy.h"
#include "base/mem.h"
#include "fake_server.h"
#include "talk.h"

#define HEARTBEATS  20
#define DEADLINE_MS 20

/* The authorities that libcurl takes if it is given no directory of them; "":
 * it takes none, as before version 8.17. */
static char built_in[96];

/* An option that libcurl refuses, and with which code; 0: none. */
static CURLoption refused;
static CURLcode refusal;

typedef CURLcode set_option(CURL *easy, CURLoption option, ...);

/* Stands before the real one. All values are as large as a pointer. */
static CURLcode
with_built_in(CURL *easy, CURLoption option, ...)
{
	set_option *real = curl_easy_setopt;
	va_list args;
	void *value;

	va_start(args, option);
	value = va_arg(args, void *);
	va_end(args);
	if (option == refused)
		return refusal;
	if (option == CURLOPT_CAPATH && value == nullptr && built_in[0] != '\0')
		return real(easy, CURLOPT_CAINFO, built_in);
	return real(easy, option, value);
}

/* What libcurl says of itself; a version of 0: the truth. */
static curl_version_info_data claimed;

static curl_version_info_data *
claim_version(CURLversion age)
{
	return claimed.version_num != 0 ? &claimed : curl_version_info(age);
}

void *__real_lazy_find(enum lazy_library library, const char *name);
void *__wrap_lazy_find(enum lazy_library library, const char *name);

void *
__wrap_lazy_find(enum lazy_library library, const char *name)
{
	if (strcmp(name, "curl_easy_setopt") == 0)
		return (void *)(uintptr_t)with_built_in;
	if (strcmp(name, "curl_version_info") == 0)
		return (void *)(uintptr_t)claim_version;
	return __real_lazy_find(library, name);
}

static enum rk_code
open_with(unsigned version, const char *tls)
{
	struct outbound *out = nullptr;
	struct rk_error err;
	enum rk_code rc;

	claimed = (curl_version_info_data){
		.version = "7", .version_num = version, .ssl_version = tls};
	rc = outbound_open(&out, &err);
	claimed.version_num = 0;
	outbound_close(out);
	return rc;
}

static void
libcurl_that_cannot_check_revocations_is_refused(void **state)
{
	(void)state;
	assert_int_equal(open_with(0x075000, "OpenSSL/3.0.2"), RK_FAILED);
	assert_int_equal(open_with(0x075100, "OpenSSL/3.0.2"), RK_OK);
	assert_int_equal(open_with(0x075300, "GnuTLS/3.7.3"), RK_FAILED);
	assert_int_equal(open_with(0x075301, "GnuTLS/3.7.3"), RK_OK);
}

static void
append_file(struct bytes *to, struct tls_files files)
{
	struct rk_error err;

	assert_int_equal(file_read_whole(files.authority, 1 << 20, to, &err),
			 RK_OK);
	trust_files_free(&files);
}

static void
authority_that_only_the_host_trusts_does_not_count(void **state)
{
	struct bytes both = {};
	struct talk t;
	int is_peer;
	FILE *f;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	append_file(&both, certs_files(&t.certs, ""));
	append_file(&both, certs_files(&t.certs, "other"));
	snprintf(built_in, sizeof built_in, "%s/both.pem", t.certs.dir);
	f = fopen(built_in, "w");
	assert_non_null(f);
	assert_int_equal(fwrite(both.data, 1, both.len, f), both.len);
	assert_int_equal(fclose(f), 0);
	bytes_close(&both);
	talk_be(&t, "alice");
	assert_int_equal(talk_ask(&t, "/read"), 200);
	http_close(&t.http);
	talk_serve(&t, certs_trust(&t.certs, "other"));
	for (is_peer = 0; is_peer < 2; is_peer++) {
		assert_int_equal(talk_ask_with(&t, "/open",
					       (struct slice){nullptr, 0},
					       is_peer),
				 0);
		assert_string_equal(t.why,
				    "its certificate is of another authority");
	}
	built_in[0] = '\0';
	talk_end(&t);
}

static void
refused_option_fails_the_call_unless_it_turns_off_what_is_missing(void **state)
{
	struct talk t;
	int is_peer;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	for (is_peer = 0; is_peer < 2; is_peer++) {
		refused = CURLOPT_CAINFO;
		refusal = CURLE_NOT_BUILT_IN;
		talk_be(&t, "alice");
		assert_int_equal(talk_ask_with(&t, "/read",
					       (struct slice){nullptr, 0},
					       is_peer),
				 0);
		assert_int_equal(t.reply.outcome, OUTBOUND_UNREACHABLE);
		assert_string_equal(t.why, "libcurl refuses CURLOPT_CAINFO");
		refused = (CURLoption)321; /* CURLOPT_CA_CACHE_TIMEOUT */
		refusal = is_peer ? CURLE_NOT_BUILT_IN : CURLE_UNKNOWN_OPTION;
		assert_int_equal(talk_ask_with(&t, "/read",
					       (struct slice){nullptr, 0},
					       is_peer),
				 200);
	}
	refused = 0;
	talk_end(&t);
}

/* Both directions block, and the records do not end with the pieces. */
static void
client_sends_and_receives_megabytes_on_one_connection(void **state)
{
	const size_t len = 5U << 20;
	uint8_t *body = mem_alloc(len, 1);
	struct tls_files files;
	struct trust *trust;
	struct rk_error err;
	struct talk t;
	size_t i;

	(void)state;
	for (i = 0; i < len; i++)
		body[i] = (uint8_t)('a' + i % 23);
	talk_begin(&t, CLEAR_TEXT_NONE);
	t.http.body_limit = len;
	files = certs_files(&t.certs, "alice");
	assert_int_equal(
		trust_read_client(&files, nullptr, nullptr, &trust, &err),
		RK_OK);
	assert_int_equal(outbound_open_client(&t.out, &err), RK_OK);
	outbound_use_trust(t.out, trust);
	for (i = 0; i < 2; i++) {
		assert_int_equal(talk_ask_with(&t, "/append",
					       (struct slice){body, len},
					       false),
				 200);
		assert_non_null(memmem(t.body.data, t.body.len, body, len));
	}
	assert_int_equal(talk_ask(&t, "/admin"), 403);
	trust_files_free(&files);
	mem_free(body);
	talk_end(&t);
}

/* libcurl connects again if a reused connection closes without a reply. */
static void
request_that_was_sent_stays_so_if_the_next_server_is_not_trusted(void **state)
{
	struct trust *other;
	struct talk t;
	int i;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	talk_be(&t, "alice");
	assert_int_equal(talk_ask(&t, "/read"), 200);
	talk_start(&t, "/read", (struct slice){nullptr, 0}, false);
	for (i = 0; i < 5; i++)
		outbound_wait(t.out, 1);
	/* This closes alice's connection. */
	other = certs_trust(&t.certs, "other");
	inbound_set_trust(t.http.in, other);
	trust_unref(other);
	talk_await(&t);
	assert_int_equal(t.reply.outcome, OUTBOUND_CUT);
	talk_end(&t);
}

static void
on_done(void *user, struct outbound_call *call,
	const struct outbound_reply *reply)
{
	(void)call;
	assert_int_equal(reply->outcome, OUTBOUND_UNREACHABLE);
	++*(unsigned *)user;
}

/* It takes no request, as it sends no key either. */
static enum fake_action
say_nothing(void *user, const struct fake_request *r, struct bytes *out)
{
	(void)user;
	(void)r;
	(void)out;
	return FAKE_HANG;
}

/* If each began a handshake of its own, busy members would do nothing else. */
static void
heartbeats_wait_for_the_handshake_of_the_first(void **state)
{
	struct fake_server *s = fake_server_start(say_nothing, nullptr);
	unsigned ended = 0, i;
	const struct outbound_request q = {.method = "POST",
					   .url = fake_server_url(s),
					   .path = "/x",
					   .is_peer = true,
					   .deadline_ms = DEADLINE_MS,
					   .user = &ended,
					   .done = on_done};
	struct talk t;

	(void)state;
	talk_begin(&t, CLEAR_TEXT_NONE);
	talk_be(&t, "alice");
	for (i = 0; i < HEARTBEATS; i++) {
		outbound_start(t.out, &q);
		while (ended <= i)
			outbound_wait(t.out, -1);
	}
	/* On a busy machine, some connect again: it has been a while. */
	assert_in_range(fake_server_connections(s), 1, HEARTBEATS / 2);
	talk_end(&t);
	fake_server_stop(s);
}

static void
handshake_with_old_certificates_is_not_waited_for(void **state)
{
	struct sockaddr_in a = {.sin_family = AF_INET,
				.sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct pollfd silent = {.fd = socket(AF_INET, SOCK_STREAM, 0),
				.events = POLLIN};
	socklen_t len = sizeof a;
	char url[64];
	int fds[2];
	unsigned ended = 0, i;
	const struct outbound_request q = {.method = "POST",
					   .url = url,
					   .path = "/x",
					   .is_peer = true,
					   .deadline_ms = 10 * DEADLINE_MS,
					   .user = &ended,
					   .done = on_done};
	struct tls_files files;
	struct talk t;

	(void)state;
	assert_int_equal(bind(silent.fd, (struct sockaddr *)&a, len), 0);
	assert_int_equal(getsockname(silent.fd, (struct sockaddr *)&a, &len),
			 0);
	assert_int_equal(listen(silent.fd, 2), 0);
	snprintf(url, sizeof url, "http://127.0.0.1:%u", ntohs(a.sin_port));
	talk_begin(&t, CLEAR_TEXT_NONE);
	talk_be(&t, "alice");
	for (i = 0; i < 2; i++) {
		outbound_start(t.out, &q);
		while (ended <= i)
			outbound_wait(t.out, -1);
		assert_int_equal(poll(&silent, 1, 10000), 1);
		fds[i] = accept(silent.fd, nullptr, nullptr);
		files = certs_files(&t.certs, "alice");
		outbound_renew_tls(t.out, &files);
	}
	talk_end(&t);
	close(fds[0]);
	close(fds[1]);
	close(silent.fd);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			libcurl_that_cannot_check_revocations_is_refused),
		cmocka_unit_test(
			refused_option_fails_the_call_unless_it_turns_off_what_is_missing),
		cmocka_unit_test(
			client_sends_and_receives_megabytes_on_one_connection),
		cmocka_unit_test(
			authority_that_only_the_host_trusts_does_not_count),
		cmocka_unit_test(
			request_that_was_sent_stays_so_if_the_next_server_is_not_trusted),
		cmocka_unit_test(
			heartbeats_wait_for_the_handshake_of_the_first),
		cmocka_unit_test(
			handshake_with_old_certificates_is_not_waited_for),
	};

	signal(SIGPIPE, SIG_IGN); /* See outbound_open(). */
	return unit_run("outbound_tls", tests, LEN(tests));
}
