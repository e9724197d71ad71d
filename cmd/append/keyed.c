/* keyed.c - the keys, leases and conditions of raft-append. */

#include <stdlib.h>
#include <string.h>

#include "append/keyed.h"

#define FENCE     "RAFT_IF"
#define INDEX_MAX ((UINT64_C(1) << 53) - 1)

/* As members have them; see raftkit_keys.h. */
#define LEASE_MIN_MS 3000
#define LEASE_MAX_MS 3600000

/* Add a condition, and return whether it names its key. `what` is where it
 * comes from. */
static bool
add(const struct cmd *c, struct cmd_keyed *k, const char *what,
    const char *text, size_t len)
{
	size_t before = k->only_if != NULL ? strlen(k->only_if) : 0;
	struct rk_error err;
	char *equals;
	char *line;

	k->only_if = realloc(k->only_if, before + len + 2);
	if (k->only_if == NULL)
		abort();
	line = k->only_if + before;
	memcpy(line, text, len);
	line[len] = '\0';
	equals = strrchr(line, '=');
	(void)cmd_number(c, what, equals != NULL ? equals + 1 : line, 0,
			 INDEX_MAX);
	if (equals != NULL) {
		*equals = '\0';
		if (rk_key_check(line, &err) != RK_OK)
			cmd_usage(c, "%s: %s", what, err.text);
		*equals = '=';
	}
	memcpy(line + len, "\n", 2);
	k->keyed.only_if = k->only_if;
	return equals != NULL;
}

static void
take_key(const struct cmd *c, struct cmd_keyed *k)
{
	struct rk_error err;

	if (rk_key_check(optarg, &err) != RK_OK)
		cmd_usage(c, "-k: %s", err.text);
	if (optarg[0] == '@')
		cmd_usage(c,
			  "-k: '%s' begins with @, as the keys that only "
			  "raftkit's own programs write",
			  optarg);
	k->keyed.key = optarg;
}

void
cmd_keyed_option(const struct cmd *c, struct cmd_keyed *k, int option)
{
	switch (option) {
	case 'k':
		take_key(c, k);
		break;
	case 'K':
		if (optarg[0] == '\0')
			cmd_usage(c, "-K: what ends the keys is empty");
		k->keyed.separator = optarg;
		break;
	case CMD_KEYED_IF:
		if (strchr(optarg, '\n') != NULL)
			cmd_usage(c, "--if: one condition each; give it again "
				     "for more");
		if (!add(c, k, "--if", optarg, strlen(optarg)))
			k->is_about_one = true;
		break;
	case CMD_KEYED_TTL:
		k->keyed.ttl_ms = cmd_duration_ms(c, "--ttl", optarg);
		if (k->keyed.ttl_ms < LEASE_MIN_MS ||
		    k->keyed.ttl_ms > LEASE_MAX_MS)
			cmd_usage(c, "--ttl: %s is not between 3s and 1h",
				  optarg);
		break;
	}
}

static void
add_fence(const struct cmd *c, struct cmd_keyed *k)
{
	const char *text = getenv(FENCE);
	size_t len;

	for (; text != NULL && *text != '\0'; text += len + (text[len] != 0)) {
		len = strcspn(text, "\n");
		if (len == 0)
			continue;
		if (!add(c, k, FENCE, text, len))
			cmd_usage(c, "%s: '%.*s' is not KEY=INDEX", FENCE,
				  (int)len, text);
		k->is_fenced = true;
	}
}

void
cmd_keyed_check(const struct cmd *c, struct cmd_keyed *k, char **args)
{
	const struct rk_keyed *keyed = &k->keyed;

	if (keyed->separator != NULL && keyed->key != NULL)
		cmd_usage(c, "only one of -k and -K");
	if (keyed->separator != NULL && c->json)
		cmd_usage(c, "-K: JSON has the keys in \"key\"");
	if (keyed->ttl_ms != 0 && keyed->key == NULL &&
	    keyed->separator == NULL && !c->json)
		cmd_usage(c, "--ttl: of which key? Give -k or -K");
	if (k->is_about_one && keyed->key == NULL)
		cmd_usage(c, "--if: of which key? Give -k, or say "
			     "--if=KEY=INDEX");
	if (k->is_about_one && args[0] != NULL && args[1] != NULL)
		cmd_usage(c, "--if=INDEX is for a single entry: the next one "
			     "would find another index");
	add_fence(c, k);
}

enum rk_code
cmd_keyed_refuse(struct rk_error *err)
{
	return cmd_error(
		err, RK_USAGE,
		"for the whole input as one entry: -1; to check another "
		"key: --if=KEY=INDEX",
		"--if=INDEX is for a single entry, but there are more");
}

void
cmd_keyed_explain(const struct cmd_keyed *k, rk_index there,
		  struct rk_error *err)
{
	if (k->is_fenced && there != RK_KEY_NO_INDEX && err->hint[0] == '\0')
		snprintf(err->hint, sizeof err->hint,
			 "a condition in " FENCE
			 " holds no more if its lock was lost, and never in "
			 "another cluster");
}
