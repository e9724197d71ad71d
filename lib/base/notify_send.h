/* notify_send.h - send a message to the service manager (sd_notify(3)).
 *
 * The programs link this file, too, so it needs only libc. */

#ifndef BASE_NOTIFY_SEND_H
#define BASE_NOTIFY_SEND_H

/* Send assignments such as "READY=1", one on each line, to $NOTIFY_SOCKET, if
 * that is set. May be called on any thread, and never blocks. False: it was not
 * sent, but may be later, for example because the socket is full. */
bool notify_send(const char *format, ...) __attribute__((format(printf, 1, 2)));

#endif /* BASE_NOTIFY_SEND_H */
