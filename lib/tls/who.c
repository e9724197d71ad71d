/* who.c - the identity and the scope of a member or client. */

#include "tls/who.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/limits.h"
#include "base/mem.h"

#define MEMBER "raftkit:member:"
#define CLIENT "raftkit:client:"
#define SCOPE  "?scope="

static const char *const names[] = {
	[SCOPE_NONE] = "none",     [SCOPE_READ] = "read",
	[SCOPE_APPEND] = "append", [SCOPE_ADMIN] = "admin",
	[SCOPE_MEMBER] = "member",
};

const char *
scope_name(enum who_scope scope)
{
	return names[scope];
}

bool
scope_read(const char *text, enum who_scope *scope)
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
	static const char allowed[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
				      "abcdefghijklmnopqrstuvwxyz"
				      "0123456789._-";
	size_t len = strspn(name, allowed);

	return len > 0 && len < WHO_NAME_BYTES && name[len] == '\0' &&
	       name[0] != '-' && name[0] != '.';
}

struct who
who_member(rk_id id)
{
	struct who who = {.scope = SCOPE_MEMBER, .member = id};

	snprintf(who.name, sizeof who.name, "member %" PRIu64, id);
	return who;
}

void
who_write(struct bytes *uri, const struct who *who)
{
	if (who->scope == SCOPE_MEMBER)
		bytes_printf(uri, MEMBER "%" PRIu64, who->member);
	else
		bytes_printf(uri, CLIENT "%s" SCOPE "%s", who->name,
			     scope_name(who->scope));
}

static bool
read_client(const char *text, struct who *who)
{
	const char *scope = strstr(text, SCOPE);
	size_t len = scope != NULL ? (size_t)(scope - text) : 0;

	if (len == 0 || len >= sizeof who->name)
		return false;
	memcpy(who->name, text, len);
	who->name[len] = '\0';
	return who_name_is_valid(who->name) &&
	       scope_read(scope + strlen(SCOPE), &who->scope);
}

bool
who_read(const char *uri, struct who *who)
{
	const char *id = uri + strlen(MEMBER);

	*who = (struct who){.scope = SCOPE_NONE};
	if (strncmp(uri, CLIENT, strlen(CLIENT)) == 0)
		return read_client(uri + strlen(CLIENT), who);
	if (strncmp(uri, MEMBER, strlen(MEMBER)) != 0 ||
	    !bytes_parse_u64(id, strlen(id), LIMIT_NUMBER, &who->member) ||
	    who->member == 0)
		return false;
	*who = who_member(who->member);
	return true;
}
