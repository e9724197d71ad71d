/* codec_brief.c - heartbeats that only say what has changed. */

#include "net/wire/codec_brief.h"

#include "base/hash.h"
#include "base/mem.h"

/* ---- the two forms ---- */

bool
brief_is_brief(struct slice body)
{
	return body.len != 0 && body.data[0] == '[';
}

static void
put_numbers(struct bytes *out, const uint64_t *numbers, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		bytes_append_char(out, i == 0 ? '[' : ',');
		bytes_append_u64(out, numbers[i]);
	}
	bytes_append_char(out, ']');
}

/* Accepts only what put_numbers() writes. */
static bool
get_numbers(struct slice body, uint64_t *numbers, size_t count)
{
	const char *const text = (const char *)body.data;
	size_t at = 0, from, i;

	for (i = 0; i < count; i++) {
		if (at == body.len || text[at] != (i == 0 ? '[' : ','))
			return false;
		for (from = ++at;
		     at < body.len && text[at] >= '0' && text[at] <= '9';)
			at++;
		if (!bytes_parse_u64(text + from, at - from, LIMIT_NUMBER,
				     &numbers[i]))
			return false;
	}
	return at + 1 == body.len && text[at] == ']';
}

/* `out` is only scratch space. The digest is never 0. */
static uint64_t
digest_of(struct bytes *out, const struct peer_identity *self, struct message m)
{
	const size_t len = out->len;
	uint64_t hash;

	m.request = 0;
	if (m.type == MESSAGE_HEARTBEAT)
		m.as.heartbeat.round = 0;
	else
		m.as.heartbeat_reply.round = 0;
	peer_encode(out, self, &m, (struct slice){});
	hash = hash_bytes(out->data + len, out->len - len);
	out->len = len;
	return hash % LIMIT_NUMBER + 1;
}

static void
put_full(struct bytes *out, struct peer_identity self, const struct message *m,
	 uint64_t digest)
{
	self.digest = digest;
	peer_encode(out, &self, m, (struct slice){});
}

/* A copy that shares no memory with a heartbeat or its reply. */
static struct peer_message
kept(const struct peer_message *m)
{
	struct peer_message copy = *m;

	copy.body = (struct slice){};
	copy.expanded = (struct bytes){};
	return copy;
}

/* ---- at the leader ---- */

/* The place of that member, else a vacant one, else that of another member. */
static size_t
place_of(const struct briefs *b, rk_id id)
{
	size_t i, vacant = id % LEN(b->followers);

	for (i = LEN(b->followers); i-- > 0;) {
		if (b->followers[i].reply.message.from == id)
			return i;
		if (b->followers[i].digest == 0)
			vacant = i;
	}
	return vacant;
}

struct brief_sent
brief_encode(const struct briefs *b, struct bytes *out,
	     const struct peer_identity *self, const struct message *m)
{
	const struct brief_follower *f = &b->followers[place_of(b, m->to)];
	struct brief_sent sent = {.digest = digest_of(out, self, *m),
				  .request = m->request};

	if (f->digest != sent.digest) {
		put_full(out, *self, m, sent.digest);
		return sent;
	}
	sent.reply_digest = f->reply.digest;
	put_numbers(out,
		    (const uint64_t[]){sent.digest, sent.reply_digest,
				       m->request, m->as.heartbeat.round},
		    4);
	return sent;
}

void
brief_note_reply(struct briefs *b, const struct brief_sent *sent,
		 const struct peer_message *reply)
{
	b->followers[place_of(b, reply->message.from)] =
		(struct brief_follower){
			.digest = reply->digest != 0 ? sent->digest : 0,
			.reply = kept(reply)};
}

bool
brief_decode_reply(const struct briefs *b, rk_id from,
		   const struct brief_sent *sent, struct slice body,
		   struct peer_message *m)
{
	const struct brief_follower *f = &b->followers[place_of(b, from)];
	uint64_t round;

	if (sent->reply_digest == 0 || f->reply.digest != sent->reply_digest ||
	    !get_numbers(body, &round, 1))
		return false;
	*m = f->reply;
	m->message.request = sent->request;
	m->message.as.heartbeat_reply.round = round;
	return true;
}

void
brief_forget(struct briefs *b, rk_id id)
{
	struct brief_follower *f = &b->followers[place_of(b, id)];

	if (f->reply.message.from == id)
		f->digest = 0;
}

/* ---- at a follower ---- */

void
brief_note(struct briefs *b, const struct peer_message *m)
{
	b->heartbeat = kept(m);
}

bool
brief_decode(const struct briefs *b, struct slice body, struct peer_message *m)
{
	uint64_t numbers[4];

	if (!get_numbers(body, numbers, LEN(numbers)) || numbers[0] == 0 ||
	    numbers[0] != b->heartbeat.digest)
		return false;
	*m = b->heartbeat;
	m->reply_digest = numbers[1];
	m->message.request = numbers[2];
	m->message.as.heartbeat.round = numbers[3];
	return true;
}

void
brief_encode_reply(struct bytes *out, const struct peer_identity *self,
		   const struct message *m, uint64_t known_digest)
{
	const uint64_t digest = digest_of(out, self, *m);

	if (digest == known_digest)
		put_numbers(out, &m->as.heartbeat_reply.round, 1);
	else
		put_full(out, *self, m, digest);
}
