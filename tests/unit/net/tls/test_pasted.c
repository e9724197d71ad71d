/* test_pasted.c - tokens and invitations in the forms that people give them. */

#include "unit.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "net/tls/pasted.h"

#define HALF       "0123456789abcdef0f1e2d3c4b5a6978"
#define TOKEN      "rk_" HALF HALF
#define PIN        "sha256//47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="
#define INVITATION "http://host1.example:7400 12 " PIN " " HALF HALF

enum encoding { PLAIN, MARKED, LITTLE, BIG, LITTLE_UNMARKED, ENCODINGS };

/* What precedes the secret, and what follows it. */
static const char *const frames[][2] = {
#include "frames.inc"
};

/* The read end of a pipe with the text; `*writer` stays open. */
static int
pipe_of(const char *text, enum encoding how, int *writer)
{
	static const char *const marks[ENCODINGS] = {
		"", "\xef\xbb\xbf", "\xff\xfe", "\xfe\xff", ""};
	struct bytes b = {};
	int fds[2];

	bytes_append_text(&b, marks[how]);
	for (; *text != '\0'; text++) {
		if (how == BIG)
			bytes_append_char(&b, '\0');
		bytes_append_char(&b, *text);
		if (how == LITTLE || how == LITTLE_UNMARKED)
			bytes_append_char(&b, '\0');
	}
	assert_int_equal(pipe(fds), 0);
	if (b.len > 0)
		assert_int_equal(write(fds[1], b.data, b.len), b.len);
	bytes_close(&b);
	*writer = fds[1];
	return fds[0];
}

/* Closes both ends. */
static enum rk_code
read_pipe(int fd, int writer, char token[RK_TOKEN], struct rk_error *err)
{
	char path[32];
	enum rk_code rc;

	close(writer);
	snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
	rc = rk_token_read(path, token, err);
	close(fd);
	return rc;
}

static void
expect_token(const char *text, enum encoding how, const char *expected)
{
	char token[RK_TOKEN];
	struct rk_error err;
	int writer;
	const int fd = pipe_of(text, how, &writer);

	if (read_pipe(fd, writer, token, &err))
		fail_msg("%s, encoding %d: %s", err.text, how, text);
	assert_string_equal(token, expected);
}

/* A terminal has no end of file, so the reader must not wait for one. */
static void
expect_invitation(const char *text, enum encoding how)
{
	char invitation[RK_INVITATION];
	struct rk_error err;
	int writer;
	const int fd = pipe_of(text, how, &writer);

	if (rk_invitation_read(fd, invitation, &err))
		fail_msg("%s, encoding %d: %s", err.text, how, text);
	assert_string_equal(invitation, INVITATION);
	close(writer);
	close(fd);
}

static void
secrets_are_found_in_each_frame_and_encoding(void **state)
{
	enum encoding how;
	char text[512];
	size_t i;

	(void)state;
	for (how = PLAIN; how < ENCODINGS; how++) {
		for (i = 0; i < LEN(frames); i++) {
			snprintf(text, sizeof text, "%s" TOKEN "%s",
				 frames[i][0], frames[i][1]);
			expect_token(text, how, TOKEN);
			snprintf(text, sizeof text, "%s" INVITATION "%s",
				 frames[i][0], frames[i][1]);
			expect_invitation(text, how);
		}
	}
	expect_token("\u201c" TOKEN "\u201d\u00a0", PLAIN, TOKEN);
	expect_invitation("\u201c" INVITATION "\u201d\u00a0", PLAIN);
}

static void
secrets_may_be_wrapped_anywhere(void **state)
{
	static const char token[] = TOKEN, invitation[] = INVITATION;
	char text[512];
	int at;

	(void)state;
	for (at = 3; token[at] != '\0'; at++) {
		snprintf(text, sizeof text, "%.*s\r\n>  %s", at, token,
			 token + at);
		expect_token(text, PLAIN, TOKEN);
	}
	for (at = 0; invitation[at] != '\0'; at++) {
		snprintf(text, sizeof text, "%.*s\r\n>  %s", at, invitation,
			 invitation + at);
		expect_invitation(text, PLAIN);
	}
}

#define ROW(token, file) {token, file, sizeof file - 1},

static const struct row {
	const char *token;
	const char *file;
	size_t len;
} rows[] = {
#include "tokens.inc"
};

static void
expand(struct bytes *out, const char *text, size_t len)
{
	for (out->len = 0; len > 0; len--, text++) {
		if (*text == '@')
			bytes_append_text(out, HALF);
		else
			bytes_append_char(out, *text);
	}
}

static void
file_gives_its_token_or_is_blamed(void **state)
{
	struct bytes text = {};
	const struct row *row;
	char token[RK_TOKEN];
	struct rk_error err;
	int fd, writer;

	(void)state;
	for (row = rows; row < rows + LEN(rows); row++) {
		expand(&text, row->file, row->len);
		fd = pipe_of("", PLAIN, &writer);
		if (text.len > 0)
			assert_int_equal(write(writer, text.data, text.len),
					 text.len);
		if (read_pipe(fd, writer, token, &err)) {
			assert_int_equal(err.code, RK_USAGE);
			assert_non_null(strstr(err.text, "/proc/self/fd/"));
			assert_null(strstr(err.text, "0123456789"));
			strcpy(token, "refused");
		}
		expand(&text, row->token, strlen(row->token) + 1);
		if (strcmp(token, (char *)text.data) != 0)
			fail_msg("'%s' gives %s", row->file, token);
	}
	bytes_close(&text);
	assert_int_equal(rk_token_read(TOKEN, token, &err), RK_USAGE);
	assert_null(strstr(err.text, "0123456789"));
}

static void
part_of_an_invitation_is_none(void **state)
{
	char text[RK_INVITATION], invitation[RK_INVITATION];
	struct rk_error err;
	int len, writer, fd;

	(void)state;
	for (len = 0; len < (int)strlen(INVITATION); len++) {
		snprintf(text, sizeof text, "%.*s", len, INVITATION);
		fd = pipe_of(text, PLAIN, &writer);
		close(writer);
		assert_int_equal(rk_invitation_read(fd, invitation, &err),
				 RK_USAGE);
		assert_null(strstr(err.text, "0123456789"));
		close(fd);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(secrets_are_found_in_each_frame_and_encoding),
		cmocka_unit_test(secrets_may_be_wrapped_anywhere),
		cmocka_unit_test(file_gives_its_token_or_is_blamed),
		cmocka_unit_test(part_of_an_invitation_is_none),
	};

	return unit_run("pasted", tests, LEN(tests));
}
