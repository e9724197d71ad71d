/* history.c - what clients asked of a cluster, as text and in memory. */

#include "history.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/mem.h"

/* A name at its longest. */
#define NAME_BYTES 64

#define FNV_START 14695981039346656037ULL
#define FNV_PRIME 1099511628211ULL

static const char *const kind_name[] = {
	[OP_APPEND] = "append", [OP_READ] = "read",     [OP_SEE] = "see",
	[OP_GONE] = "gone",     [OP_FORGET] = "forget",
};
static_assert(LEN(kind_name) == OP_FORGET + 1, "name every kind");

static const char *const outcome_name[] = {
	[OP_OK] = "ok",
	[OP_FAILED] = "failed",
	[OP_UNKNOWN] = "unknown",
};
static_assert(LEN(outcome_name) == OP_UNKNOWN + 1, "name every outcome");

static const char *const level_name[] = {
	[RK_LINEARIZABLE] = "linearizable",
	[RK_LEADER] = "leader",
	[RK_STALE] = "stale",
};
static_assert(LEN(level_name) == RK_STALE + 1, "name every level");

void
history_add(struct history *h, const struct op *op)
{
	h->ops = mem_grow(h->ops, &h->cap, h->count + 1, sizeof h->ops[0]);
	h->ops[h->count++] = *op;
}

void
history_close(struct history *h)
{
	mem_free(h->ops);
	*h = (struct history){};
}

rk_index
history_acknowledged(const struct history *h, uint64_t us)
{
	const struct op *op;
	rk_index last = 0;

	for (op = h->ops; op < h->ops + h->count; op++) {
		if (op->kind == OP_APPEND && op->outcome == OP_OK &&
		    op->end_us < us && op->index > last)
			last = op->index;
	}
	return last;
}

void
key_write(uint64_t key, char to[16])
{
	snprintf(to, 16, "key/%u", (unsigned)key);
}

uint64_t
key_read(const char *text)
{
	char key[16];
	uint64_t i = KEYS_MOST;

	for (; i > 0; i--) {
		key_write(i, key);
		if (strcmp(key, text) == 0)
			break;
	}
	return i;
}

void
op_write(FILE *to, const struct op *op)
{
	fprintf(to, "%s %" PRIu64 " %" PRIu64 " %" PRIu64 " %s ",
		kind_name[op->kind], op->payload.client, op->start_us,
		op->end_us, outcome_name[op->outcome]);
	switch (op->kind) {
	case OP_APPEND:
		fprintf(to,
			"%" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64
			" %" PRIu64 " %" PRIu64 " %d %" PRIu64 " %" PRIu64
			" %" PRIu64 "\n",
			op->payload.number, op->payload.size_bytes, op->index,
			op->key, op->ttl_ms, op->expected, op->call.verb,
			op->call.cell, op->call.old, op->answer);
		break;
	case OP_READ:
		fprintf(to, "%s %" PRIu64 " %" PRIu64 " %" PRIu64 "\n",
			level_name[op->level], op->from, op->to, op->sum);
		break;
	case OP_SEE:
		fprintf(to, "%s %" PRIu64 " %" PRIu64 " %d\n",
			level_name[op->level], op->key, op->index, op->renews);
		break;
	case OP_GONE:
	case OP_FORGET:
		fprintf(to, "%" PRIu64 " %" PRIu64 "\n", op->from, op->to);
		break;
	}
}

/* Which of `count` names this is; `count` if none. */
static size_t
find(const char *const *names, size_t count, const char *name)
{
	size_t i = 0;

	while (i < count && strcmp(names[i], name) != 0)
		i++;
	return i;
}

/* What is behind the outcome of a read, or of a look at a key. */
static bool
read_view(const char *text, struct op *op)
{
	char level[16];
	int renews = 0;

	if (op->kind == OP_READ &&
	    sscanf(text, "%15s %" SCNu64 " %" SCNu64 " %" SCNu64, level,
		   &op->from, &op->to, &op->sum) != 4)
		return false;
	if (op->kind == OP_SEE &&
	    sscanf(text, "%15s %" SCNu64 " %" SCNu64 " %d", level, &op->key,
		   &op->index, &renews) != 4)
		return false;
	op->renews = renews != 0;
	op->level = (enum rk_level)find(level_name, LEN(level_name), level);
	return (size_t)op->level < LEN(level_name) && op->key <= KEYS_MOST;
}

