/* bench.h - the parts of raft-bench.
 *
 * The load uses sockets directly. libcurl needs more CPU time for a small
 * request than a member does, so with libcurl the client would be the limit. */

#ifndef BENCH_BENCH_H
#define BENCH_BENCH_H

#include "shared/cmd.h"

/* Monotonic nanoseconds. */
uint64_t histogram_now_ns(void);

/* Allocate zeroed memory; ends the program if there is none. */
void *load_alloc(size_t count, size_t size);

/* ---- Latencies, exact to 1 % ---- */

#define HISTOGRAM_BUCKETS 4480

struct histogram {
	uint64_t count;
	uint64_t max_ns;
	uint64_t buckets[HISTOGRAM_BUCKETS];
};

void histogram_add(struct histogram *h, uint64_t ns);

/* The latency that a `part` (0 to 1) of all did not exceed; 0 if there are
 * none. */
uint64_t histogram_at(const struct histogram *h, double part);

/* Print a row for each range of latencies; with bars on a terminal. */
void histogram_print(const struct histogram *h);

/* Print the histogram as a JSON array of [upper bound in ms, count]. */
void histogram_print_json(const struct histogram *h);

/* ---- Certificates and token, shared by all loads ---- */

/* Read the files that rk_client_open_tls() would. `*tls` is null if `files` has
 * none; the other functions accept that. RK_USAGE: a file is wrong. */
struct load_tls;
[[nodiscard]] enum rk_code load_tls_open(const struct rk_tls *files,
					 struct load_tls **tls,
					 struct rk_error *err);
void load_tls_close(struct load_tls *t);

/* Why a handshake was denied, by either side; null: none was. After that, loads
 * start no more requests. */
const struct rk_error *load_tls_denial(const struct load_tls *t);

/* ---- A load ---- */

#define LOAD_TARGETS 16
#define LOAD_CLASSES 16

/* What a request does. */
enum load_what {
	LOAD_APPEND,
	LOAD_ENTRY,  /* Reads one entry. */
	LOAD_RANGE,  /* Reads `batch` entries in a row. */
	LOAD_NEWEST, /* Reads the last entry. */
	LOAD_FOLLOW, /* Reads new entries as they come, without end. */
};

/* When the last entries were acknowledged. The readers' latency counts from
 * then. */
#define ACKS 262144

struct acks {
	rk_index last;
	struct ack {
		rk_index index;
		uint64_t at_ns;
	} ring[ACKS]; /* By index, modulo ACKS. */
};

struct load_settings {
	enum load_what what;
	const char *level; /* Of reads, as in `?level=`. */
	rk_index first;    /* The lowest index at which a read begins. */
	/* At how many indexes from `first` on reads begin. */
	uint64_t start_count;
	bool spread; /* Load all targets alike, not only the first. */
	size_t clients;
	size_t size_bytes; /* Of an entry. */
	size_t batch;      /* Entries in a request. */
	bool has_keys;     /* Each is the value of another key. */
	double rate;       /* Entries a second; 0: no limit. */
	uint64_t timeout_ms;
	struct acks *acks;    /* Kept by the caller. Null: nobody follows. */
	struct load_tls *tls; /* Kept by the caller. Null: clear text. */
	/* Id of the cluster; the caller keeps the string. */
	const char *cluster;
	/* Called a hundred times a second while the load runs. */
	void (*each_tick)(void *user);
	void *user;
};

struct load_class {
	char name[48];
	uint64_t count;
};

struct load_result {
	size_t batch;      /* Entries in a request. */
	uint64_t requests; /* Requests that succeeded. */
	uint64_t bytes;    /* Of the replies to `requests`, with heads. */
	uint64_t elapsed_ns;
	struct histogram latency;
	struct load_class errors[LOAD_CLASSES];
	uint64_t error_count;
};

struct load;

/* A load whose clients connect when it runs. load_close() also accepts null.
 */
struct load *load_new(const struct load_settings *settings);
void load_close(struct load *l);

/* Add a member at `http://host:port` or `unix:path`. Whatever the scheme, TLS
 * is used if the settings have it, except on a unix socket. Requests go to the
 * first member, until a reply names another one as the leader. */
[[nodiscard]] enum rk_code load_target(struct load *l, rk_id id,
				       const char *url, struct rk_error *err);

