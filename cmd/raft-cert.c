/* raft-cert.c - keys and certificates for the members and clients of a
 * cluster.
 *
 * A token that is made without the authority's key works only on that member,
 * until the next list arrives. Lists go only to members that name this
 * authority, and in clear text only to this host. */

#include <fcntl.h>
#include <grp.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "raftkit_keys.h"
#include "raftkit_tls.h"
#include "shared/cmd_progress.h"
#include "shared/rights.h"

enum {
	OPTION_SCOPE = 0x2000,
	OPTION_FOR,
	OPTION_KEYS,
	OPTION_OFFLINE,
	OPTION_ADDRESS,
	OPTION_NAME,
	OPTION_SIGNER,
	OPTION_RENEW
};

#define NAMES_MOST      32
#define DEFAULT_LIFE_MS (UINT64_C(365) * 24 * 3600 * 1000)

struct cert_cmd {
	struct cmd cmd;
	struct rights rights;
	uint64_t valid_ms;   /* 0: not given. */
	const char *address; /* Null: not given. */
	const char *names[NAMES_MOST + 1];
	size_t name_count;
	unsigned join_flags;
	bool is_offline;
	const char *revoked;             /* The name; null in other commands. */
	struct rk_client_config *config; /* Null: contact no cluster. */
	/* Why `config` is null without --offline. */
	struct rk_error config_error;
	/* The members that use the lists, and those that may run without. */
	char reached[256], unconfirmed[256];
	bool has_report; /* Of any member or endpoint. */
};

/* Find the owner of `dir`, or of the directory that will contain it. The owner
 * of a symbolic link in the path takes precedence, as that user controls where
 * it leads. */
static bool
find_owner(const char *dir, struct stat *owner)
{
	bool found = stat(dir[0] == '/' ? "/" : ".", owner) == 0;
	char path[4096];
	struct stat st;
	size_t len = 0;

	while (found && dir[len] != '\0' && !S_ISLNK(owner->st_mode)) {
		len += strspn(dir + len, "/");
		len += strcspn(dir + len, "/");
		snprintf(path, sizeof path, "%.*s", (int)len, dir);
		if (lstat(path, &st) < 0 ||
		    (S_ISLNK(st.st_mode) && st.st_uid == 0 &&
		     stat(path, &st) < 0))
			break;
		*owner = st;
	}
	return found;
}

/* Files that root creates for a member must belong to the user that runs it, so
 * switch to the owner. */
static void
become_owner(const char *dir)
{
	struct stat st;

	if (geteuid() == 0 && find_owner(dir, &st) && st.st_uid != 0)
		/* In a user namespace the owner may be unmapped: remain
		 * root. */
		(void)(setgroups(0, nullptr) == 0 && setgid(st.st_gid) == 0 &&
		       setuid(st.st_uid) == 0);
}

static void
note_settings(const struct cert_cmd *o, const char *dir)
{
	cmd_note(&o->cmd,
		 "the member needs the settings `tls = %s' and "
		 "`require-tls = yes'",
		 dir);
}

static enum rk_code
new_authority(void *program, char **args, struct rk_error *err)
{
	const struct cert_cmd *o = program;

	if (rk_cert_new(args[0], (const char *const *)args + 1, o->valid_ms,
			err))
		return err->code;
	cmd_note(&o->cmd,
		 "%s/ca-key.pem can sign certificates: keep a copy in a safe "
		 "place, and do not share it",
		 args[0]);
	note_settings(o, args[0]);
	return RK_OK;
}

static enum rk_code
new_member(void *program, char **args, struct rk_error *err)
{
	const struct cert_cmd *o = program;
	rk_id id =
		cmd_number(&o->cmd, "ID", args[1], 1, (UINT64_C(1) << 53) - 1);

	if (rk_cert_member(args[0], id, (const char *const *)args + 2,
			   o->valid_ms, err))
		return err->code;
	printf("%s/member-%" PRIu64 "\n", args[0], id);
	return RK_OK;
}

static void
find_member(void *user, const struct rk_cert *cert)
{
	*(bool *)user = strcmp(cert->scope, "member") == 0;
}

/* The invitation comes from standard input, so that other users cannot see
 * it. */
