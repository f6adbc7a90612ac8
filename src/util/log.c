/* SPDX-License-Identifier: MIT */
/*
 * log: prints messages to stderr.  write(2) can block, for example if nobody reads the pipe, and
 * that would delay renewals.  So a timer's signal interrupts a slow write, and the line is dropped.
 */
#include "util/log.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <time.h>
#include <unistd.h>

#include "util/json.h"
#include "util/system.h"
#include "util/text.h"

#define LINE_LEN 512 /* the longest line in bytes, except with --log json */
/* a line shows at most this many bytes of the lock's name, except with --log json */
#define LOCK_NAME_LEN 100
#define INTERRUPT_EVERY_NS 20000000
/* how long the log prints nothing after it has dropped a line */
#define PAUSE_MS 1000
/* The timer uses a real-time signal, since those are queued.  With SIGALRM, a signal from another
 * process could merge with the timer's, and be lost.  SIGRTMAX itself is reserved by Valgrind. */
#define INTERRUPT_SIGNAL (SIGRTMAX - 1)

/* This state is not in struct log, because all logs of a process write to the same stderr. */
static int64_t paused_until = INT64_MIN; /* print nothing before this time */
static bool progress_drawn; /* the terminal shows a line of log_show_progress */

/* A signal handler sets this if another process has sent INTERRUPT_SIGNAL. */
static volatile sig_atomic_t signal_for_program;

/* Fills `line`, a buffer of LINE_LEN + 1 bytes, with "rlock: ", the name of the lock, the text
 * and a line feed.  Returns the length of the line. */
static size_t
compose_line(const char *lock_name, char *line, const char *text, size_t len)
{
	size_t n, used, name_len, start, room;

	n = (size_t)snprintf(line, LINE_LEN, "rlock: ");
	if (lock_name != NULL) {
		name_len = strlen(lock_name);
		used =
		    text_len_fitting_bytes(lock_name, name_len, LOCK_NAME_LEN);
		n += text_escape(line + n, LINE_LEN - n, lock_name, used);
		n += (size_t)snprintf(line + n, LINE_LEN - n,
		    "%s: ", used < name_len ? "..." : "");
	}
	room = LINE_LEN - n;
	start = n;
	n += text_escape_part(line + n, room, text, len, &used);
	if (used < len) {
		/* The text is too long.  Cut it earlier, to have room for
		 * "...". */
		n = start +
		    text_escape_part(line + start, room - 3, text, len, &used);
		memcpy(line + n, "...", 3);
		n += 3;
	}
	line[n++] = '\n';
	return n;
}

static void
put_number_if_known(struct buf *out, const char *name, int64_t value)
{
	if (value >= 0)
		json_put_number_or_null(out, name, value);
}

static void
put_json_line(struct buf *out, const char *lock_name, const struct log_event *e,
    const char *message)
{
	char ts[TEXT_UTC_MAX];

	json_open_object(out, NULL);
	json_put_text_or_null(out, "ts", text_format_utc(system_wall_ms(), ts));
	json_put_text_or_null(out, "event", e->name);
	json_put_text_or_null(out, "key", lock_name == NULL ? "" : lock_name);
	put_number_if_known(out, "wait_ms", e->wait_ms);
	put_number_if_known(out, "hold_ms", e->hold_ms);
	put_number_if_known(out, "ttl_ms", e->ttl_ms);
	put_number_if_known(out, "left_ms", e->left_ms);
	put_number_if_known(out, "fence", e->fence);
	if (e->holder != NULL && *e->holder != '\0')
		json_put_text_or_null(out, "holder", e->holder);
	json_put_text_or_null(out, "message", message);
	json_close_document(out);
}

/* There is nothing to do for the timer's signal: its only purpose is to interrupt write(2). */
static void
log_on_timer_signal(int number, siginfo_t *info, void *context)
{
	(void)number;
	(void)context;
	/* Another process may send the same signal, which must not get lost here.  Note it, so that
	 * write_or_drop raises it again after removing this handler. */
	if (info->si_code != SI_TIMER)
		signal_for_program = 1;
}

/*
 * Starts the timer, writes the line to stderr, and deletes the timer.  If the timer interrupts
 * write(2) after a part of the line, there is one more try for the rest.  The caller must have
 * blocked all signals, including SIGTTOU: otherwise a terminal with TOSTOP set would pause rlock
 * when it writes from the background.
 */
static bool
write_timed_and_delete_timer(timer_t timer, const char *line, size_t len)
{
	static const struct itimerspec every = { { 0, INTERRUPT_EVERY_NS },
		{ 0, INTERRUPT_EVERY_NS } };
	sigset_t set, before;
	size_t done = 0;
	ssize_t n = 0;
	int err = 0, tries;

	sigemptyset(&set);
	sigaddset(&set, INTERRUPT_SIGNAL);
	sigpending(&before);
	sigprocmask(SIG_UNBLOCK, &set, NULL);
	if (timer_settime(timer, 0, &every, NULL) == 0) {
		for (tries = 0; tries < 2 && done < len && n >= 0; tries++) {
			n = write(STDERR_FILENO, line + done, len - done);
			if (n > 0)
				done += (size_t)n;
			else if (n < 0)
				err = errno;
		}
	}
	/* Delete the timer before its signal is blocked again.  Otherwise a last
	 * signal could stay pending, and the rest of rlock would receive it. */
	timer_delete(timer);
	sigprocmask(SIG_BLOCK, &set, NULL);
	system_discard_signal_of_failed_write(err, &before);
	return done == len;
}

/* Writes the line to stderr, unless that would block.  Returns whether all of it was
 * written. */
