/* fuzz_status.c - no member's status misleads a client into anything but an
 * error. Each line is one member's; the cluster is judged by all of them. */

#include <assert.h>
#include <string.h>

#include "base/limits.h"
#include "base/mem.h"
#include "fuzz.h"
#include "net/status/codec_status.h"
#include "net/status/verdict.h"

#define MEMBERS_MOST 4

static void
judge(json_t **roots, struct rk_member_status *members, size_t count)
{
	struct rk_cluster_status s = {.members = members, .count = count};
	size_t i;

	for (i = 0; i < count; i++) {
		members[i].voter =
			status_lists(roots[0], "voters", members[i].id);
		assert(strlen(status_cluster(roots[i])) < LIMIT_JSON_BYTES);
		status_decode_stream(roots[0], &members[i]);
	}
	verdict_judge(&s);
	assert(strlen(s.reason) < sizeof s.reason);
	if (s.verdict == RK_HEALTHY)
		assert(s.leader != 0 && s.reason[0] == '\0');
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct rk_member_status members[MEMBERS_MOST];
	json_t *roots[MEMBERS_MOST];
	struct slice rest = {data, size};
	struct rk_error err;
	const uint8_t *end;
	size_t count = 0;
	size_t len;
	size_t i;

	memset(members, 0, sizeof members);
	while (rest.len > 0 && count < MEMBERS_MOST) {
		end = memchr(rest.data, '\n', rest.len);
		len = end != nullptr ? (size_t)(end - rest.data) : rest.len;
		if (status_read((struct slice){rest.data, len}, &roots[count],
				&err) != RK_OK)
			break;
		members[count].reachable =
			status_decode(roots[count], &members[count], &err) ==
			RK_OK;
		count++;
		len += end != nullptr;
		rest.data += len;
		rest.len -= len;
	}
	if (count > 0)
		judge(roots, members, count);
	for (i = 0; i < count; i++)
		json_decref(roots[i]);
	return 0;
}
