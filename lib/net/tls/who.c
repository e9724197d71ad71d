/* who.c - the identity and the scope of a member or client. */

#include "net/tls/who.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/limits.h"
#include "base/mem.h"
#include "entry/key.h"

#define MEMBER "raftkit:member:"
#define CLIENT "raftkit:client:"
#define SCOPE  "?scope="
/* Versions that do not know it find no valid scope, and accept nothing. */
#define KEYS "&keys="

#define PLAIN                                                                  \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-"

/* The longest name in a certificate, and of a token. */
#define NAME_BYTES 64

static const char *const names[] = {
	[SCOPE_NONE] = "none",     [SCOPE_READ] = "read",
	[SCOPE_APPEND] = "append", [SCOPE_ADMIN] = "admin",
	[SCOPE_MEMBER] = "member",
};

const char *
who_scope_name(enum who_scope scope)
{
	return names[scope];
}

bool
who_scope_read(const char *text, enum who_scope *scope)
{
	size_t i;

	for (i = SCOPE_READ; i <= SCOPE_ADMIN; i++) {
		if (strcmp(text, names[i]) == 0) {
			*scope = (enum who_scope)i;
			return true;
		}
	}
	return false;
}

bool
who_name_is_valid(const char *name)
{
	size_t len = strspn(name, PLAIN);

	return len > 0 && len <= NAME_BYTES && name[len] == '\0' &&
	       name[0] != '-' && name[0] != '.';
}

struct who
who_member(rk_id id)
{
	struct who who = {.scope = SCOPE_MEMBER, .member = id};

	snprintf(who.name, sizeof who.name, "member %" PRIu64, id);
	return who;
}

/* ---- patterns of keys ---- */

enum rk_code
who_add_keys(struct who *who, const char *pattern, struct rk_error *err)
{
	size_t len = strlen(who->keys);
	struct key_pattern valid;

	if (who->scope > SCOPE_APPEND)
		return error_set(err, RK_USAGE,
				 "the scope %s cannot be limited to some keys",
				 who_scope_name(who->scope));
	if (key_pattern_read(&valid, pattern, err))
		return err->code;
	if (len + strlen(pattern) + 1 >= sizeof who->keys)
		return error_set(err, RK_USAGE,
				 "the patterns have more than %d bytes in all",
				 WHO_KEYS_BYTES - 1);
	snprintf(who->keys + len, sizeof who->keys - len, "%s\n", pattern);
	return RK_OK;
}

void
who_write_keys(struct bytes *out, const struct who *who)
{
	const char *p;

	for (p = who->keys; p[0] != '\0' && p[1] != '\0'; p++) {
		if (*p == '\n')
			bytes_append_char(out, ',');
		else if (strchr(PLAIN "/*@:", *p) != nullptr)
			bytes_append_char(out, *p);
		else
			bytes_printf(out, "%%%02X", (unsigned char)*p);
	}
}

/* Decode the pattern at `*text`, and advance to the comma or the end. */
static bool
decode_pattern(const char **text, char pattern[LIMIT_KEY_BYTES + 2])
{
	const char *p = *text;
	size_t len = 0;

	for (; *p != ',' && *p != '\0' && len <= LIMIT_KEY_BYTES; p++) {
		pattern[len++] = *p;
		if (*p != '%')
			continue;
		if (!isxdigit((unsigned char)p[1]) ||
		    !isxdigit((unsigned char)p[2]))
			return false;
		pattern[len - 1] =
			(char)strtol((char[]){p[1], p[2], '\0'}, nullptr, 16);
		p += 2;
	}
	pattern[len] = '\0';
	*text = p;
	return (*p == ',' || *p == '\0') && strlen(pattern) == len;
}

bool
who_read_keys(const char *text, struct who *who)
{
	char pattern[LIMIT_KEY_BYTES + 2];
	struct rk_error ignored;

	do {
		if (!decode_pattern(&text, pattern) ||
		    who_add_keys(who, pattern, &ignored))
			return false;
	} while (*text++ == ',');
	return true;
}

/* ---- in a certificate ---- */

void
who_write(struct bytes *uri, const struct who *who)
{
	if (who->scope == SCOPE_MEMBER)
		bytes_printf(uri, MEMBER "%" PRIu64, who->member);
	else
		bytes_printf(uri, CLIENT "%s" SCOPE "%s", who->name,
			     who_scope_name(who->scope));
	if (who->keys[0] == '\0')
		return;
	bytes_append_text(uri, KEYS);
	who_write_keys(uri, who);
}

static bool
read_client(const char *text, struct who *who)
{
	const char *scope = strstr(text, SCOPE);
	size_t len = scope != nullptr ? (size_t)(scope - text) : 0;
	const char *keys;
	char word[8];

	if (len == 0 || len >= sizeof who->name)
		return false;
	memcpy(who->name, text, len);
	who->name[len] = '\0';
	scope += strlen(SCOPE);
	keys = strstr(scope, KEYS);
	snprintf(word, sizeof word, "%.*s",
		 keys != nullptr ? (int)(keys - scope) : -1, scope);
	return who_name_is_valid(who->name) &&
	       who_scope_read(word, &who->scope) &&
	       (keys == nullptr || who_read_keys(keys + strlen(KEYS), who));
}

bool
who_read(const char *uri, struct who *who)
{
	const char *id = uri + strlen(MEMBER);

	*who = (struct who){.scope = SCOPE_NONE};
	if (strncmp(uri, CLIENT, strlen(CLIENT)) == 0) {
		if (read_client(uri + strlen(CLIENT), who))
			return true;
		*who = (struct who){.scope = SCOPE_NONE};
		return false;
	}
	if (strncmp(uri, MEMBER, strlen(MEMBER)) != 0 ||
	    !bytes_parse_u64(id, strlen(id), LIMIT_NUMBER, &who->member) ||
	    who->member == 0)
		return false;
	*who = who_member(who->member);
	return true;
}
