/* serve.c - raft-node serve. */

#include "node/serve.h"

#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "node/ready.h"
#include "node/replace.h"
#include "node/say.h"
#include "node/scratch.h"
#include "shared/cmd_progress.h"

/* ---- the service manager ---- */

/* On a terminal there is no service manager, so raft-node receives the member's
 * notifications itself and shows them as progress; see sd_notify(3). */
struct manager {
	const struct cmd *cmd;
	int fd;
};

static void
read_status(void *user)
{
	static const char name[] = "STATUS=";
	const struct manager *m = user;
	char text[1024], *status;
	ssize_t n;

	while ((n = recv(m->fd, text, sizeof text - 1, MSG_DONTWAIT)) > 0) {
		text[n] = '\0';
		status = strstr(text, name);
		if (status == nullptr)
			continue;
		status += strlen(name);
		status[strcspn(status, "\n")] = '\0';
		if (strstr(text, "X_RAFTKIT_SERVING=1\n") != nullptr)
			status = "";
		cmd_progress(m->cmd, "%s", status);
	}
}

/* Show the progress of slow steps of the member that this process will run. */
static void
show_startup(const struct cmd *c)
{
	static struct manager manager;
	struct sockaddr_un at = {.sun_family = AF_UNIX};
	socklen_t len = sizeof at;
	char name[sizeof at.sun_path + 1];

	if (getenv("NOTIFY_SOCKET") != nullptr || !cmd_progress(c, "Starting"))
		return;
	manager.cmd = c;
	manager.fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	/* Without a name the kernel chooses one, which begins with a NUL. */
	if (manager.fd < 0 ||
	    bind(manager.fd, (const struct sockaddr *)&at,
		 offsetof(struct sockaddr_un, sun_path)) < 0 ||
	    getsockname(manager.fd, (struct sockaddr *)&at, &len) < 0)
		return;
	snprintf(name, sizeof name, "@%.*s",
		 (int)(len - offsetof(struct sockaddr_un, sun_path) - 1),
		 at.sun_path + 1);
	setenv("NOTIFY_SOCKET", name, 1);
	cmd_progress_look(read_status, &manager);
}

/* ---- the member ---- */

int
serve_run(struct config *c, struct rk_program program)
{
	char temporary[SCRATCH_BYTES], dev_dir[SCRATCH_BYTES + sizeof "/data"];
	char program_dir[PATH_MAX + sizeof "/program"];
	struct rk_member member = {.dir = c->dir,
				   .listen = c->listen,
				   .cluster = c->cluster,
				   .join = c->join,
				   .insecure = c->insecure,
				   .verbose = c->cmd.verbose,
				   .ready_fd = -1,
				   .program = "raft-node",
				   .settings = c->settings,
				   .record = c->record};
	struct rk_machine *machine = nullptr;
	struct ready ready;
	struct rk_error err;
	enum rk_code rc;

	if (c->join != nullptr && (c->cluster != nullptr || c->dev))
		cmd_usage(&c->cmd,
			  "--join cannot be used with --members or --dev");
	if (c->dev) {
		scratch_create(&c->cmd, temporary);
		snprintf(dev_dir, sizeof dev_dir, "%s/data", temporary);
		member.dir = dev_dir;
		/* The sockets of this host are for its real cluster. */
		setenv("RAFT_SOCKET_DIR", "", 1);
	}
	if (member.dir == nullptr)
		cmd_usage(&c->cmd, "-D DIR is missing (or use --dev)");
	if (c->id == nullptr && !c->dev)
		cmd_usage(&c->cmd, "--id=N is missing");
	member.id = cmd_number(&c->cmd, "--id", c->id != nullptr ? c->id : "1",
			       1, CMD_NUMBER_MAX);
	if (c->ready_fd != nullptr)
		member.ready_fd = (int)cmd_number(&c->cmd, "--ready-fd",
						  c->ready_fd, 3, 65535);
	if (replace_member(&c->cmd, &member, c->replace, &err))
		return say_failure(&c->cmd, &err);
	member.ready_fd = ready_begin(&ready, member.ready_fd);
	show_startup(&c->cmd);
	snprintf(program_dir, sizeof program_dir, "%s/program", member.dir);
	program.dir = program_dir;
	if (program.command[0] != nullptr)
		machine = rk_program_new(&program);
	rc = c->new_cluster || (c->dev && c->cluster == nullptr)
		     ? rk_serve_machine_new_cluster(&member, machine, &err)
		     : rk_serve_machine(&member, machine, &err);
	ready_end(&ready);
	rk_program_free(machine);
	if (c->dev)
		scratch_remove(temporary);
	return rc ? say_failure(&c->cmd, &err) : RK_OK;
}
