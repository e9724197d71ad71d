/* unguarded.c - let a test write the keys of groups that only the leader
 * writes, in order to set up what an older release or a crash has left.
 *
 * Link with WRAP_UNGUARDED. */

#include "member/api/group_guard.h"

void __real_group_guard_judge(struct node *n, const struct append_body *b,
			      struct guard_verdict *v);
void __wrap_group_guard_judge(struct node *n, const struct append_body *b,
			      struct guard_verdict *v);

void
__wrap_group_guard_judge(struct node *n, const struct append_body *b,
			 struct guard_verdict *v)
{
	const struct slice key = append_body_key(b, 0);

	if (key.len > 0 && key.data[0] == '@')
		v->what = GUARD_ALLOWS;
	else
		__real_group_guard_judge(n, b, v);
}