/* What is behind the outcome of what is gone, or to go. */
static bool
read_range(const char *text, struct op *op)
{
	return sscanf(text, "%" SCNu64 " %" SCNu64, &op->from, &op->to) == 2;
}

/* What is behind the outcome of an append. */
static bool
read_append(const char *text, struct op *op)
{
	int verb = CALL_NONE;

	if (sscanf(text,
		   "%" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64 " %" SCNu64
		   " %" SCNu64 " %d %" SCNu64 " %" SCNu64 " %" SCNu64,
		   &op->payload.number, &op->payload.size_bytes, &op->index,
		   &op->key, &op->ttl_ms, &op->expected, &verb, &op->call.cell,
		   &op->call.old, &op->answer) != 10)
		return false;
	op->call.verb = (enum call_verb)verb;
	return op->key <= KEYS_MOST && op->call.cell <= CELLS_MOST;
}

static bool
op_read(const char *line, struct op *op)
{
	char kind[8];
	char outcome[16];
	int at = 0;

	*op = (struct op){.kind = OP_APPEND};
	if (sscanf(line, "%7s %" SCNu64 " %" SCNu64 " %" SCNu64 " %15s %n",
		   kind, &op->payload.client, &op->start_us, &op->end_us,
		   outcome, &at) != 5)
		return false;
	op->outcome =
		(enum op_outcome)find(outcome_name, LEN(outcome_name), outcome);
	if ((size_t)op->outcome == LEN(outcome_name))
		return false;
	op->kind = (enum op_kind)find(kind_name, LEN(kind_name), kind);
	switch (op->kind) {
	case OP_APPEND:
		return read_append(line + at, op);
	case OP_READ:
	case OP_SEE:
		return read_view(line + at, op);
	case OP_GONE:
	case OP_FORGET:
		return read_range(line + at, op);
	}
	return false;
}

bool
history_load(const char *path, struct history *h)
{
	FILE *from = fopen(path, "re");
	char line[256];
	struct op op;
	bool ok = true;

	if (from == nullptr) {
		fprintf(stderr, "%s: %s\n", path, strerror(errno));
		return false;
	}
	while (ok && fgets(line, sizeof line, from) != nullptr) {
		ok = op_read(line, &op);
		if (ok)
			history_add(h, &op);
		else
			fprintf(stderr, "%s: no operation: %s", path, line);
	}
	fclose(from);
	return ok;
}

size_t
payload_write(const struct payload *p, char to[PAYLOAD_BYTES_MOST])
{
	size_t len = (size_t)snprintf(to, NAME_BYTES,
				      "%" PRIu64 ".%" PRIu64 ".%" PRIu64 ".",
				      p->client, p->number, p->size_bytes);
	size_t size = p->size_bytes < PAYLOAD_BYTES_MOST ? p->size_bytes
							 : PAYLOAD_BYTES_MOST;

	if (size <= len)
		return len;
	memset(to + len, 'x', size - len);
	return size;
}

bool
payload_read(const void *data, size_t len, struct payload *p)
{
	char expected[PAYLOAD_BYTES_MOST];
	char name[NAME_BYTES];
	size_t size = len < sizeof name ? len : sizeof name - 1;

	memcpy(name, data, size);
	name[size] = '\0';
	if (sscanf(name, "%" SCNu64 ".%" SCNu64 ".%" SCNu64 ".", &p->client,
		   &p->number, &p->size_bytes) != 3)
		return false;
	return payload_write(p, expected) == len &&
	       memcmp(expected, data, len) == 0;
}

uint64_t
entry_sum(const char *line, size_t len)
{
	uint64_t sum = FNV_START;
	size_t i;

	for (i = 0; i < len; i++)
		sum = (sum ^ (uint8_t)line[i]) * FNV_PRIME;
	return sum;
}
