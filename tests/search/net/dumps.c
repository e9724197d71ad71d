/* dumps.c - what raft-dump prints while a cluster is under attack. */

#include "dumps.h"

#include <inttypes.h>
#include <sys/wait.h>

#include "archive.h"
#include "base/clock.h"
#include "base/mem.h"

#define PAUSE_US    1000000
#define PATIENCE_MS 30000

static void
begin(struct dumps *d, const struct cluster *c, size_t i)
{
	char endpoints[ENDPOINTS_BYTES];

	cluster_endpoints(c, i, endpoints);
	d->count = i + 1;
	d->items[i] = (struct dump){.start_us = clock_now_us()};
	d->dumper = cluster_shell(c,
				  "exec '%s/raft-dump' -e %s -t %" PRIu64
				  "s --format='%%i\\n' >'%s/dump%zu' "
				  "2>'%s/dump%zu.said'",
				  c->programs, endpoints, 2 * c->slowness,
				  c->dir, i, c->dir, i);
}

static void
collect(struct dumps *d, int options)
{
	int status;

	if (d->dumper == 0 || waitpid(d->dumper, &status, options) != d->dumper)
		return;
	d->dumper = 0;
	d->items[d->count - 1].end_us = clock_now_us();
	d->items[d->count - 1].is_whole = status == 0;
}

void
dumps_step(struct dumps *d, const struct cluster *c)
{
	collect(d, WNOHANG);
	if (d->dumper == 0 && d->count < DUMPS_DURING &&
	    (d->count == 0 ||
	     clock_now_us() >= d->items[d->count - 1].start_us + PAUSE_US))
		begin(d, c, d->count);
}

void
dumps_end(struct dumps *d, struct cluster *c, bool is_well)
{
	const uint64_t begun_ms = clock_now_ms();
	const size_t i = d->count;

	collect(d, 0);
	if (!is_well)
		return;
	/* Damage that is not mended yet may end one. */
	do {
		begin(d, c, i);
		collect(d, 0);
	} while (!d->items[i].is_whole &&
		 !cluster_is_late(begun_ms, PATIENCE_MS));
	if (d->items[i].is_whole)
		return;
	cluster_fail(c, "dump: number %zu fails, although the cluster is well",
		     i);
	waitpid(cluster_shell(c, "sed 's/^/# /' '%s/dump%zu.said'", c->dir, i),
		nullptr, 0);
}

/* Whether the entry may have been gone at that time. */
static bool
may_be_gone(const struct archive *a, rk_index index, uint64_t us)
{
	const struct op *op;
	size_t i;

	if (index <= a->log.count && a->log.entries[index - 1].must_stay)
		return false;
	for (i = 0; i < a->asked.count; i++) {
		op = &a->asked.ops[i];
		if (op->start_us < us && op->from <= index && index <= op->to)
			return true;
	}
	return false;
}

/* Set `printed` for each index in the file. Returns the first that it must not
 * have; or 0. */
static rk_index
read_printed(FILE *f, const struct replica *log, bool *printed)
{
	rk_index index;

	while (fscanf(f, "%" SCNu64, &index) == 1) {
		if (index == 0 || index > log->count || printed[index] ||
		    log->entries[index - 1].is_deletion ||
		    log->entries[index - 1].repeats != 0)
			return index != 0 ? index : UINT64_MAX;
		printed[index] = true;
	}
	return 0;
}

/* The first entry up to `last` that is not `printed`, but must be; or 0. */
static rk_index
find_omitted(const struct dump *dump, const struct archive *a,
	     const struct replica *log, const bool *printed, rk_index last)
{
	const struct held *e;
	rk_index index;

	for (index = 1; index <= last && index <= log->count; index++) {
		e = &log->entries[index - 1];
		if (e->is_named && !e->is_waiting && !printed[index] &&
		    !may_be_gone(a, index, dump->end_us))
			return index;
	}
	return 0;
}

static void
compare(const struct dumps *d, size_t i, struct cluster *c,
	const struct history *h, const struct replica *log)
{
	const struct dump *dump = &d->items[i];
	char path[192];
	rk_index index;
	bool *printed;
	FILE *f;

	snprintf(path, sizeof path, "%s/dump%zu", c->dir, i);
	f = fopen(path, "re");
	if (f == nullptr) {
		cluster_fail(c, "dump: %s cannot be read", path);
		return;
	}
	printed = mem_alloc(log->count + 1, sizeof *printed);
	index = read_printed(f, log, printed);
	fclose(f);
	if (index != 0)
		cluster_fail(c, "dump: number %zu must not have entry %" PRIu64,
			     i, index);
	else if ((index = find_omitted(
			  dump, c->archive, log, printed,
			  history_acknowledged(h, dump->start_us))) != 0)
		cluster_fail(c,
			     "dump: number %zu exits 0 without entry %" PRIu64,
			     i, index);
	mem_free(printed);
}

void
dumps_check(struct dumps *d, struct cluster *c, const struct history *h,
	    const struct replica *log)
{
	size_t i;

	for (i = 0; i < d->count; i++) {
		if (!d->items[i].is_whole)
			continue;
		compare(d, i, c, h, log);
		d->compared++;
	}
}
