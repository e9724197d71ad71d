/* codec_brief.h - heartbeats that only say what has changed.
 *
 * In an idle cluster, a heartbeat and its reply differ from the last ones only
 * in `request` and `round`. So each has a `digest`, a hash of all other fields,
 * and its receiver remembers it. If the digest stays the same, the bodies are:
 *
 *   heartbeat   [DIGEST,DIGEST OF THE LAST REPLY,REQUEST,ROUND]
 *   reply       [ROUND]
 *
 * The receiver fills in the rest, and handles the message as usual. If it
 * remembers another digest, as after a restart, the heartbeat is sent again in
 * full. */

#ifndef NET_WIRE_CODEC_BRIEF_H
#define NET_WIRE_CODEC_BRIEF_H

#include "net/wire/codec_peer.h"

/* What a leader has sent. */
struct brief_sent {
	uint64_t digest;
	uint64_t reply_digest; /* 0: the heartbeat went in full. */
	uint64_t request;
};

/* A zeroed structure is valid. */
struct briefs {
	struct peer_message heartbeat; /* The last full one that came here. */
	struct brief_follower {
		uint64_t digest; /* Of the heartbeat that it remembers. */
		struct peer_message reply;
	} followers[LIMIT_MEMBERS];
};

bool brief_is_brief(struct slice body);

/* ---- at the leader ---- */

/* Append a heartbeat to `out`, in the brief form if possible. */
struct brief_sent brief_encode(const struct briefs *b, struct bytes *out,
			       const struct peer_identity *self,
			       const struct message *m);
/* `reply` has come in full. */
void brief_note_reply(struct briefs *b, const struct brief_sent *sent,
		      const struct peer_message *reply);
/* False: the brief reply is not valid, or no longer known. */
bool brief_decode_reply(const struct briefs *b, rk_id from,
			const struct brief_sent *sent, struct slice body,
			struct peer_message *m);
/* Send that member its next heartbeat in full. */
void brief_forget(struct briefs *b, rk_id id);

/* ---- at a follower ---- */

/* The heartbeat `m` was accepted. */
void brief_note(struct briefs *b, const struct peer_message *m);
/* False: the brief heartbeat is not valid, or not known. */
bool brief_decode(const struct briefs *b, struct slice body,
		  struct peer_message *m);
/* Append the reply to a heartbeat to `out`. The leader has `known_digest`. */
void brief_encode_reply(struct bytes *out, const struct peer_identity *self,
			const struct message *m, uint64_t known_digest);

#endif /* NET_WIRE_CODEC_BRIEF_H */
