/* SPDX-License-Identifier: MIT */
#include "url/url_part.h"

#include <arpa/inet.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "util/clean.h"
#include "util/parse.h"
#include "util/text.h"

#define PORT_DEFAULT 6379
#define SENTINEL_PORT_DEFAULT 26379
#define URL_HOST_BYTES SPAN_LETTERS SPAN_DIGITS ".-_"

int
url_part_decode(struct span span, char **out, struct fault *fault)
{
	char *text = malloc(span.len + 1);
	size_t n = 0;

	if (text == NULL)
		return fault_set_no_memory(fault);

	for (size_t i = 0; i < span.len; i++) {
		if (span.at[i] != '%') {
			text[n++] = span.at[i];
			continue;
		}
		text[n++] = (char)parse_hex_byte(span.at + i + 1);
		i += 2;
	}

	text[n] = '\0';
	*out = text;
	return 0;
}

/* Refuses the byte text[i].  A '#' or a space may begin text that does not belong to the URL.  But
 * if an '@' follows, the byte is in the user name or the password. */
static int
refuse_byte(const char *text, size_t i, const char *why, struct fault *fault)
{
	unsigned char c = (unsigned char)text[i];

	fault_set_usage(fault, "character %zu of the URL %s", i + 1, why);
	if ((c == '#' || c == ' ') && strchr(text + i, '@') == NULL)
		return fault_advise(fault,
		    "in a password or path, write %%%02X; otherwise remove it and the text after it",
		    c);
	return fault_advise(fault, "write %%%02X", c);
}

int
url_part_check_bytes(const char *text, const char *fragment, struct fault *fault)
{
	for (size_t i = 0; text[i] != '\0'; i++) {
		unsigned char c = (unsigned char)text[i];
		if (c == '#' && text + i != fragment)
			return refuse_byte(text, i, "is a raw '#'", fault);
		if (c == ' ' && text[i + strspn(text + i, " ")] == '#')
			return fault_refuse(fault, "remove it", "a comment follows the URL");
		if (c == ' ')
			return refuse_byte(text, i, "is a space", fault);
		if (c < ' ' || c == 0x7f)
			return refuse_byte(text, i, "is a control character", fault);
		if (c == '%' && strncmp(text + i, "%00", 3) == 0)
			return fault_set_usage(fault,
			    "character %zu of the URL is %%00, which is not allowed", i + 1);
		if (c == '%' && parse_hex_byte(text + i + 1) == -1)
			return refuse_byte(text, i,
			    "is a '%' that is not followed by two hexadecimal digits", fault);
	}
	return 0;
}

int
url_part_set_once(struct span value, char **out, const char *what, struct fault *fault)
{
	char *text = NULL;

	if (value.len == 0)
		return 0;
	if (*out == NULL)
		return url_part_decode(value, out, fault);

	if (url_part_decode(value, &text, fault) == -1)
		return -1;
	bool same = text != NULL && strcmp(text, *out) == 0;
	text_free_secret(text);
	if (!same)
		return fault_set_usage(fault, "the URL gives the %s twice", what);
	return 0;
}

static int
parse_port(struct endpoint_host *h, struct span port, struct fault *fault)
{
	int64_t n = -1;

	if (port.len == 0)
		return 0;
	if (clean_find_non_ascii(port) != 0)
		return fault_set_usage(fault, "the port in the URL has the character U+%04X",
		    (unsigned)clean_find_non_ascii(port));

	if (*port.at == ':')
		n = parse_digits(port.at + 1, port.len - 1, 1, 65535);
	if (n == -1)
		return fault_set_usage(fault,
		    "the port in the URL is not a number from 1 to 65535");
	h->port = (int)n;
	return 0;
}

static int
parse_ipv6_host(struct endpoint_host *h, struct span text, struct fault *fault)
{
	struct in6_addr address;
	struct span port;

	struct span host = span_until(span_skip(text, 1), "]", &port);
	if (port.len == 0)
		return fault_refuse(fault, "write [::1]:PORT",
		    "the IPv6 address in the URL lacks its ']'");
	if (url_part_decode(host, &h->host, fault) == -1)
		return -1;

	/* A '%' (%25 in a URL) and a network interface may follow the address: its "zone" (RFC
	 * 4007).  inet_pton does not accept a zone, so cut it off during that call. */
	char *zone = strchr(h->host, '%');
	if (zone != NULL)
		*zone = '\0';
	int valid = inet_pton(AF_INET6, h->host, &address);
	if (zone != NULL)
		*zone = '%';

	if (valid != 1 ||
	    (zone != NULL &&
		(zone[1] == '\0' || zone[1 + strspn(zone + 1, URL_HOST_BYTES)] != '\0')))
		return fault_refuse(fault, "examples: [::1], [fe80::1%25eth0]",
		    "the text in brackets is not an IPv6 address");
	return parse_port(h, span_skip(port, 1), fault);
}

