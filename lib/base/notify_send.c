/* notify_send.c - send a message to the service manager. */

#include "base/notify_send.h"

#include <errno.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#define MESSAGE_BYTES 512

bool
notify_send(const char *format, ...)
{
	const char *path = getenv("NOTIFY_SOCKET");
	struct sockaddr_un to = {.sun_family = AF_UNIX};
	char text[MESSAGE_BYTES];
	socklen_t len;
	va_list args;
	bool is_done;
	int fd;

	/* A path, or, with an @, a name in the abstract namespace. */
	if (path == nullptr || (path[0] != '/' && path[0] != '@') ||
	    strlen(path) >= sizeof to.sun_path)
		return true;
	memcpy(to.sun_path, path, strlen(path));
	if (path[0] == '@')
		to.sun_path[0] = '\0';
	len = (socklen_t)(offsetof(struct sockaddr_un, sun_path) +
			  strlen(path));
	va_start(args, format);
	vsnprintf(text, sizeof text, format, args);
	va_end(args);
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	/* Ignore other errors: a program can run without a service manager. */
	is_done = sendto(fd, text, strlen(text), MSG_NOSIGNAL | MSG_DONTWAIT,
			 (const struct sockaddr *)&to, len) >= 0 ||
		  (errno != EAGAIN && errno != ENOBUFS && errno != ENOMEM);
	close(fd);
	return is_done;
}
