/* nats.c - lines into a stream of NATS JetStream, and out again.
 *
 *	bench-nats CA CERT KEY URL create|write|COUNT
 *
 * `create` makes the stream and prints the name of its leader. `write`
 * publishes the lines of standard input. A COUNT prints that many lines. */

#include <nats/nats.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SUBJECT      "logs.web1"
#define PENDING_MOST 4000 /* Messages that are not yet acknowledged. */
#define WAIT_MS      60000

static void
check(natsStatus status)
{
	if (status == NATS_OK)
		return;
	fprintf(stderr, "bench-nats: %s\n", natsStatus_GetText(status));
	nats_PrintLastErrorStack(stderr);
	_Exit(1);
}

static void
on_rejected(jsCtx *js, jsPubAckErr *err, void *arg)
{
	(void)js;
	(void)arg;
	fprintf(stderr, "bench-nats: publish: %s\n", err->ErrText);
	_Exit(1);
}

static void
create(jsCtx *js)
{
	jsStreamConfig config;
	jsStreamInfo *info;

	check(jsStreamConfig_Init(&config));
	config.Name = "logs";
	config.Subjects = (const char *[]){SUBJECT};
	config.SubjectsLen = 1;
	config.Storage = js_FileStorage;
	config.Replicas = 3;
	check(js_AddStream(&info, js, &config, nullptr, nullptr));
	puts(info->Cluster->Leader);
}

static void
write_lines(jsCtx *js)
{
	char line[1024];

	while (fgets(line, sizeof line, stdin))
		check(js_PublishAsync(js, SUBJECT, line,
				      (int)strcspn(line, "\n"), nullptr));
	check(js_PublishAsyncComplete(js, &(jsPubOptions){.MaxWait = WAIT_MS}));
}

/* An ordered consumer acknowledges nothing, like raft-dump. */
static void
read_lines(jsCtx *js, int count)
{
	jsSubOptions options;
	natsSubscription *sub;
	natsMsg *msg;

	check(jsSubOptions_Init(&options));
	options.Ordered = true;
	check(js_SubscribeSync(&sub, js, SUBJECT, nullptr, &options, nullptr));
	check(natsSubscription_SetPendingLimits(sub, -1, -1));
	while (count-- > 0) {
		check(natsSubscription_NextMsg(&msg, sub, WAIT_MS));
		puts(natsMsg_GetData(msg));
		natsMsg_Destroy(msg);
	}
}

int
main(int argc, char **argv)
{
	natsOptions *options;
	natsConnection *connection;
	jsOptions js_options;
	jsCtx *js;

	if (argc != 6)
		return 2;
	check(natsOptions_Create(&options));
	check(natsOptions_SetSecure(options, true));
	check(natsOptions_LoadCATrustedCertificates(options, argv[1]));
	check(natsOptions_LoadCertificatesChain(options, argv[2], argv[3]));
	check(natsOptions_SetURL(options, argv[4]));
	check(natsConnection_Connect(&connection, options));
	check(jsOptions_Init(&js_options));
	js_options.PublishAsync.MaxPending = PENDING_MOST;
	js_options.PublishAsync.StallWait = WAIT_MS;
	js_options.PublishAsync.ErrHandler = on_rejected;
	check(natsConnection_JetStream(&js, connection, &js_options));
	if (strcmp(argv[5], "create") == 0)
		create(js);
	else if (strcmp(argv[5], "write") == 0)
		write_lines(js);
	else
		read_lines(js, (int)strtol(argv[5], nullptr, 10));
	/* Exit handlers could free what the library's threads still use. */
	_Exit(fflush(stdout) != 0);
}