/* Parses "HOST" or "HOST:PORT" into *h.  HOST may be an IPv6 address in brackets. */
static int
parse_host(struct endpoint_host *h, struct span text, int port_default, struct fault *fault)
{
	struct span port;

	h->port = port_default;
	if (text.len > 0 && *text.at == '[')
		return parse_ipv6_host(h, text, fault);

	struct span host = span_until(text, ":", &port);
	if (span_find(span_skip(port, 1), ':') != NULL)
		return fault_refuse(fault, "an IPv6 address needs brackets: [::1]:PORT",
		    "the host in the URL has several ':'");
	if (host.len == 0)
		return fault_refuse(fault,
		    "for a server on this host, write localhost, or unix:///PATH for its socket",
		    "the URL has no host");
	if (span_find(host, '$') != NULL)
		return fault_refuse(fault, "a variable was not expanded",
		    "the host in the URL has a '$'");

	if (url_part_decode(host, &h->host, fault) == -1)
		return -1;
	const char *bad = h->host + strspn(h->host, URL_HOST_BYTES);
	if (clean_find_non_ascii(span_from_text(bad)) != 0)
		return fault_set_usage(fault,
		    "the host in the URL has a character that is not allowed in host names: U+%04X",
		    (unsigned)clean_find_non_ascii(span_from_text(bad)));
	if (*bad != '\0')
		return fault_set_usage(fault,
		    "the host in the URL has a character that is not allowed in host names: '%c'",
		    *bad);

	return parse_port(h, port, fault);
}

int
url_part_add_host(struct endpoint *ep, struct span text, struct fault *fault)
{
	int port_default = ep->kind == ENDPOINT_SENTINEL ? SENTINEL_PORT_DEFAULT : PORT_DEFAULT;

	if (ep->host_count == ENDPOINT_HOSTS_MAX)
		return fault_set_usage(fault, "the URL has more than %d hosts", ENDPOINT_HOSTS_MAX);
	return parse_host(&ep->hosts[ep->host_count++], text, port_default, fault);
}

int
url_part_parse_hosts(struct endpoint *ep, struct span rest, struct fault *fault)
{
	struct endpoint_host one = { NULL, 0 };

	if (ep->kind == ENDPOINT_TCP && span_find(rest, ',') != NULL) {
		fault_set_usage(fault, "the URL has a ',' after its host");
		return fault_advise(fault, "a list of hosts needs sentinel%s:// or cluster%s://",
		    ep->tls ? "s" : "", ep->tls ? "s" : "");
	}

	if (ep->kind == ENDPOINT_TCP) {
		int status = parse_host(&one, rest, PORT_DEFAULT, fault);
		/* Store the host even after an error, so that endpoint_free
		 * frees it. */
		ep->host = one.host;
		ep->port = one.port;
		return status;
	}

	while (url_part_add_host(ep, span_until(rest, ",", &rest), fault) == 0) {
		if (rest.len == 0)
			return 0;
		rest = span_skip(rest, 1);
	}
	return -1;
}

int
url_part_parse_db(struct endpoint *ep, struct span value, struct fault *fault)
{
	int64_t n = parse_digits(value.at, value.len, 0, INT_MAX);
	size_t digits = span_count(value, SPAN_DIGITS);

	if (digits > 0 && digits < value.len)
		return fault_refuse(fault,
		    "remove that text; parameters begin with '?', and --prefix keeps locks apart",
		    "the URL has text after the number of the database");
	if (n == -1)
		return fault_set_usage(fault,
		    "the database in the URL is not a number from 0 to 2147483647");
	if (ep->db != URL_DB_UNSET && ep->db != n)
		return fault_refuse(fault, "clients disagree on which one to use, so remove one",
		    "the URL gives the database twice");

	ep->db = (int)n;
	return 0;
}