static bool
write_or_drop(const char *line, size_t len)
{
	struct pollfd pfd = { .fd = STDERR_FILENO, .events = POLLOUT };
	struct sigevent event = { .sigev_notify = SIGEV_SIGNAL };
	struct sigaction act = { .sa_flags = SA_SIGINFO }, old_act;
	sigset_t all, old_mask;
	timer_t timer;
	bool written = false;

	/* Drop the line if the pipe is full, if its reader has closed it, or if
	 * stderr is closed. */
	if (poll(&pfd, 1, 0) != 1 || pfd.revents != POLLOUT)
		return false;
	event.sigev_signo = INTERRUPT_SIGNAL;
	act.sa_sigaction = log_on_timer_signal;
	sigfillset(&act.sa_mask);
	sigfillset(&all);
	signal_for_program = 0;
	/* sigprocmask and sigaction can't fail with these arguments. */
	sigprocmask(SIG_SETMASK, &all, &old_mask);
	sigaction(INTERRUPT_SIGNAL, &act, &old_act);
	if (timer_create(CLOCK_MONOTONIC, &event, &timer) == 0)
		written = write_timed_and_delete_timer(timer, line, len);
	sigaction(INTERRUPT_SIGNAL, &old_act, NULL);
	sigprocmask(SIG_SETMASK, &old_mask, NULL);
	if (signal_for_program)
		kill(getpid(), INTERRUPT_SIGNAL);
	return written;
}

/* Erases the progress line, if there is one, and writes the line.  If stderr can't be written to,
 * drops the line, and all others for the next PAUSE_MS. */
static void
write_or_pause_log(const char *line, size_t len)
{
	log_erase_progress();
	if (!write_or_drop(line, len))
		paused_until = system_now_plus(PAUSE_MS);
}

static bool
should_print(const struct log *log, enum log_level level,
    const struct log_event *event)
{
	if (log->json)
		level = event->detail ? LOG_LEVEL_VERBOSE : LOG_LEVEL_NORMAL;
	return level <= log->level && system_now() >= paused_until;
}

static void print_event(const struct log *log, const struct log_event *event,
    const char *fmt, va_list ap) __attribute__((format(printf, 3, 0)));

static void
print_event(const struct log *log, const struct log_event *event,
    const char *fmt, va_list ap)
{
	/* The buffer `text` is larger than `line`, so that a message that vsnprintf has cut is
	 * still too long for compose_line, which then ends it with "...". */
	char text[LINE_LEN + 64], line[LINE_LEN + 1];
	struct buf json = { 0 };
	int saved = errno, n;
	size_t len;

	n = vsnprintf(text, sizeof(text), fmt, ap);
	len = n < 0 ? 0 : (size_t)n;
	if (len >= sizeof(text))
		len = sizeof(text) - 1;
	if (!log->json) {
		len = compose_line(log->lock_name, line, text, len);
		write_or_pause_log(line, len);
	} else {
		put_json_line(&json, log->lock_name, event, n < 0 ? "" : text);
		if (!json.failed)
			write_or_pause_log(json.data, json.len);
	}
	buf_free(&json);
	errno = saved;
}

/* Prints a line to stderr if this level is enabled.  If stderr would block, the line is dropped. */
void
log_say(const struct log *log, enum log_level level, const char *fmt, ...)
{
	const struct log_event event = {
		LOG_EVENT(level == LOG_LEVEL_VERBOSE ? "note" : "error"),
		.detail = level == LOG_LEVEL_VERBOSE
	};
	va_list ap;

	if (!should_print(log, level, &event))
		return;
	va_start(ap, fmt);
	print_event(log, &event, fmt, ap);
	va_end(ap);
}

/* Prints a message, as log_say does.  With --log json, the line also has the name and the fields of
 * the event, and `level` is ignored: the line needs -v only if event->detail is true. */
void
log_say_event(const struct log *log, enum log_level level,
    const struct log_event *event, const char *fmt, ...)
{
	va_list ap;

	if (!should_print(log, level, event))
		return;
	va_start(ap, fmt);
	print_event(log, event, fmt, ap);
	va_end(ap);
}

/* Returns whether TERM names a terminal that can erase a line, which a progress line needs.  This
 * does not check that stderr is a terminal. */
bool
log_can_show_progress(void)
{
	const char *term = getenv("TERM");

	return term != NULL && *term != '\0' && strcmp(term, "dumb") != 0;
}

/* Shows a temporary line on the terminal, such as a countdown.  The next line replaces it. */
void
log_show_progress(const struct log *log, const char *fmt, ...)
{
	static const char erase[] = "\033[K";
	char text[LINE_LEN + 64], line[LINE_LEN + 8];
	struct winsize size = { 0 };
	size_t len, columns;
	va_list ap;
	int n;

	if (log->level == LOG_LEVEL_QUIET || log->json ||
	    system_now() < paused_until || !log_can_show_progress())
		return;
	va_start(ap, fmt);
	n = vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	len = n < 0		     ? 0 :
	    (size_t)n < sizeof(text) ? (size_t)n :
				       sizeof(text) - 1;
	columns =
	    ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ?
	    size.ws_col :
	    80;
	line[0] = '\r';
	len = compose_line(log->lock_name, line + 1, text, len) - 1;
	/* Leave three columns free: the terminal echoes ^C or ^Z here, and that
	 * must not wrap the line. */
	len = 1 +
	    text_len_fitting_columns(line + 1, len,
		columns > 8 ? columns - 3 : columns);
	memcpy(line + len, erase, sizeof(erase) - 1);
	if (write_or_drop(line, len + sizeof(erase) - 1))
		progress_drawn = true;
}

void
log_erase_progress(void)
{
	if (!progress_drawn)
		return;
	/* If stderr can't be written to, the line stays on the screen. */
	(void)write_or_drop("\r\033[K", 4);
	progress_drawn = false;
}