static enum rk_code
join(void *program, char **args, struct rk_error *err)
{
	const struct cert_cmd *o = program;
	char invitation[RK_INVITATION];
	bool is_member = false;

	if (isatty(STDIN_FILENO))
		cmd_note(&o->cmd, "paste the invitation (Ctrl-D gives up):");
	if (rk_invitation_read(STDIN_FILENO, invitation, err))
		return err->code;
	cmd_progress(&o->cmd, "waiting for the member that has the CA");
	if (rk_cert_join_member(args[0], invitation, o->address,
				o->name_count > 0 ? o->names : nullptr,
				o->join_flags, err))
		return err->code;
	cmd_progress_end();
	if (rk_cert_owner(args[0], find_member, &is_member, err))
		return err->code;
	if (is_member)
		note_settings(o, args[0]);
	return RK_OK;
}

static enum rk_code
new_client(void *program, char **args, struct rk_error *err)
{
	const struct cert_cmd *o = program;

	if (rk_cert_client_keys(args[0], args[1], rights_scope(&o->rights),
				rights_keys(&o->rights), o->valid_ms, err))
		return err->code;
	/* Members cannot tell this lifetime from the default. */
	if (o->valid_ms == DEFAULT_LIFE_MS)
		cmd_note(&o->cmd,
			 "a certificate for 365d renews itself until it is "
			 "revoked; one for 364d expires");
	printf("%s/%s\n", args[0], args[1]);
	return RK_OK;
}

static void
add_member(char list[256], rk_id member)
{
	const size_t len = strlen(list);

	snprintf(list + len, 256 - len, "%s%" PRIu64, len > 0 ? ", " : "",
		 member);
}

static const char *
plural(const char *list)
{
	return strchr(list, ',') != nullptr ? "s" : "";
}

static void
note_effect(void *user, rk_id member, enum rk_cert_effect effect,
	    const char *why)
{
	struct cert_cmd *o = user;

	o->has_report = true;
	if (effect == RK_CERT_UNCONFIRMED)
		add_member(o->unconfirmed, member);
	if (effect == RK_CERT_IN_MEMORY) {
		cmd_warn(&o->cmd,
			 "member %" PRIu64 " has the change only in memory: %s",
			 member, why);
		add_member(o->reached, member);
	} else if (effect == RK_CERT_STORED) {
		add_member(o->reached, member);
	} else if (member != 0) {
		cmd_warn(&o->cmd, "member %" PRIu64 " lacks the change: %s",
			 member, why);
	} else if (effect == RK_CERT_UNCONFIRMED && o->revoked != nullptr) {
		cmd_warn(&o->cmd, "%s", why);
	}
}

/* If `needs_cluster`, a missing cluster is an error, and worth waiting for. */
static enum rk_code
send_lists(struct cert_cmd *o, const char *dir, unsigned flags,
	   bool needs_cluster, struct rk_error *err)
{
	enum rk_code rc;

	if (needs_cluster && rk_client_config_has_timeout(o->config))
		flags |= RK_CERT_WAIT;
	o->reached[0] = o->unconfirmed[0] = '\0';
	o->has_report = false;
	rc = rk_cert_enforce(dir, o->config, flags, note_effect, o, err);
	if (o->reached[0] != '\0')
		cmd_note(&o->cmd, "in effect on member%s %s",
			 plural(o->reached), o->reached);
	return rc;
}

static enum rk_code
send_only(void *program, char **args, struct rk_error *err)
{
	return send_lists(program, args[0], RK_CERT_REVOKING, true, err);
}

/* Turn `err` into the failure of a revocation. */
static enum rk_code
name_access(const struct cert_cmd *o, struct rk_error *err)
{
	const struct rk_error cause = *err;
	const char *hint =
		"the directory has the change; `raft-cert send' gives it "
		"to the members, and tells whether it holds";

	/* Endpoints are member 0. */
	if (o->unconfirmed[0] == '\0' || o->unconfirmed[0] == '0')
		return cmd_error(err, cause.code, hint,
				 "%.64s may still have access: %.160s",
				 o->revoked, cause.text);
	return cmd_error(err, cause.code, hint,
			 "%.64s may still have access at member%s %.140s",
			 o->revoked, plural(o->unconfirmed), o->unconfirmed);
}

#define SEND_ADVICE                                                            \
	"only the directory has the change; `raft-cert send -e HOST DIR' "     \
	"gives it to the members"

/* Turn `err` into the failure of a revocation that has reached no member. */
static enum rk_code
fail_unreached(const struct cert_cmd *o, struct rk_error *err)
{
	const struct rk_error cause = *err;

	return cmd_error(err, RK_UNREACHABLE,
			 SEND_ADVICE ". If you copy the lists yourself, add "
				     "--offline",
			 "%.64s may still have access: %.400s", o->revoked,
			 cause.text);
}

