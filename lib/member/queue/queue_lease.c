/* queue_lease.c - a worker, as the value of its lease describes it. */

#include "member/queue/queue_lease.h"

#include <inttypes.h>

#include "base/limits.h"
#include "base/mem.h"
#include "member/queue/words.h"

#define LEASE_WORDS(l)                                                         \
	{                                                                      \
		WORD("team", WORD_HEX, (l).team),                              \
		WORD("batch", WORD_REQUIRED, (l).batch),                       \
		WORD("tries", WORD_NUMBER, (l).tries),                         \
		WORD("backoff", WORD_NUMBER, (l).backoff_ms),                  \
		WORD("backoff_max", WORD_NUMBER, (l).backoff_most_ms),         \
		WORD("skip", WORD_FLAG, (l).skips),                            \
	}

void
queue_lease_parse(struct queue_lease *l, struct slice text)
{
	const struct word words[] = LEASE_WORDS(*l);
	struct holder h;

	*l = (struct queue_lease){.index = l->index};
	holder_parse(&h, (struct rk_data){text.data, text.len});
	if (h.host.len > 0)
		memcpy(l->host, h.host.data,
		       h.host.len < HOLDER_HOST_BYTES ? h.host.len
						      : HOLDER_HOST_BYTES);
	if (!bytes_parse_u64(h.pid.data, h.pid.len, LIMIT_NUMBER, &l->pid))
		l->pid = 0;
	words_cut(&text, ' ');
	words_cut(&text, ' ');
	if (words_read(text, words, LEN(words)) && l->batch != 0)
		return;
	l->is_old = true;
	l->batch = 1;
}

void
queue_lease_format(const struct queue_lease *l, struct bytes *out)
{
	struct queue_lease copy = *l;
	const struct word words[] = LEASE_WORDS(copy);

	bytes_append_text(out, l->host);
	if (l->pid != 0)
		bytes_printf(out, " %" PRIu64, l->pid);
	else
		bytes_append_text(out, " ?");
	words_write(out, words, LEN(words));
}
