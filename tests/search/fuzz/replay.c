/* replay.c - run a fuzz target over files: without libFuzzer, with any
 * compiler. */

#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "fuzz.h"

int
main(int argc, char **argv)
{
	uint8_t buffer[65536];
	uint8_t *exact;
	size_t len;
	FILE *in;
	int i;

	for (i = 1; i < argc; i++) {
		in = fopen(argv[i], "re");
		if (in == nullptr) {
			perror(argv[i]);
			return 1;
		}
		len = fread(buffer, 1, sizeof buffer, in);
		fclose(in);
		exact = mem_dup(buffer, len);
		LLVMFuzzerTestOneInput(exact, len);
		mem_free(exact);
	}
	return 0;
}
