/* call.c - commands for the members' machine, and what it has to answer. */

#include "call.h"

#include <inttypes.h>
#include <string.h>

#include "history.h"

#define VALUE_BITS 32

uint64_t
call_value(const struct payload *p)
{
	return p->client << VALUE_BITS | p->number;
}

/* The payload without filling that has become the value of a cell. */
static void
value_write(uint64_t value, char to[PAYLOAD_BYTES_MOST])
{
	const struct payload p = {.client = value >> VALUE_BITS,
				  .number = (uint32_t)value};

	to[value > ANSWER_STRANGE ? payload_write(&p, to) : 0] = '\0';
}

size_t
call_write(const struct call *call, const struct payload *p,
	   char to[CALL_BYTES_MOST])
{
	char name[PAYLOAD_BYTES_MOST], old[PAYLOAD_BYTES_MOST];
	int len = 0;

	value_write(call_value(p), name);
	value_write(call->old, old);
	switch (call->verb) {
	case CALL_NONE:
		break;
	case CALL_SET:
		len = snprintf(to, CALL_BYTES_MOST, "set %" PRIu64 " %s",
			       call->cell, name);
		break;
	case CALL_GET:
		len = snprintf(to, CALL_BYTES_MOST, "get %" PRIu64 " %s",
			       call->cell, name);
		break;
	case CALL_CAS:
		len = snprintf(to, CALL_BYTES_MOST, "cas %" PRIu64 " %s %s",
			       call->cell, old, name);
		break;
	case CALL_ADD:
		len = snprintf(to, CALL_BYTES_MOST, "count%" PRIu64 " 1 %s",
			       call->cell, name);
		break;
	}
	return (size_t)len;
}

/* The words in front of the payload. */
static bool
read_head(const char *text, struct call *call)
{
	const char *old;

	*call = (struct call){.verb = strncmp(text, "set ", 4) == 0   ? CALL_SET
				      : strncmp(text, "get ", 4) == 0 ? CALL_GET
				      : strncmp(text, "cas ", 4) == 0
					      ? CALL_CAS
					      : CALL_ADD};
	if (sscanf(text,
		   call->verb == CALL_ADD ? "count%" SCNu64 : "%*s %" SCNu64,
		   &call->cell) != 1 ||
	    call->cell > CELLS_MOST)
		return false;
	if (call->verb != CALL_CAS)
		return true;
	old = strchr(text + 4, ' ');
	if (old != nullptr)
		call->old = answer_read(old + 1, strcspn(old + 1, " "));
	return old != nullptr;
}

bool
call_read(const void *data, size_t len, struct call *call, struct payload *p)
{
	char text[CALL_BYTES_MOST], expected[CALL_BYTES_MOST];
	const char *name;

	if (len >= sizeof text)
		return false;
	memcpy(text, data, len);
	text[len] = '\0';
	name = strrchr(text, ' ');
	return name != nullptr && payload_read(name + 1, strlen(name + 1), p) &&
	       read_head(text, call) && call_write(call, p, expected) == len &&
	       memcmp(expected, data, len) == 0;
}

uint64_t
answer_read(const void *data, size_t len)
{
	struct payload p;
	char text[24];
	uint64_t count;
	int end = 0;

	if (len == 0)
		return ANSWER_EMPTY;
	if (payload_read(data, len, &p))
		return p.size_bytes == 0 ? call_value(&p) : ANSWER_STRANGE;
	if (len >= sizeof text)
		return ANSWER_STRANGE;
	memcpy(text, data, len);
	text[len] = '\0';
	if (strcmp(text, "ok") == 0)
		return ANSWER_OK;
	if (strcmp(text, "no") == 0)
		return ANSWER_NO;
	if (sscanf(text, "%" SCNu64 "%n", &count, &end) == 1 &&
	    (size_t)end == len && count < ANSWER_COUNT)
		return ANSWER_COUNT + count;
	return ANSWER_STRANGE;
}

uint64_t
cells_apply(struct cells *cells, const struct call *call,
	    const struct payload *p)
{
	uint64_t *value = &cells->value[call->cell];
	uint64_t there = *value != 0 ? *value : ANSWER_EMPTY;

	switch (call->verb) {
	case CALL_NONE:
		return ANSWER_UNKNOWN;
	case CALL_GET:
		return there;
	case CALL_SET:
		*value = call_value(p);
		return ANSWER_OK;
	case CALL_CAS:
		if (there != call->old)
			return ANSWER_NO;
		*value = call_value(p);
		return ANSWER_OK;
	case CALL_ADD:
		return ANSWER_COUNT + ++cells->count[call->cell];
	}
	return ANSWER_STRANGE;
}
