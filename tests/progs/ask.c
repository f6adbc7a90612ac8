/* SPDX-License-Identifier: MIT */
/*
 * ask SOCKET|PORT [WORD...]: sends this command, or each line of stdin, and prints the
 * replies as redis-cli does to a pipe.  The tests ask thousands of times, and redis-cli takes five
 * times as long to start.  Before it reads stdin, it also downloads the help for all commands.
 */
#include <hiredis/hiredis.h>
#include <stdio.h>
#include <stdlib.h>

static void
print(const redisReply *reply)
{
	size_t i;

	if (reply->type == REDIS_REPLY_INTEGER)
		printf("%lld", reply->integer);
	else if (reply->str != NULL)
		fwrite(reply->str, 1, reply->len, stdout);
	for (i = 0; i < reply->elements; i++) {
		if (i > 0)
			putchar('\n');
		print(reply->element[i]);
	}
}

static void
ask(redisContext *server, int count, void *words)
{
	redisReply *reply = NULL;

	if (server->err != 0 || (reply = redisCommandArgv(server, count, words, NULL)) == NULL) {
		fprintf(stderr, "ask: %s\n", server->errstr);
		exit(1);
	}
	print(reply);
	puts(reply->type == REDIS_REPLY_ERROR ? "\n" : "");
	fflush(stdout);
	freeReplyObject(reply);
}

int
main(int argc, char **argv)
{
	redisContext *server;
	char *line = NULL;
	size_t size;

	if (argc < 2)
		return 2;
	server = argv[1][0] == '/' ? redisConnectUnix(argv[1]) :
				     redisConnect("127.0.0.1", atoi(argv[1]));
	if (server == NULL)
		return 2;
	if (argc > 2) {
		ask(server, argc - 2, argv + 2);
		return 0;
	}
	while (getline(&line, &size, stdin) != -1) {
		int count;
		sds *words = sdssplitargs(line, &count);

		if (words == NULL || count == 0)
			return 2;
		ask(server, count, words);
		sdsfreesplitres(words, count);
	}
	free(line);
	return 0;
}
