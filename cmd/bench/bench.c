/* bench.c - print the results of raft-bench. */

#include <inttypes.h>
#include <unistd.h>

#include "base/clock.h"
#include "bench/bench.h"
#include "shared/cmd_progress.h"

/* ---- what ran beside the load ---- */

/* How many entries the readers should have received. */
static uint64_t
expected(const struct bench *b)
{
	return load_result(b->load)->requests * b->watchers;
}

/* `a` divided by `b`; 0 if `b` is 0. */
static double
ratio_of(double a, double b)
{
	return b > 0 ? a / b : 0;
}

static double
ratio_alone(const struct bench *b)
{
	return ratio_of(bench_rate(load_result(b->load)),
			bench_rate(load_result(b->alone)));
}

/* Megabytes a second: of entries that are appended, or of replies with entries.
 */
static double
mb_per_second(const struct bench *b, const struct load_result *r)
{
	if (b->settings.what == LOAD_APPEND)
		return bench_rate(r) * (double)b->settings.size_bytes / 1e6;
	return ratio_of((double)r->bytes * 1e3, (double)r->elapsed_ns);
}

struct percentile {
	const char *text;
	const char *name;
	double part;
};

static const struct percentile percentiles[] = {{"p50", "p50_ms", 0.5},
						{"p90", "p90_ms", 0.9},
						{"p99", "p99_ms", 0.99},
						{"p99.9", "p999_ms", 0.999},
						{"max", "max_ms", 1}};
#define PERCENTILES (sizeof percentiles / sizeof percentiles[0])

/* The latency in ms that a `part` (0 to 1) of all requests did not exceed. */
static double
ms_at(const struct load_result *r, double part)
{
	return (double)histogram_at(&r->latency, part) / 1e6;
}

static void
print_latency(const struct load_result *r, const char *prefix)
{
	size_t i;

	printf("%slatency", prefix);
	for (i = 0; i < PERCENTILES; i++)
		printf(" %s %.3f", percentiles[i].text,
		       ms_at(r, percentiles[i].part));
	puts(" ms");
}

/* Print rate and latencies, with `prefix` before each line. */
static void
print_rate(const struct bench *b, const struct load_result *r,
	   const char *prefix)
{
	printf("%srate %.1f entries/s, %.2f MB/s\n", prefix, bench_rate(r),
	       mb_per_second(b, r));
	print_latency(r, prefix);
}

static void
print_errors(const struct load_result *r, const char *prefix)
{
	const char *before = ":";
	size_t i;

	printf("%serrors %" PRIu64, prefix, r->error_count);
	for (i = 0; i < LOAD_CLASSES && r->errors[i].count > 0; i++) {
		printf("%s %" PRIu64 " %s", before, r->errors[i].count,
		       r->errors[i].name);
		before = ",";
	}
	putchar('\n');
}

static void
print_watchers(const struct bench *b)
{
	const struct load_result *r = load_result(b->beside);

	printf("\nfollowers %zu, %" PRIu64 " entries arrived of %" PRIu64 "\n",
	       b->watchers, r->requests, expected(b));
	print_latency(r, "followers ");
	print_errors(r, "followers ");
	print_rate(b, load_result(b->alone), "alone ");
	printf("ratio rate %.2f\n", ratio_alone(b));
}

/* Print the results of the additional clients or readers. */
static void
print_beside(const struct bench *b)
{
	const struct load_result *r = load_result(b->beside);

	if (b->watchers > 0) {
		print_watchers(b);
		return;
	}
	printf("\nbeside %zu clients append entries of %zu bytes\n", b->writers,
	       b->settings.size_bytes);
	printf("beside rate %.1f entries/s\n", bench_rate(r));
	print_latency(r, "beside ");
	print_errors(r, "beside ");
}

static void
print_rate_json(const struct load_result *r)
{
	size_t i;

	printf("\"entries\":%" PRIu64 ",\"requests\":%" PRIu64
	       ",\"seconds\":%.3f,\"rate\":%.1f",
	       r->requests * r->batch, r->requests, (double)r->elapsed_ns / 1e9,
	       bench_rate(r));
	for (i = 0; i < PERCENTILES; i++)
		printf(",\"%s\":%.3f", percentiles[i].name,
		       ms_at(r, percentiles[i].part));
	printf(",\"errors\":%" PRIu64, r->error_count);
}

