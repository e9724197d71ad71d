/* wires.c - a network of its own for each member, and a switchboard. */

#include "wires.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "distance.h"

#define NAMES "/run/netns"

/* Have COMMAND read `text`; ends the process if it does not like it, as
 * nothing that follows would mean what it says. */
static void
feed(const char *command, const char *text)
{
	FILE *to = popen(command, "we");

	if (to == nullptr || fputs(text, to) < 0 || pclose(to) != 0) {
		fprintf(stderr, "net-run: %s failed on:\n%s\n", command, text);
		exit(1);
	}
}

struct text {
	char *data;
	size_t len;
	FILE *to;
};

static void
text_begin(struct text *t)
{
	t->to = open_memstream(&t->data, &t->len);
	assert(t->to != nullptr);
}

static void
text_feed(struct text *t, const char *command)
{
	fclose(t->to);
	feed(command, t->data);
	free(t->data);
}

/* `ip netns` keeps its names there; nobody outside shall see them. */
static bool
names_open(void)
{
	if ((mkdir(NAMES, 0755) < 0 && errno != EEXIST) ||
	    mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) < 0 ||
	    mount("none", NAMES, "tmpfs", 0, nullptr) < 0) {
		fprintf(stderr, "net-run: %s: %s\n", NAMES, strerror(errno));
		return false;
	}
	return true;
}

static void
cables_open(size_t count, bool is_far)
{
	struct text t;
	size_t id;

	text_begin(&t);
	fprintf(t.to, "link set lo up\n"
		      "link add br0 type bridge forward_delay 0\n"
		      "addr add 10.9.0.254/24 dev br0\n"
		      "link set br0 up\n");
	for (id = WIRES_OUTSIDE; id <= count; id++) {
		fprintf(t.to, "netns add m%zu\n", id);
		if (is_far && id != WIRES_OUTSIDE)
			fprintf(t.to,
				"link set v%zu mtu %d\nlink set e%zu mtu %d "
				"netns m%zu name eth0\n",
				id, DISTANCE_MTU, id, DISTANCE_MTU, id);
		else
			fprintf(t.to,
				"link add v%zu type veth peer name eth0 netns "
				"m%zu\n",
				id, id);
		fprintf(t.to, "link set v%zu master br0 up\n", id);
	}
	text_feed(&t, "ip -batch -");
	feed("ip -n m0 -batch -",
	     "addr add 10.9.0.253 peer 10.9.0.254 dev eth0\n"
	     "link set eth0 up\n");
}

static void
member_open(size_t id)
{
	char command[64];
	struct text t;
	size_t slot;

	text_begin(&t);
	fprintf(t.to,
		"addr add 10.9.0.%zu/24 dev eth0\n"
		"link set eth0 up\n"
		"link set lo up\n",
		id);
	snprintf(command, sizeof command, "ip -n m%zu -batch -", id);
	text_feed(&t, command);
	/* A bridge cannot reset connections on every kernel, but who receives
	 * a packet can. */
	text_begin(&t);
	fprintf(t.to, "table inet net {\n");
	for (slot = 0; slot < SLOTS; slot++)
		fprintf(t.to, "set refused%zu { type ipv4_addr; }\n", slot);
	fprintf(t.to, "chain in {\n type filter hook input priority 0;\n");
	for (slot = 0; slot < SLOTS; slot++)
		fprintf(t.to,
			"ip saddr @refused%zu meta l4proto tcp"
			" reject with tcp reset\n",
			slot);
	fprintf(t.to, "}\n}\n");
	snprintf(command, sizeof command, "ip netns exec m%zu nft -f -", id);
	text_feed(&t, command);
}

static void
switchboard_open(void)
{
	struct text t;
	size_t slot;

	text_begin(&t);
	fprintf(t.to, "table bridge net {\n");
	for (slot = 0; slot < SLOTS; slot++)
		fprintf(t.to,
			"set cut%zu { type ipv4_addr . ipv4_addr; }\n"
			"set lossy%zu { type ipv4_addr . ipv4_addr; }\n",
			slot, slot);
	fprintf(t.to, "chain forward {\n"
		      " type filter hook forward priority 0;\n");
	for (slot = 0; slot < SLOTS; slot++)
		fprintf(t.to,
			"ip saddr . ip daddr @cut%zu drop\n"
			"ip saddr . ip daddr @lossy%zu"
			" numgen random mod 100 < 30 drop\n",
			slot, slot);
	fprintf(t.to, "}\n}\n");
	text_feed(&t, "nft -f -");
}