/* Run `other` whenever `l` runs, in the same thread. Readers that follow are
 * connected before `l` begins, and disconnected at its end; for each entry they
 * have a request in their result, whose latency counts from when the entry was
 * acknowledged. */
void load_join(struct load *l, struct load *other);

/* Connect, and then run the load for this time, or until `most` requests in
 * total were sent (0: no limit), then wait for the last answers. Adds to the
 * result. Ends early when `stop_fd` (-1: none) becomes readable. */
void load_run(struct load *l, uint64_t for_ns, uint64_t most, int stop_fd);

const struct load_result *load_result(const struct load *l);

/* ---- The floor: a lower bound for this machine ---- */

/* Open a new file without a name, which disappears when it is closed. */
int limits_tmpfile(const char *dir);

/* Listen on a free port of loopback; `*at` is the address. */
struct sockaddr_in;
int floor_listen(int flags, struct sockaddr_in *at);

/* Three processes that only copy what is sent to the URL into three files in
 * `dir`. floor_close() also accepts null. */
struct floor;
[[nodiscard]] enum rk_code floor_open(const char *dir, struct floor **f,
				      struct rk_error *err);

/* One process that answers each GET at the URL with a reply of a set size, head
 * included. The number may change while no request waits. */
struct floor *floor_open_reads(void);
void floor_set_reply(struct floor *f, uint64_t bytes);

const char *floor_url(const struct floor *f);
void floor_close(struct floor *f);

/* CPU time and syncs of the floor's processes so far. */
void floor_cost(const struct floor *f, uint64_t *cpu_ns, uint64_t *syncs);

/* The speed of disk and loopback for one process, with writes of the size of a
 * request. */
struct limits {
	/* fdatasync() at the end of a growing file. */
	struct histogram append_sync;
	/* fdatasync() inside a file written before. */
	struct histogram overwrite_sync;
	/* Over loopback, with an answer of one byte. */
	struct histogram round_trip;
	uint64_t written_bytes; /* Bytes written in sequence and synced once. */
	uint64_t written_ns;    /* The time for `written_bytes`. */
};

struct limits_probe;
[[nodiscard]] enum rk_code limits_open(const char *dir, size_t size_bytes,
				       struct limits_probe **p,
				       struct rk_error *err);
void limits_close(struct limits_probe *p);

/* Measure for a fraction of a second; adds to the result. */
void limits_measure(struct limits_probe *p);
const struct limits *limits_result(const struct limits_probe *p);

/* ---- Conditions of --assert ---- */

#define CHECK_MAX 16

/* `p99<5ms && rate>1000` */
struct check {
	size_t count;
	struct condition {
		size_t figure;
		size_t comparison;
		double value; /* For times in ms. */
		char text[64];
	} conditions[CHECK_MAX];
};

struct bench;

/* RK_FAILED names the first condition that does not hold. */
[[nodiscard]] enum rk_code options_check_holds(const struct bench *b,
					       struct rk_error *err);

/* ---- The program ---- */

struct bench {
	struct cmd cmd;
	struct load_settings settings;
	uint64_t duration_ms;
	/* If not 0, end after this many requests, not after a time. */
	uint64_t requests;
	struct cmd_signals signals;
	char cluster[33];
	const char *floor_dir; /* Null: without a floor. */
	struct floor *floor;
	struct load *floor_load;
	struct limits_probe *limits; /* Null for reads. */
	bool any;            /* Read at the members of -e, not at the leader. */
	bool is_local;       /* It can reach only its endpoints. */
	size_t watchers;     /* Readers that follow the load. */
	size_t writers;      /* Clients that append beside reads. */
	struct load *beside; /* The load of `watchers` or `writers`; or null. */
	struct load *alone;  /* With watchers: the load without. */
	struct check check;
	char leader[256]; /* The initial target of the load. */
	struct load *load;
	uint64_t shown_ms; /* For bench_progress(). */
	uint64_t end_ms;   /* When it will end; 0: not known. */
};

/* Read the command line; ends the program if it is wrong. */
void options_of_bench(struct bench *b, int argc, char **argv);

/* Entries that were appended or read a second. */
double bench_rate(const struct load_result *r);

/* The cluster's rate divided by the floor's; 0 without a floor. */
double bench_ratio(const struct bench *b);

/* Print all results: as text, or with -J as a JSON object. */
void bench_print(const struct bench *b);

/* Show the progress; `user` is the struct bench. */
void bench_progress(void *user);

#endif /* BENCH_BENCH_H */
