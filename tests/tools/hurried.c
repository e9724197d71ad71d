/* hurried.c - to be preloaded into cron, beside skewed.so: a sleep ends as soon
 * as a test has moved the clock past it.
 *
 * When cron has started the jobs of a minute, this writes the minute's number
 * to the file $HURRIED_FILE. */

#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

/* cron's pause between the jobs that it catches up with. */
#define CATCH_UP_S 10

__attribute__((visibility("default"))) unsigned
sleep(unsigned seconds)
{
	const time_t now = time(nullptr);
	FILE *file;

	if (seconds == CATCH_UP_S)
		return 0;
	file = fopen(getenv("HURRIED_FILE"), "we");
	if (file == nullptr)
		abort();
	fprintf(file, "%lld\n", (long long)now / 60);
	fclose(file);
	while (time(nullptr) < now + (time_t)seconds)
		usleep(5000);
	return 0;
}