bool
wires_open(size_t count, bool is_far)
{
	size_t id;

	assert(count <= MEMBERS_MOST);
	if (!names_open() || (is_far && !distance_open(count)))
		return false;
	cables_open(count, is_far);
	for (id = 1; id <= count; id++)
		member_open(id);
	switchboard_open();
	return true;
}

bool
wires_enter(rk_id id)
{
	char path[64];
	int fd;

	snprintf(path, sizeof path, NAMES "/m%" PRIu64, id);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	return fd >= 0 && setns(fd, CLONE_NEWNET) == 0;
}

static void
write_pairs(FILE *to, const struct wires *w, enum wire kind, const char *set)
{
	rk_id from;
	rk_id at;

	for (from = 1; from <= MEMBERS_MOST; from++) {
		for (at = 1; at <= MEMBERS_MOST; at++) {
			if (w->wire[from][at] == kind)
				fprintf(to,
					"add element bridge net %s "
					"{ 10.9.0.%" PRIu64 " . 10.9.0.%" PRIu64
					" }\n",
					set, from, at);
		}
	}
}

/* Whom a member refuses is known in its own network. */
static void
set_refused(size_t slot, const struct wires *w, rk_id at)
{
	char command[64];
	struct text t;
	rk_id from;

	text_begin(&t);
	fprintf(t.to, "flush set inet net refused%zu\n", slot);
	for (from = 1; from <= MEMBERS_MOST; from++) {
		if (w->wire[from][at] == WIRE_REFUSED)
			fprintf(t.to,
				"add element inet net refused%zu "
				"{ 10.9.0.%" PRIu64 " }\n",
				slot, from);
	}
	snprintf(command, sizeof command, "ip netns exec m%" PRIu64 " nft -f -",
		 at);
	text_feed(&t, command);
}

static bool
refuses_others(const struct wires *now, const struct wires *next, rk_id at)
{
	rk_id from;

	for (from = 1; from <= MEMBERS_MOST; from++) {
		if ((now->wire[from][at] == WIRE_REFUSED) !=
		    (next->wire[from][at] == WIRE_REFUSED))
			return true;
	}
	return false;
}

void
wires_set(size_t slot, struct wires *now, const struct wires *next)
{
	char cut[16];
	char lossy[16];
	struct text t;
	rk_id at;

	snprintf(cut, sizeof cut, "cut%zu", slot);
	snprintf(lossy, sizeof lossy, "lossy%zu", slot);
	text_begin(&t);
	fprintf(t.to, "flush set bridge net %s\nflush set bridge net %s\n", cut,
		lossy);
	write_pairs(t.to, next, WIRE_CUT, cut);
	write_pairs(t.to, next, WIRE_LOSSY, lossy);
	text_feed(&t, "nft -f -");
	for (at = 1; at <= MEMBERS_MOST; at++) {
		if (refuses_others(now, next, at))
			set_refused(slot, next, at);
	}
	*now = *next;
}

void
wires_plug(rk_id id, bool is_in)
{
	char text[64];

	snprintf(text, sizeof text, "link set v%" PRIu64 " %s\n", id,
		 is_in ? "up" : "down");
	feed("ip -batch -", text);
}

void
wires_slow(rk_id id, uint64_t bytes_a_second)
{
	char text[128];

	if (bytes_a_second > 0)
		snprintf(text, sizeof text,
			 "qdisc replace dev v%" PRIu64 " root tbf rate %" PRIu64
			 "bps burst 16kb latency 300ms\n",
			 id, bytes_a_second);
	else
		snprintf(text, sizeof text, "qdisc del dev v%" PRIu64 " root\n",
			 id);
	feed("tc -batch -", text);
}

void
wires_address(rk_id id, char to[32])
{
	snprintf(to, 32, "10.9.0.%" PRIu64 ":7400", id);
}
