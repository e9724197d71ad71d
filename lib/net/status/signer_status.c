/* signer_status.c - which members can sign certificates, and which certificates
 * end.
 */

#include "net/status/signer_status.h"

#include <string.h>

#include "net/status/codec_status.h"

json_t *
status_ending_clients(const struct rk_cluster_status *s)
{
	json_t *all = json_object(), *some, *until;
	const char *name, *known;
	size_t i;

	for (i = 0; i < s->count; i++) {
		some = status_field(&s->members[i], "certificates_ending");
		json_object_foreach(some, name, until)
		{
			known = json_string_value(json_object_get(all, name));
			if (json_is_string(until) &&
			    (known == nullptr ||
			     strcmp(json_string_value(until), known) < 0))
				json_object_set(all, name, until);
		}
		json_decref(some);
	}
	return all;
}

struct signers
status_find_signers(const struct rk_cluster_status *s)
{
	struct signers found = {};
	size_t i;

	for (i = 0; i < s->count; i++) {
		json_t *can = status_field(&s->members[i], "can_sign");

		found.told += can != nullptr;
		found.untold += can == nullptr && s->members[i].reachable;
		if (json_is_true(can) && found.count < LIMIT_MEMBERS)
			found.ids[found.count++] = s->members[i].id;
		json_decref(can);
	}
	return found;
}

bool
status_lacks_signer(const struct rk_cluster_status *s)
{
	const struct signers found = status_find_signers(s);

	return found.count == 0 && found.told > 0 && found.untold == 0;
}

bool
status_is_by_setup(const struct rk_member_status *m)
{
	json_t *field = status_field(m, "raft_setup");
	const bool is_so = json_is_true(field);

	json_decref(field);
	return is_so;
}

bool
status_relies_on_signer(const struct rk_cluster_status *s)
{
	size_t i = 0;

	while (i < s->count && status_is_by_setup(&s->members[i]))
		i++;
	return i == s->count;
}

bool
status_has_lost_signer(const struct rk_cluster_status *s)
{
	return status_lacks_signer(s) && status_relies_on_signer(s);
}
