/* server_local.c - open the socket for the users of this host.
 *
 * The member never creates the directory, and runs without the socket if it
 * cannot have it. */

#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/error.h"
#include "base/socket_dir.h"
#include "member/server/server.h"

/* The directory for the socket; "": none. Without a setting it must be this
 * user's own. So a test that root runs leaves the directory of the service
 * alone; and so does a member that is embedded in another program. */
static const char *
choose_dir(const struct node *n, const struct server_start *how)
{
	const char *dir = n->settings.socket_dir;
	struct stat st;

	if (n->trust == nullptr || strcasecmp(dir, "no") == 0 ||
	    strcasecmp(dir, "off") == 0)
		return "";
	if (strcasecmp(dir, "auto") != 0)
		return dir;
	dir = socket_dir_default();
	if (how->must_stop != nullptr || dir[0] == '\0')
		return "";
	if (stat(dir, &st) == 0 && st.st_uid == geteuid())
		return dir;
	if (n->settings.require_tls != 0 ||
	    n->settings.local_users != SCOPE_NONE)
		trace_line(n->trace, TRACE_INFO,
			   "no socket for local users: this user has no "
			   "directory %s; create it, or set socket-dir",
			   dir);
	return "";
}

static enum rk_code
open_socket(struct node *n, const char *dir, const struct socket_owner *owner,
	    struct rk_error *err)
{
	const enum who_scope others = (enum who_scope)n->settings.local_users;
	char path[SOCKET_DIR_BYTES];

	if (socket_dir_claim(dir, owner, path, err) ||
	    inbound_open_users(n->in, path, err))
		return err->code;
	trace_line(n->trace, TRACE_INFO,
		   "and on unix:%s, with local-users = %s", path,
		   who_scope_name(others));
	return RK_OK;
}

void
local_open(struct node *n, const struct server_start *how)
{
	const struct socket_owner owner = {n->self.id, n->self.cluster, n->url,
					   n->dir};
	const bool is_open =
		n->trust != nullptr && n->settings.require_tls == 0;
	const char *dir = choose_dir(n, how);
	struct rk_error err;

	if (dir[0] == '\0')
		socket_dir_withdraw(socket_dir_default(), &owner);
	else if (open_socket(n, dir, &owner, &err))
		trace_line(n->trace, TRACE_WARNING,
			   "no socket for local users: %s", err.text);
	/* With such settings, programs still expect 127.0.0.1:7400. The socket
	 * might be another cluster's. */
	else if (is_open && n->settings.local_users == SCOPE_NONE)
		socket_dir_withdraw(dir, &owner);
	else if (socket_dir_publish(dir, &owner, &err))
		trace_line(n->trace, TRACE_WARNING,
			   "programs will not find the socket: %s", err.text);
}
