#include "src/zk/caller.h"

static const char magic[] = "zkcaller";
static_assert(ZK_CALLER_TAIL_SIZE == 1 + sizeof(magic) - 1);

static bool is_plain(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       (c != '\0' && strchr("+-._@$", c));
}

static void append_word(struct buf *caller, const char *name, const char *separator)
{
	size_t end = caller->size + ZK_CALLER_WORD_SIZE_MAX;

	for (; *name && caller->size + (is_plain(*name) ? 1 : 3) <= end; name++) {
		if (is_plain(*name))
			buf_append(caller, name, 1);
		else
			buf_printf(caller, "%%%02X", (uint8_t)*name);
	}
	buf_append_text(caller, separator);
}

void zk_caller_format(struct buf *caller, const char *host, const char *user, const char *program)
{
	append_word(caller, host, " ");
	append_word(caller, user, " ");
	append_word(caller, program, "");
}

bool zk_caller_split(struct bytes caller, struct bytes *ret_host, struct bytes *ret_user,
		     struct bytes *ret_program)
{
	const char *text = caller.data;
	size_t size = bytes_size(caller), begin = 0, count = 0;
	struct bytes words[3];

	*ret_host = *ret_user = *ret_program = bytes_of("", 0);
	for (size_t at = 0; size > 0 && at <= size; at++) {
		if (at == size || text[at] == ' ') {
			if (count == 3)
				return false;
			words[count++] = bytes_of(text + begin, at - begin);
			begin = at + 1;
		} else if ((!is_plain(text[at]) && text[at] != '%') ||
			   at - begin == ZK_CALLER_WORD_SIZE_MAX) {
			return false;
		}
	}
	if (count < 3)
		return false;
	*ret_host = words[0];
	*ret_user = words[1];
	*ret_program = words[2];
	return true;
}

void zk_caller_write(struct buf *frame, struct bytes caller)
{
	buf_append(frame, caller.data, bytes_size(caller));
	buf_append(frame, &(uint8_t){(uint8_t)caller.size}, 1);
	buf_append_text(frame, magic);
}

struct bytes zk_caller_read(struct bytes body)
{
	const uint8_t *data = body.data;
	struct bytes caller, word;
	size_t end;

	if (bytes_size(body) < ZK_CALLER_TAIL_SIZE || !bytes_ends_with(body, bytes_of_text(magic)))
		return bytes_of("", 0);
	end = bytes_size(body) - ZK_CALLER_TAIL_SIZE;
	caller = data[end] <= end ? bytes_of(data + end - data[end], data[end]) : BYTES_NULL;
	return zk_caller_split(caller, &word, &word, &word) ? caller : bytes_of("", 0);
}
