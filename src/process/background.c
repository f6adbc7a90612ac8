/* SPDX-License-Identifier: MIT */
#include "process/background.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "util/descriptors.h"
#include "util/file.h"
#include "util/signals.h"
#include "util/system.h"

void
background_drop_files(bool (*keeps)(const void *arg, int fd), const void *arg)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);

	descriptors_drop(null, keeps, arg);
	close(null);
}

struct kept {
	const struct loop *loop;
	int ready_fd;
};

static bool
is_kept(const void *arg, int fd)
{
	const struct kept *kept = arg;

	return fd == kept->ready_fd || loop_uses(kept->loop, fd);
}

static void
background_on_signal(void *loop, struct loop_signal signal)
{
	if (signals_effect(signal.number) == SIGNAL_TERMINATES)
		loop_stop(loop);
}

void
background_run(struct loop *loop, const char *name, void (*start)(void *arg), void *arg)
{
	int ends[2];
	char byte;

	if (pipe2(ends, O_CLOEXEC) == -1)
		return;

	if (fork() == 0) {
		(void)setsid();
		system_set_process_name(name);
		file_leave_directory();
		background_drop_files(is_kept, &(struct kept) { loop, ends[1] });
		close(ends[1]);

		loop_set_signal_handler(loop, background_on_signal, loop);
		start(arg);
		loop_run(loop);
		_exit(EXIT_SUCCESS);
	}

	close(ends[1]);
	while (read(ends[0], &byte, 1) == -1 && errno == EINTR)
		continue;
	close(ends[0]);
}
