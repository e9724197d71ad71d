/* text_file.h - the encodings in which editors save a small text file. */

#ifndef BASE_TEXT_FILE_H
#define BASE_TEXT_FILE_H

#include "base/bytes.h"

/* Convert UTF-8 or UTF-16, with or without a byte-order mark, to UTF-8 without
 * one. False if it is UTF-16, and damaged or incomplete. */
bool text_file_decode(struct bytes *text);

#endif /* BASE_TEXT_FILE_H */
