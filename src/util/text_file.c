/* SPDX-License-Identifier: MIT */
#include "util/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "util/system.h"

static size_t
get_max_len(enum text_file_part part)
{
	return part == TEXT_FILE_WHOLE_LONG ? TEXT_FILE_LONG_MAX : TEXT_FILE_MAX;
}

static int
refuse_for_errno(struct fault *fault)
{
	return fault_set_usage(fault, "%s", strerror(errno));
}

static int
wait_for_input(int fd, int64_t *wait_ms, struct fault *fault)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };
	int64_t left = -1;
	bool limited = wait_ms != NULL && *wait_ms > 0;
	int64_t ends_at = limited ? system_now_plus(*wait_ms) : 0;
	int ready;

	do {
		if (limited)
			left = ends_at - system_now();
		if (limited && left <= 0)
			return fault_set_usage(fault,
			    "nothing was written to it before the -w timeout expired");
		ready = poll(&p, 1, (int)MIN(left, INT_MAX));
	} while (ready == 0 || (ready == -1 && errno == EINTR));
	if (ready == -1)
		return refuse_for_errno(fault);

	if (limited) {
		left = ends_at - system_now();
		*wait_ms = MAX(left, 1);
	}
	return 0;
}

/* Reads into `bytes` until it holds read_max bytes, the file ends, or, for TEXT_FILE_FIRST_LINE, a
 * line is complete.  *len counts the bytes in the buffer. */
static int
read_bytes(int fd, enum text_file_part part, int64_t *wait_ms, char *bytes, size_t read_max,
    size_t *len, struct fault *fault)
{
	bool is_one_line = part == TEXT_FILE_FIRST_LINE;
	struct stat st;

	/* A named pipe that has no writer yet reads like an empty file, so wait for input first. */
	bool is_pipe = fstat(fd, &st) == 0 && S_ISFIFO(st.st_mode);
	if (is_pipe && wait_for_input(fd, wait_ms, fault) == -1)
		return -1;

	while (*len < read_max) {
		/* The rest of a pipe may be the command's input, so take no byte too many. */
		ssize_t n = read(fd, bytes + *len, is_pipe && is_one_line ? 1 : read_max - *len);
		if (n == -1) {
			if (errno != EAGAIN && errno != EINTR)
				return refuse_for_errno(fault);
			if (wait_for_input(fd, wait_ms, fault) == -1)
				return -1;
			continue;
		}

		*len += (size_t)n;
		if (n == 0 || (is_one_line && memchr(bytes + *len - n, '\n', (size_t)n) != NULL))
			break;
	}
	return 0;
}

/* Turns the `len` bytes at `text` into a string, in place.  Any line may begin with byte order
 * marks, because the text may have been joined from several files. */
static int
clean_lines(char *text, size_t len, enum text_file_part part, struct fault *fault)
{
	const char *from = text, *end = text + len;
	char *to = text;

	text[len] = '\0';
	for (int line = 1;; line++) {
		while (strncmp(from, TEXT_FILE_BYTE_ORDER_MARK,
			   strlen(TEXT_FILE_BYTE_ORDER_MARK)) == 0)
			from += strlen(TEXT_FILE_BYTE_ORDER_MARK);
		while (*from != '\0' && *from != '\r' && *from != '\n')
			*to++ = *from++;
		from += strspn(from, "\r");

		if (from < end && *from == '\0')
			return fault_refuse(fault, "save the file as UTF-8",
			    "line %d contains a NUL byte, as UTF-16 does", line);
		if (from < end && *from != '\n')
			return fault_refuse(fault, "save the file with LF or CRLF line endings",
			    "line %d contains a carriage return", line);
		if (from == end || part == TEXT_FILE_FIRST_LINE)
			break;
		*to++ = *from++;
	}

	*to = '\0';
	if ((size_t)(from - text) > get_max_len(part))
		return fault_set_usage(fault, "it is longer than %zu MiB",
		    get_max_len(part) / (1024 * 1024));
	return 0;
}

/* Moves `len` bytes to a new buffer, because realloc(3) would leave a copy of a password. */
static int
resize(char **buffer, size_t len, size_t size, struct fault *fault)
{
	char *resized = malloc(size);

	if (resized == NULL)
		return fault_set_no_memory(fault);

	if (*buffer != NULL) {
		memcpy(resized, *buffer, len);
		explicit_bzero(*buffer, len);
	}
	free(*buffer);
	*buffer = resized;
	return 0;
}

/* Reads up to one byte more than the size limit, because that byte shows that a file is too
 * long. */
static char *
read_descriptor(int fd, enum text_file_part part, int64_t *wait_ms, struct fault *fault)
{
	char *buffer = NULL, *text = NULL;
	size_t len = 0, limit = TEXT_FILE_MAX;
	int status;

	do {
		status = resize(&buffer, len, limit + 2, fault);
		if (status == 0)
			status = read_bytes(fd, part, wait_ms, buffer, limit + 1, &len, fault);
	} while (status == 0 && len > limit && (limit *= 2) <= get_max_len(part));

	if (status == 0 && clean_lines(buffer, len, part, fault) == 0 &&
	    (text = strdup(buffer)) == NULL)
		fault_set_no_memory(fault);

	if (buffer != NULL)
		explicit_bzero(buffer, len);
	free(buffer);
	return text;
}

char *
text_file_read(const char *path, enum text_file_part part, int64_t *wait_ms, struct fault *fault)
{
	/* Without O_NONBLOCK, open would wait for the writer of a named pipe. */
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);

	if (fd == -1) {
		refuse_for_errno(fault);
		return NULL;
	}

	char *text = read_descriptor(fd, part, wait_ms, fault);
	close(fd);
	return text;
}

char *
text_file_read_stdin(enum text_file_part part, struct fault *fault)
{
	return read_descriptor(STDIN_FILENO, part, NULL, fault);
}