/* Give a change of `dir` to the members; `by_hand` says how else to do that.
 * Scripts may copy the files themselves afterwards, so a failure is only a
 * warning, unless -e has asked for delivery, or a revocation has reached no
 * member, or a member may be running without it. */
static enum rk_code
send_change(struct cert_cmd *o, const char *dir, const char *by_hand,
	    struct rk_error *err)
{
	const bool is_revoking = o->revoked != nullptr;

	if (is_revoking && o->config_error.code) {
		*err = o->config_error;
		return name_access(o, err);
	}
	if (o->config != nullptr) {
		if (send_lists(o, dir, is_revoking ? RK_CERT_REVOKING : 0,
			       o->cmd.client.endpoints != nullptr,
			       err) == RK_OK)
			return RK_OK;
		if (is_revoking &&
		    (o->unconfirmed[0] != '\0' || !o->has_report))
			return name_access(o, err);
		if (is_revoking && o->reached[0] == '\0')
			return fail_unreached(o, err);
		if (err->code != RK_UNKNOWN)
			snprintf(err->hint, sizeof err->hint, SEND_ADVICE);
		if (o->cmd.client.endpoints != nullptr)
			return err->code;
		/* A token that is missing does no harm, and may be made before
		 * there is a cluster. */
		if (is_revoking || o->cmd.verbose || err->code == RK_UNKNOWN)
			cmd_warn(&o->cmd, "%s; %s", err->text, err->hint);
		if (err->code == RK_UNKNOWN)
			return RK_OK;
	}
	cmd_note(
		&o->cmd,
		"%s to the same directory of each member, and send the members "
		"SIGHUP",
		by_hand);
	return RK_OK;
}

/* Set `*user` to null if the token has that name. */
static void
find_token(void *user, const struct rk_cert *token)
{
	const char **name = user;

	if (*name != nullptr && strcmp(token->name, *name) == 0)
		*name = nullptr;
}

static enum rk_code
new_token(void *program, char **args, struct rk_error *err)
{
	struct cert_cmd *o = program;
	char token[68], by_hand[4200];
	const char *missing = args[1];
	struct rk_error ignored;

	if (rk_cert_list_tokens(args[0], find_token, &missing, &ignored) ==
		    RK_OK &&
	    missing == nullptr)
		cmd_note(&o->cmd,
			 "%s has a token already, which stays valid until "
			 "`raft-cert revoke'",
			 args[1]);
	if (rk_cert_token_keys(args[0], args[1], rights_scope(&o->rights),
			       rights_keys(&o->rights), token, err))
		return err->code;
	printf("%s\n", token);
	snprintf(by_hand, sizeof by_hand, "copy %s/tokens", args[0]);
	return send_change(o, args[0], by_hand, err);
}

/* End the line of `c` with its patterns, if it has any. */
static void
print_keys(const struct rk_cert *c, bool json)
{
	const char *keys = rk_cert_keys(c), *p;
	char one[RK_KEY_BYTES + 2];

	for (p = keys; *p != '\0'; p = strchr(p, '\n') + 1) {
		snprintf(one, sizeof one, "%.*s", (int)strcspn(p, "\n"), p);
		fputs(p != keys ? ","
		      : json    ? ",\"keys\":["
				: " keys=",
		      stdout);
		if (json)
			cmd_print_json_text(stdout, one);
		else
			cmd_print_escaped(stdout, one, strlen(one));
	}
	puts(!json ? "" : p != keys ? "]}" : "}");
}

static void
print_cert(void *user, const struct rk_cert *c)
{
	const struct cert_cmd *o = user;

	if (o->cmd.json)
		printf("{\"name\":\"%s\",\"scope\":\"%s\",\"until\":\"%s\","
		       "\"revoked\":%s",
		       c->name, c->scope, c->until,
		       c->revoked ? "true" : "false");
	else
		printf("%-24s %-6s %.10s%s", c->name, c->scope, c->until,
		       c->revoked ? " revoked" : "");
	print_keys(c, o->cmd.json);
}

static void
print_token(void *user, const struct rk_cert *t)
{
	const struct cert_cmd *o = user;

	if (o->cmd.json)
		printf("{\"name\":\"%s\",\"scope\":\"%s\",\"until\":null,"
		       "\"revoked\":false,\"token\":true",
		       t->name, t->scope);
	else
		printf("%-24s %-6s token", t->name, t->scope);
	print_keys(t, o->cmd.json);
}

