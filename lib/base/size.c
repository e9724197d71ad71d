/* size.c - a number of bytes as text, for people. */

#include "base/size.h"

#include <stdio.h>

#include "base/mem.h"

void
size_format(char text[SIZE_TEXT_BYTES], uint64_t bytes, const char *gap)
{
	static const char *const unit[] = {"KiB", "MiB", "GiB", "TiB", "PiB"};
	double n = (double)bytes / 1024;
	size_t i = 0;

	for (; n >= 1000 && i + 1 < LEN(unit); i++)
		n /= 1024;
	snprintf(text, SIZE_TEXT_BYTES, "%.*f%s%s", n < 10, n, gap, unit[i]);
}
