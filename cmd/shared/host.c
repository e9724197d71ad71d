/* host.c - what tells this host from others, and this boot from its others. */

#include "shared/host.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/hash.h"

void
host_name(char name[HOLDER_HOST_BYTES + 1])
{
	memset(name, 0, HOLDER_HOST_BYTES + 1);
	gethostname(name, HOLDER_HOST_BYTES + 1);
}

bool
host_hash_id(const char *path, uint64_t *hash)
{
	FILE *const file = fopen(path, "re");
	bool is_read;
	int byte;

	*hash = HASH_FNV_EMPTY;
	if (file == nullptr)
		return false;
	while ((byte = getc(file)) != EOF && byte != '\n')
		*hash = hash_fnv(*hash, &(uint8_t){(uint8_t)byte}, 1);
	is_read = ferror(file) == 0;
	fclose(file);
	return is_read;
}
