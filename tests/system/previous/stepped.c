/* stepped.c - make raft-each behave as if each worker had --no-newline.
 *
 * That is a step of raftkit-upgrade(7), which hundreds of the last release's
 * tests would need. Link raft-each with --wrap=work_run. */

#include "each/each.h"

[[noreturn]] void __real_work_run(struct each *e, const char *group);
[[noreturn]] void __wrap_work_run(struct each *e, const char *group);

void
__wrap_work_run(struct each *e, const char *group)
{
	e->gives_exact_bytes = true;
	__real_work_run(e, group);
}
