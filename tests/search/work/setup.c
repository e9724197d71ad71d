/* setup.c - make a cluster in the circumstances of a round. */

#include "setup.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define KEEP_RULES                                                             \
	"--keep=" TRAIL_KEY "=2s\n--keep=@once/*=forever\n"                    \
	"--keep=@each-retry/*=forever\n"

/* The work takes far less. */
#define KEEP_SIZE "--keep=4MiB\n"

#define MACHINE                                                                \
	"--save=hush save %f\n--load=hush load %f\n--\nperl\n"                 \
	"cmd/files/share/doc/raftkit/examples/machine/kv.pl\nhush"

static bool
make_certificate(const struct site *site, const char *name, const char *options)
{
	char command[512];

	snprintf(
		command, sizeof command,
		"%s/raft-cert client -q --scope=append %s %s/tls %s >/dev/null",
		site->programs, options, site->dir, name);
	return system(command) == 0;
}

/* Let curl use the certificate, if that directory is its $CURL_HOME. */
static bool
configure_curl(const struct site *site, const char *name)
{
	char command[512];

	snprintf(command, sizeof command,
		 "cd %s/tls/%s && printf '%%s %%s.pem\\n' cacert $PWD/ca "
		 "cert $PWD/cert key $PWD/key >.curlrc",
		 site->dir, name);
	return system(command) == 0;
}

/* A worker without -k needs all keys. */
static bool
certify_work(const struct site *site, const struct work *w)
{
	char name[24], keys[64] = "";

	if (!w->is_for_all)
		snprintf(keys, sizeof keys,
			 "'--keys=jobs/*,w%" PRIu64 "*,wrote/%" PRIu64 "'",
			 w->number, w->number);
	snprintf(name, sizeof name, "w%" PRIu64, w->number);
	return make_certificate(site, name, keys) && configure_curl(site, name);
}

static void
add_endpoint(char list[128], const char *scheme, const char *address)
{
	size_t len = strlen(list);

	snprintf(list + len, 128 - len, "%s%s%s", len > 0 ? "," : "", scheme,
		 address);
}

static void
list_endpoints(const struct cluster *c, struct site *site)
{
	char own[128] = "", address[32];
	rk_id id;

	for (id = 1; id <= HOSTS; id++) {
		wires_address(id, address);
		add_endpoint(own, "", address);
		cluster_endpoint(c, id, address);
		add_endpoint(site->endpoints, c->is_safe ? "https://" : "",
			     address);
	}
	setenv("RAFT_ENDPOINTS", own, 1);
	if (c->has_nginx)
		snprintf(site->as_client, sizeof site->as_client,
			 "RAFT_ENDPOINTS=%s ip netns exec m%d", site->endpoints,
			 WIRES_OUTSIDE);
}

bool
setup_open(struct cluster *c, struct site *site)
{
	static char options[512];
	const bool *has = site->with.has;
	const struct work *w;

	snprintf(options, sizeof options, "%s%s%s",
		 has[WITH_RULES] ? KEEP_RULES : "",
		 has[WITH_SIZE] ? KEEP_SIZE : "",
		 has[WITH_MACHINE] ? MACHINE : "");
	snprintf(c->dir, sizeof c->dir, "%s", site->dir);
	c->first_count = HOSTS;
	c->programs = site->programs;
	c->helpers = site->helpers;
	c->machine = options;
	c->is_safe = has[WITH_CERTS];
	c->has_clocks = has[WITH_CLOCK];
	c->has_nginx = has[WITH_NGINX];
	c->is_far = has[WITH_FAR];
	/* The last member is the witness, and that is of this version. */
	site->odd = 1 + site->seed % (has[WITH_RELEASED] ? HOSTS - 1 : HOSTS);
	c->members[site->odd - 1].is_released = has[WITH_RELEASED];
	site->has_old_workers = has[WITH_RELEASED];
	c->members[HOSTS - 1].is_witness = has[WITH_WITNESS];
	if (!cluster_open(c))
		return false;
	/* On a busy machine a handshake outlasts the quick client, and the
	 * round would have no jobs. */
	if (c->is_safe)
		c->quick = c->patient;
	list_endpoints(c, site);
	for (w = site->works; c->is_safe && w < site->works + WORKS; w++) {
		if (!certify_work(site, w))
			return false;
	}
	return !c->is_safe || make_certificate(site, "deleter", "");
}

/* Nothing depends on the success: a busy machine may elect another anyway. */
void
setup_lead(struct cluster *c, const struct site *site)
{
	struct rk_error err;
	rk_id from, leader;

	if ((site->has_old_workers || c->has_clocks) &&
	    !cluster_member(c, site->odd)->is_witness)
		(void)!rk_client_transfer(c->patient, site->odd, false, &from,
					  &leader, &err);
}

void
setup_set_clock(struct cluster *c, const struct site *site, bool is_wrong)
{
	/* With a clock that is behind, new certificates are not valid yet. */
	const int64_t days =
		c->is_safe || site->seed / HOSTS % 2 == 0 ? 300 : -300;

	if (c->has_clocks)
		member_set_clock(c, cluster_member(c, site->odd),
				 is_wrong ? days * 86400 : 0);
}