static void
print_beside_json(const struct bench *b)
{
	if (b->watchers == 0) {
		printf(",\"beside\":{\"clients\":%zu,", b->writers);
		print_rate_json(load_result(b->beside));
		putchar('}');
		return;
	}
	printf(",\"followers\":{\"clients\":%zu,\"expected\":%" PRIu64 ",",
	       b->watchers, expected(b));
	print_rate_json(load_result(b->beside));
	fputs("},\"alone\":{", stdout);
	print_rate_json(load_result(b->alone));
	printf("},\"ratio\":%.4f", ratio_alone(b));
}

/* ---- the floor, and the cluster beside it ---- */

static double
us_at(const struct histogram *h, double part)
{
	return (double)histogram_at(h, part) / 1e3;
}

static double
written_mb_per_second(const struct limits *l)
{
	return ratio_of((double)l->written_bytes * 1e3, (double)l->written_ns);
}

/* The cost of a thousand entries on the floor. */
static void
per_thousand(const struct bench *b, double *cpu_s, double *syncs)
{
	const struct load_result *f = load_result(b->floor_load);
	double thousands = (double)(f->requests * b->settings.batch) / 1e3;
	uint64_t cpu_ns, count;

	floor_cost(b->floor, &cpu_ns, &count);
	*cpu_s = ratio_of((double)cpu_ns / 1e9, thousands);
	*syncs = ratio_of((double)count, thousands);
}

static void
print_limits(const struct limits *l)
{
	printf("disk fdatasync p50 %.0f p99 %.0f us appending, "
	       "p50 %.0f p99 %.0f us overwriting; %.0f MB/s\n",
	       us_at(&l->append_sync, 0.5), us_at(&l->append_sync, 0.99),
	       us_at(&l->overwrite_sync, 0.5), us_at(&l->overwrite_sync, 0.99),
	       written_mb_per_second(l));
	printf("loopback round trip p50 %.0f p99 %.0f us\n",
	       us_at(&l->round_trip, 0.5), us_at(&l->round_trip, 0.99));
}

/* Print the floor's results, for a load that has one. */
static void
print_floor(const struct bench *b)
{
	const struct load_result *r = load_result(b->load);
	const struct load_result *f = load_result(b->floor_load);
	double cpu_s, syncs;

	per_thousand(b, &cpu_s, &syncs);
	if (b->limits != nullptr)
		printf("\nfloor three bare processes, files in %s\n",
		       b->floor_dir);
	else
		puts("\nfloor one bare process, replies of the same size");
	print_rate(b, f, "floor ");
	printf("floor cost %.4f CPU s and %.1f syncs per 1000 entries\n", cpu_s,
	       syncs);
	printf("ratio rate %.2f p50 %.2f p99 %.2f\n", bench_ratio(b),
	       ratio_of(ms_at(r, 0.5), ms_at(f, 0.5)),
	       ratio_of(ms_at(r, 0.99), ms_at(f, 0.99)));
	if (b->limits != nullptr)
		print_limits(limits_result(b->limits));
}

static void
print_limits_json(const struct limits *l)
{
	printf(",\"append_sync_p50_us\":%.1f,\"append_sync_p99_us\":%.1f,"
	       "\"overwrite_sync_p50_us\":%.1f,"
	       "\"overwrite_sync_p99_us\":%.1f,"
	       "\"round_trip_p50_us\":%.1f,\"round_trip_p99_us\":%.1f,"
	       "\"sequential_mb_per_second\":%.1f",
	       us_at(&l->append_sync, 0.5), us_at(&l->append_sync, 0.99),
	       us_at(&l->overwrite_sync, 0.5), us_at(&l->overwrite_sync, 0.99),
	       us_at(&l->round_trip, 0.5), us_at(&l->round_trip, 0.99),
	       written_mb_per_second(l));
}

