/* size.h - a number of bytes as text, for people. */

#ifndef BASE_SIZE_H
#define BASE_SIZE_H

#include <stdint.h>

#define SIZE_TEXT_BYTES 64

/* Write a size with one unit, such as `1.2GiB`; `gap` precedes the unit. */
void size_format(char text[SIZE_TEXT_BYTES], uint64_t bytes, const char *gap);

#endif /* BASE_SIZE_H */
