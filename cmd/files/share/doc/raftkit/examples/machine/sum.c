/* sum.c - a machine in C: an entry is a number, the answer the sum of all
 *
 *	cc sum.c $(pkg-config --cflags --libs raftkit) -o sum
 *	./sum 1 1=127.0.0.1:7401,2=127.0.0.1:7402,3=127.0.0.1:7403
 */

#include <raftkit_machine.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static unsigned long long sum;

static enum rk_code
begin(void *user, struct rk_error *err)
{
	sum = 0;
	return RK_OK;
}

static enum rk_code
apply(void *user, const struct rk_entry *entries, size_t count,
      struct rk_replies *replies, struct rk_error *err)
{
	char text[32];

	for (size_t i = 0; i < count; i++) {
		sum += strtoull(entries[i].data, NULL, 10);
		rk_reply(replies, text, sprintf(text, "%llu", sum));
	}
	return RK_OK;
}

static enum rk_code
save(void *user, int fd, struct rk_error *err)
{
	return write(fd, &sum, sizeof sum) == sizeof sum ? RK_OK : RK_FAILED;
}

static enum rk_code
load(void *user, int fd, struct rk_error *err)
{
	return read(fd, &sum, sizeof sum) == sizeof sum ? RK_OK : RK_CORRUPT;
}

int
main(int argc, char **argv)
{
	const struct rk_machine machine = {
		.begin = begin, .apply = apply, .save = save, .load = load};
	struct rk_member member = {.dir = argv[1], .ready_fd = -1};
	struct rk_error err = {0};

	member.id = argc == 3 ? strtoull(argv[1], NULL, 10) : 0;
	member.cluster = argc == 3 ? argv[2] : NULL;
	if (rk_serve_machine(&member, &machine, &err) != RK_OK)
		fprintf(stderr, "sum: %s\n%s\n", err.text, err.hint);
	return err.code;
}
