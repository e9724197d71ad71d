/* choices.c - repeat a piece of code with every sequence of its choices. */

#include "choices.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHOICES_MOST 64

static struct {
	unsigned taken;
	unsigned count;
} choices[CHOICES_MOST];

static size_t known; /* The length of the sequence. */
static size_t used;  /* How much of it the code has asked for. */

static char story[1024];

unsigned
choose(unsigned count)
{
	assert(used < CHOICES_MOST);
	if (used == known)
		choices[known++].taken = 0;
	choices[used].count = count;
	return choices[used++].taken;
}

bool
choices_next(void)
{
	used = 0;
	while (known > 0 &&
	       ++choices[known - 1].taken == choices[known - 1].count)
		known--;
	return known > 0;
}

unsigned
choices_deeper(void)
{
	const char *text = getenv("DEEPER");

	return text != nullptr ? (unsigned)strtoul(text, nullptr, 10) : 0;
}

void
story_clear(void)
{
	story[0] = '\0';
}

void
story_add(const char *format, ...)
{
	const size_t len = strlen(story);
	va_list args;

	va_start(args, format);
	vsnprintf(story + len, sizeof story - len, format, args);
	va_end(args);
}

const char *
story_text(void)
{
	return story;
}