static enum rk_code
list(void *program, char **args, struct rk_error *err)
{
	if (rk_cert_list(args[0], print_cert, program, err))
		return err->code;
	return rk_cert_list_tokens(args[0], print_token, program, err);
}

static enum rk_code
owner(void *program, char **args, struct rk_error *err)
{
	return rk_cert_owner(args[0], print_cert, program, err);
}

static bool
has_authority(const char *dir)
{
	char path[4200];

	snprintf(path, sizeof path, "%s/ca-key.pem", dir);
	return faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) == 0;
}

static enum rk_code
revoke_name(void *program, char **args, struct rk_error *err)
{
	struct cert_cmd *o = program;
	char by_hand[4200];
	const char *missing = args[1];
	struct rk_error ignored, first;
	size_t count;
	const enum rk_code found =
		rk_cert_revoke(args[0], args[1], &count, &first);
	enum rk_code rc;

	/* A name that is unknown here was revoked, too. */
	if (found && (found != RK_ABSENT || !has_authority(args[0]))) {
		*err = first;
		if (err->code != RK_ABSENT)
			snprintf(err->hint, sizeof err->hint,
				 "%.64s still has access", args[1]);
		return err->code;
	}
	snprintf(by_hand, sizeof by_hand,
		 "revoked %zu; copy revoked.pem and tokens of %s", count,
		 args[0]);
	o->revoked = args[1];
	rc = send_change(o, args[0], by_hand, err);
	/* The members may have had a token of that name from another copy of
	 * the directory. */
	if (rk_cert_list_tokens(args[0], find_token, &missing, &ignored) ==
		    RK_OK &&
	    missing == nullptr)
		return rk_cert_revoke(args[0], args[1], &count, err)
			       ? err->code
			       : send_change(o, args[0], by_hand, err);
	if (!rc && found)
		*err = first;
	return rc ? rc : found;
}

static const struct cmd_command commands[] = {
	{"new", "DIR [HOST...]",
	 "create a CA, and the files of member 1, in DIR", new_authority},
	{"member", "DIR ID HOST...",
	 "create the files of member ID in DIR/member-ID", new_member},
	{"join", "DIR",
	 "create DIR from an invitation of `raft-member invite', read from "
	 "standard input",
	 join},
	{"client", "DIR NAME", "create the files of a client in DIR/NAME",
	 new_client},
	{"token", "DIR NAME",
	 "print a token, for a client without a certificate", new_token},
	{"list", "DIR", "list the certificates and tokens", list},
	{"owner", "DIR", "print whose certificate DIR has", owner},
	{"revoke", "DIR NAME", "revoke all certificates and tokens of NAME",
	 revoke_name},
	{"send", "DIR", "give the revocations and tokens to the members again",
	 send_only},
	{nullptr, nullptr, nullptr, nullptr},
};

static const struct cmd_option options[] = {
	{OPTION_SCOPE, "scope", RIGHTS_SCOPES,
	 "client, token: the access to grant (append)"},
	{OPTION_KEYS, "keys", "PATTERN,...",
	 "client, token: allow only these keys, such as 'web/*'"},
	{OPTION_FOR, "for", "DUR", "new, member, client: the lifetime (365d)"},
	{OPTION_ADDRESS, "address", "HOST:PORT",
	 "join: where others reach this member"},
	{OPTION_NAME, "name", "HOST", "join: a further name of this member"},
	{OPTION_SIGNER, "signer", nullptr,
	 "join: take the CA's key, if it is shared"},
	{OPTION_RENEW, "renew", nullptr,
	 "join: replace the expired certificate in DIR"},
	{'e', "endpoints", "LIST",
	 "token, revoke, send: members of the cluster (RAFT_ENDPOINTS, "
	 "client.conf, 127.0.0.1:7400); fail unless all get the change"},
	{OPTION_OFFLINE, "offline", nullptr,
	 "token, revoke: change only DIR, and contact no member"},
	{0, nullptr, nullptr, nullptr},
};

static const struct cmd_spec spec = {
	.name = "raft-cert",
	.usual = "scope keys for endpoints json",
	.groups = CMD_JSON,
	.options = options,
	.repeatable = {OPTION_KEYS, OPTION_NAME},
	.commands = commands,
	.usage = "Usage: raft-cert [OPTION]... COMMAND\n"
		 "Create the keys and certificates that authenticate the "
		 "members and\n"
		 "clients of a cluster.\n",
	.examples = "  raft-cert new /etc/raft-tls\n"
		    "  raft-cert client --scope=read /etc/raft-tls "
		    "prometheus\n"
		    "  raft-cert client --keys='web/*' /etc/raft-tls web\n",
};