static void
print_floor_json(const struct bench *b)
{
	double cpu_s, syncs;

	per_thousand(b, &cpu_s, &syncs);
	printf(",\"ratio\":%.4f,\"floor\":{", bench_ratio(b));
	if (b->limits != nullptr) {
		fputs("\"directory\":", stdout);
		cmd_print_json_text(stdout, b->floor_dir);
		putchar(',');
	}
	print_rate_json(load_result(b->floor_load));
	printf(",\"cpu_s_per_1000\":%.5f,\"syncs_per_1000\":%.3f", cpu_s,
	       syncs);
	if (b->limits != nullptr)
		print_limits_json(limits_result(b->limits));
	putchar('}');
}

/* ---- the results ---- */

#define EVERY_MS 200

static const char *const read_names[] = {[LOAD_APPEND] = "none",
					 [LOAD_ENTRY] = "entry",
					 [LOAD_RANGE] = "range",
					 [LOAD_NEWEST] = "newest"};

double
bench_rate(const struct load_result *r)
{
	return ratio_of((double)r->requests * (double)r->batch * 1e9,
			(double)r->elapsed_ns);
}

double
bench_ratio(const struct bench *b)
{
	if (b->floor_load == nullptr)
		return 0;
	return ratio_of(bench_rate(load_result(b->load)),
			bench_rate(load_result(b->floor_load)));
}

static void
print_text(const struct bench *b)
{
	const struct load_result *r = load_result(b->load);

	printf("load %zu client%s, ", b->settings.clients,
	       b->settings.clients == 1 ? "" : "s");
	if (b->settings.what == LOAD_APPEND)
		printf("entries of %zu bytes", b->settings.size_bytes);
	else
		printf("%s reads (%s)", b->settings.level,
		       read_names[b->settings.what]);
	printf(", %zu a request, %.1f s, to %s\n", b->settings.batch,
	       (double)r->elapsed_ns / 1e9, b->leader);
	printf("entries %" PRIu64 "\n", r->requests * b->settings.batch);
	print_rate(b, r, "");
	print_errors(r, "");
	histogram_print(&r->latency);
	if (b->floor_load != nullptr)
		print_floor(b);
	if (b->beside != nullptr)
		print_beside(b);
}

static void
print_json(const struct bench *b)
{
	const struct load_result *r = load_result(b->load);
	size_t i;

	printf("{\"clients\":%zu,\"size_bytes\":%zu,\"batch\":%zu,",
	       b->settings.clients, b->settings.size_bytes, b->settings.batch);
	if (b->settings.what != LOAD_APPEND)
		printf("\"read\":\"%s\",\"level\":\"%s\","
		       "\"reply_bytes\":%" PRIu64 ",",
		       read_names[b->settings.what], b->settings.level,
		       r->bytes);
	print_rate_json(r);
	fputs(",\"error_classes\":{", stdout);
	for (i = 0; i < LOAD_CLASSES && r->errors[i].count > 0; i++) {
		fputs(i > 0 ? "," : "", stdout);
		cmd_print_json_text(stdout, r->errors[i].name);
		printf(":%" PRIu64, r->errors[i].count);
	}
	fputs("},\"histogram\":", stdout);
	histogram_print_json(&r->latency);
	if (b->floor_load != nullptr)
		print_floor_json(b);
	if (b->beside != nullptr)
		print_beside_json(b);
	puts("}");
}

void
bench_print(const struct bench *b)
{
	if (b->cmd.json)
		print_json(b);
	else
		print_text(b);
}

void
bench_progress(void *user)
{
	struct bench *b = user;
	const struct load_result *r = load_result(b->load);
	uint64_t now_ms = clock_now_ms();
	char left[40] = "";

	/* Finding the percentile takes time. */
	if (now_ms - b->shown_ms < EVERY_MS)
		return;
	b->shown_ms = now_ms;
	if (b->end_ms > now_ms)
		snprintf(left, sizeof left, ", %" PRIu64 " s left",
			 (b->end_ms - now_ms) / 1000);
	cmd_progress(&b->cmd, "p99 %.3f ms, %" PRIu64 " errors%s",
		     ms_at(r, 0.99), r->error_count, left);
	cmd_progress_at(r->requests * b->settings.batch,
			b->requests * b->settings.batch, "entries");
}
