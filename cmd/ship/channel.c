/* channel.c - the one client and the buffers that all logs of a process share.
 */

#include "ship/channel.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "raftkit_config.h"

void
channel_init(struct channel *ch, struct cmd *c)
{
	const char *variable = getenv("RAFT_CLUSTER");

	*ch = (struct channel){
		.cmd = c,
		.is_cluster_given =
			c->client.cluster != nullptr ||
			(variable != nullptr && variable[0] != '\0'),
		.buffer = mem_alloc(CHANNEL_BUFFER_BYTES, 1),
		.lines = mem_alloc(CHANNEL_REQUEST_LINES, sizeof *ch->lines)};
	conditions_add_fence(c, &ch->fence);
}

void
channel_close(struct channel *ch)
{
	rk_client_close(ch->client);
	mem_free(ch->buffer);
	mem_free(ch->lines);
	free(ch->fence.text);
}

static void
configure(struct channel *ch)
{
	const char *of_lock = conditions_cluster(&ch->fence);

	cmd_check_key_file(ch->cmd);
	cmd_configure(ch->cmd);
	ch->usual_cluster = ch->is_cluster_given || of_lock == nullptr
				    ? ch->cmd->client.cluster
				    : of_lock;
}

void
channel_connect(struct channel *ch, const char *cluster)
{
	const bool is_own = !ch->is_cluster_given && cluster[0] != '\0';
	struct cmd settings;

	if (ch->client == nullptr)
		configure(ch);
	else if (!ch->is_denied &&
		 (!is_own ||
		  strcmp(cluster, rk_client_cluster(ch->client)) == 0))
		return;
	rk_client_close(ch->client);
	settings = *ch->cmd;
	settings.client.cluster = is_own ? cluster : ch->usual_cluster;
	ch->client = cmd_client(&settings);
	ch->is_denied = false;
	rk_client_use_low_priority(ch->client);
	if (ch->on_timer != nullptr)
		rk_client_watch(ch->client, ch->timer_fd, ch->on_timer,
				ch->timer_user);
	if (ch->signals.cmd != nullptr)
		cmd_signals_watch(&ch->signals, ch->client);
}
