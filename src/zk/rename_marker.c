#include "src/zk/rename_marker.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/siphash.h"
#include "src/zk/path.h"

enum { NUMBER_SIZE = 16, NUMBERS_SIZE = 2 * NUMBER_SIZE, HEXADECIMAL = 16 };

static const char rename_marker_suffix[] = "__rlock__2147483647";
static const char notice_suffix[] = "__rlock__2147483646";

uint64_t rename_marker_hash(struct bytes source_path)
{
	static const uint64_t key[2]; /* all mounts must get the same hash */

	return siphash(key, source_path.data, bytes_size(source_path));
}

static char *path_with(struct bytes target, const struct rename_marker *marker, const char *suffix)
{
	return mem_printf("%.*s/%016" PRIx64 "%016" PRIx64 "%s", target.size,
			  (const char *)target.data, marker->session, marker->source_hash, suffix);
}

char *rename_marker_path(struct bytes target, const struct rename_marker *marker)
{
	return path_with(target, marker, rename_marker_suffix);
}

char *notice_path(struct bytes parent, const struct rename_marker *notice)
{
	return path_with(parent.size > 1 ? parent : bytes_of("", 0), notice, notice_suffix);
}

uint64_t notice_hash_of_target(struct bytes path)
{
	return ~rename_marker_hash(path);
}

void notice_build(struct zk_request *request, struct bytes parent,
		  const struct rename_marker *notice)
{
	char *path = notice_path(parent, notice);
	const struct zk_acls open = zk_acls_open();

	zk_request_multi_begin(request);
	zk_request_multi_create(request, bytes_of_text(path), bytes_of("", 0), &open, 0);
	zk_request_multi_delete(request, bytes_of_text(path), -1);
	zk_request_multi_end(request);
	request->intent = ZK_INTENT_AGAIN;
	free(path);
}

static uint64_t number_at(const char *digits)
{
	char text[NUMBER_SIZE + 1] = "";

	memcpy(text, digits, NUMBER_SIZE);
	return strtoull(text, NULL, HEXADECIMAL);
}

static bool are_digits(const char *text)
{
	for (size_t i = 0; i < NUMBERS_SIZE; i++)
		if (!memchr("0123456789abcdef", text[i], HEXADECIMAL))
			return false;
	return true;
}

static bool parse(struct bytes path, const char *suffix, struct rename_marker *ret_marker)
{
	struct bytes name = zk_path_name(path);
	const char *text = name.data;

	if (bytes_size(name) != NUMBERS_SIZE + strlen(suffix) ||
	    !bytes_ends_with(name, bytes_of_text(suffix)) || !are_digits(text))
		return false;
	*ret_marker = (struct rename_marker){number_at(text), number_at(text + NUMBER_SIZE)};
	return true;
}

bool rename_marker_parse(struct bytes path, struct rename_marker *ret_marker)
{
	return parse(path, rename_marker_suffix, ret_marker);
}

bool notice_parse(struct bytes path, struct rename_marker *ret_notice)
{
	return parse(path, notice_suffix, ret_notice);
}

bool rename_marker_is_shown_by(const struct zk_stat *stat)
{
	return stat->pzxid == stat->mzxid && stat->mzxid != stat->czxid;
}

bool rename_marker_is_shown_by_new(const struct zk_stat *stat)
{
	return stat->pzxid == stat->czxid && stat->cversion != 0 && stat->num_children == 0;
}
