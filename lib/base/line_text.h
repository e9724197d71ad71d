/* line_text.h - escape and read the text in the `data` of a line.
 *
 * Text is valid UTF-8 without NUL, and has exactly one escaped form, which
 * entry/line.h describes. */

#ifndef BASE_LINE_TEXT_H
#define BASE_LINE_TEXT_H

#include "base/bytes.h"

/* The longest escaped form of a character. */
#define LINE_TEXT_ESCAPED_MAX 6

/* Copy data that needs no escaping to `to`, which must be large enough. False
 * if a byte needs an escape; the contents of `to` are then undefined. */
bool line_text_copy(uint8_t *to, const void *data, size_t len);

/* Append the escaped form of the data. False, with `out` unchanged, if the data
 * is not text. */
bool line_text_escape(struct bytes *out, const void *data, size_t len);

/* Find the closing quote of escaped text that starts at `p`. Null if there is
 * none before `end`, or the text is not in its canonical form. */
const uint8_t *line_text_end(const uint8_t *p, const uint8_t *end);

/* Append the text without escapes. It must be in its canonical form. */
void line_text_unescape(struct bytes *out, struct slice text);

/* The length of the longest prefix of the data that is text. */
size_t line_text_prefix(const uint8_t *p, size_t len);

#endif /* BASE_LINE_TEXT_H */
