#include "src/cli/show.h"

#include <inttypes.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "src/base/mem.h"
#include "src/base/utf8.h"

/* ---- Stat ---- */

/* java.util.Date.toString; program's locale has no part in it, as only LC_CTYPE is ever set. */
static void append_date(struct buf *text, const char *name, msec_t ms)
{
	time_t seconds = ms / 1000 - (ms % 1000 < 0);
	struct tm broken;
	char date[64];

	if (!localtime_r(&seconds, &broken) ||
	    strftime(date, sizeof(date), "%a %b %d %H:%M:%S %Z %Y", &broken) == 0)
		buf_printf(text, "%s = %" PRId64 " ms since 1970\n", name, ms);
	else
		buf_printf(text, "%s = %s\n", name, date);
}

void show_stat(struct buf *text, const struct zk_stat *stat)
{
	buf_printf(text, "cZxid = 0x%" PRIx64 "\n", stat->czxid);
	append_date(text, "ctime", stat->ctime);
	buf_printf(text, "mZxid = 0x%" PRIx64 "\n", stat->mzxid);
	append_date(text, "mtime", stat->mtime);
	buf_printf(text, "pZxid = 0x%" PRIx64 "\n", stat->pzxid);
	buf_printf(text, "cversion = %d\ndataVersion = %d\naclVersion = %d\n", stat->cversion,
		   stat->version, stat->aversion);
	buf_printf(text, "ephemeralOwner = 0x%" PRIx64 "\n", stat->ephemeral_owner);
	buf_printf(text, "dataLength = %d\nnumChildren = %d\n", stat->data_length,
		   stat->num_children);
}

/* ---- lists ---- */

static void append_bytes(struct buf *text, struct bytes bytes)
{
	buf_append(text, bytes.data, bytes_size(bytes));
}

static int compare(const void *a, const void *b)
{
	return bytes_compare(*(const struct bytes *)a, *(const struct bytes *)b);
}

void show_names(struct buf *text, const struct jute_strings *names, bool sorted)
{
	size_t count = names->count > 0 ? (size_t)names->count : 0;
	struct bytes *items = mem_alloc((count + 1) * sizeof(*items));
	size_t at = 0;

	for (size_t i = 0; i < count; i++)
		if (!jute_strings_next(names, &at, &items[i]))
			count = i;
	if (sorted && count > 0)
		qsort(items, count, sizeof(*items), compare);
	buf_append_text(text, "[");
	for (size_t i = 0; i < count; i++) {
		buf_append_text(text, i > 0 ? ", " : "");
		append_bytes(text, items[i]);
	}
	buf_append_text(text, "]\n");
	free(items);
}

static void append_perms(struct buf *text, int32_t perms)
{
	static const struct {
		int32_t perm;
		const char *letter;
	} letters[] = {
		{ZK_PERM_CREATE, "c"}, {ZK_PERM_DELETE, "d"}, {ZK_PERM_READ, "r"},
		{ZK_PERM_WRITE, "w"},  {ZK_PERM_ADMIN, "a"},
	};

	for (size_t i = 0; i < sizeof(letters) / sizeof(letters[0]); i++)
		if (perms & letters[i].perm)
			buf_append_text(text, letters[i].letter);
}

void show_acls(struct buf *text, const struct zk_acls *acls)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);) {
		buf_append_text(text, "'");
		append_bytes(text, acl.scheme);
		buf_append_text(text, ",'");
		append_bytes(text, acl.id);
		buf_append_text(text, "\n: ");
		append_perms(text, acl.perms);
		buf_append_text(text, "\n");
	}
}

/* ---- values ---- */

void show_text(struct buf *text, struct bytes value)
{
	utf8_append_repaired(text, value);
	buf_append_text(text, "\n");
}

bool show_is_text(struct bytes value)
{
	return bytes_size(value) == 0 ||
	       (!memchr(value.data, '\0', bytes_size(value)) && utf8_is_valid(value));
}

enum { DUMP_WIDTH = 16 };

static void dump_row(struct buf *text, const uint8_t *row, size_t count, size_t offset)
{
	buf_printf(text, "|%08zx|", offset);
	for (size_t i = 0; i < DUMP_WIDTH; i++) {
		if (i < count)
			buf_printf(text, " %02x", row[i]);
		else
			buf_append_text(text, "   ");
	}
	buf_append_text(text, " |");
	for (size_t i = 0; i < DUMP_WIDTH; i++) {
		uint8_t letter = i < count ? row[i] : ' ';

		buf_printf(text, "%c", letter < ' ' || letter > '~' ? '.' : letter);
	}
	buf_append_text(text, "|\n");
}

void show_dump(struct buf *text, struct bytes value)
{
	static const char line[] = "+--------+-------------------------------------------------+"
				   "----------------+\n";
	const uint8_t *data = value.data;
	size_t size = bytes_size(value);

	if (size == 0) {
		buf_append_text(text, "\n");
		return;
	}
	buf_append_text(text, "         +-------------------------------------------------+\n"
			      "         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n");
	buf_append_text(text, line);
	for (size_t at = 0; at < size; at += DUMP_WIDTH)
		dump_row(text, data + at, size - at < DUMP_WIDTH ? size - at : DUMP_WIDTH, at);
	buf_append_text(text, line);
}

void show_base64(struct buf *text, struct bytes value)
{
	size_t size = (bytes_size(value) + 2) / 3 * 4;
	uint8_t *encoded = mem_alloc(size + 1);

	(void)EVP_EncodeBlock(encoded, value.data, (int)bytes_size(value)); /* says the size */
	buf_append(text, encoded, size);
	buf_append_text(text, "\n");
	free(encoded);
}

/* ---- events ---- */

void show_event(struct buf *text, const struct event *event)
{
	buf_printf(text, "\nWATCHER::\n\nWatchedEvent state:%s type:%s path:", event->state,
		   event->type);
	if (bytes_is_null(event->path))
		buf_append_text(text, "null");
	else
		append_bytes(text, event->path);
	buf_printf(text, " zxid: %" PRId64 "\n", event->zxid);
}

/* ---- terminals ---- */

/* The C1 controls, too, which UTF-8 has as C2 80 to C2 9F. */
static bool is_wide_control(const uint8_t *at, const uint8_t *end)
{
	return at[0] == 0xc2 && at + 1 < end && at[1] >= 0x80 && at[1] < 0xa0;
}

void show_for_terminal(struct buf *text, struct bytes shown)
{
	const uint8_t *at = shown.data;
	const uint8_t *end = at + bytes_size(shown);

	for (; at < end; at++) {
		if ((*at < ' ' && *at != '\n' && *at != '\t') || *at == 0x7f)
			buf_printf(text, "^%c", *at ^ 0x40);
		else if (is_wide_control(at, end))
			buf_printf(text, "^[%c", *++at ^ 0xc0);
		else
			buf_append(text, at, 1);
	}
}