/* Find the cluster as other programs do. */
static enum rk_code
configure(struct cert_cmd *o, const struct cmd_command *c, struct rk_error *err)
{
	const char *endpoints = o->cmd.client.endpoints;
	const bool changes = c->run == new_token || c->run == revoke_name;
	const bool sends = c->run == send_only || (changes && !o->is_offline);

	if (o->is_offline && !changes)
		cmd_usage(&o->cmd, "--offline is for token and revoke");
	if (endpoints != nullptr && !sends)
		cmd_usage(&o->cmd, "-e is for token, revoke and send, without "
				   "--offline");
	if (!sends || rk_client_config_read(endpoints, nullptr, nullptr,
					    &o->config, err) == RK_OK)
		return RK_OK;
	if (endpoints != nullptr || !changes)
		return err->code;
	/* That must not prevent a revocation. */
	o->config_error = *err;
	if (c->run == new_token)
		cmd_warn(&o->cmd, "%s", err->text);
	return RK_OK;
}

static void
take_option(struct cert_cmd *o, int option)
{
	if (option == OPTION_OFFLINE)
		o->is_offline = true;
	else if (option == OPTION_FOR)
		o->valid_ms = cmd_duration_ms(&o->cmd, "--for", optarg);
	else if (option == OPTION_ADDRESS)
		o->address = optarg;
	else if (option == OPTION_NAME && o->name_count == NAMES_MOST)
		cmd_usage(&o->cmd, "--name: at most %d names", NAMES_MOST);
	else if (option == OPTION_NAME)
		o->names[o->name_count++] = optarg;
	else if (option == OPTION_SIGNER)
		o->join_flags |= RK_CERT_SIGNER;
	else if (option == OPTION_RENEW)
		o->join_flags |= RK_CERT_RENEW;
	else if (option == OPTION_KEYS)
		rights_add_keys(&o->rights, &o->cmd, optarg);
	else
		rights_set_scope(&o->rights, &o->cmd, optarg);
}

int
main(int argc, char **argv)
{
	struct cert_cmd o = {};
	const struct cmd_command *c;
	struct rk_error err;
	enum rk_code rc;
	int option, status;

	cmd_begin(&o.cmd, &spec);
	while ((option = cmd_option(&o.cmd, argc, argv)) >= 0)
		take_option(&o, option);
	/* The usual message would repeat the secret. */
	if (argc - optind > 2 && strcmp(argv[optind], "join") == 0)
		cmd_usage(&o.cmd, "join: give only DIR; the invitation is read "
				  "from standard input");
	c = cmd_command(&o.cmd, argc, argv);
	if (o.address != nullptr && c->run != join)
		cmd_usage(&o.cmd, "--address is for join");
	if ((o.name_count > 0 || o.join_flags != 0) && c->run != join)
		cmd_usage(&o.cmd, "--name, --signer and --renew are for join");
	if (o.join_flags == (RK_CERT_SIGNER | RK_CERT_RENEW))
		cmd_usage(&o.cmd, "--signer cannot be used with --renew");
	if (o.rights.scope != 0 && c->run != new_client && c->run != new_token)
		cmd_usage(&o.cmd, "--scope is for client and token");
	if (o.rights.key_count > 0 && c->run != new_client &&
	    c->run != new_token)
		cmd_usage(&o.cmd, "--keys is for client and token");
	if (o.valid_ms > 0 && c->run != new_authority && c->run != new_member &&
	    c->run != new_client)
		cmd_usage(&o.cmd, "--for is for new, member and client");
	/* First, as the file may belong to root. */
	if (c->run == new_token)
		cmd_protect_output(&o.cmd);
	rc = configure(&o, c, &err);
	become_owner(argv[optind]);
	if (!rc)
		rc = c->run(&o, argv + optind, &err);
	rk_client_config_free(o.config);
	if (!rc)
		return cmd_finish(&o.cmd, RK_OK);
	status = cmd_fail(&o.cmd, &err);
	/* Without GnuTLS, exit as the dynamic linker would. */
	if (rc == RK_FAILED && !rk_tls_available())
		status = 127;
	return cmd_finish(&o.cmd, status);
}
