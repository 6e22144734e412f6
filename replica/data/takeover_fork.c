#include "replica/data/takeover_fork.h"

#include <errno.h>

#include "replica/quorum/marks.h"
#include "src/base/blob.h"
#include "src/zk/jute.h"

struct search {
	struct marks marks;
	zxid_t after_zxid;
	zxid_t fork_zxid;
};

static int compare(zxid_t zxid, struct bytes txn, void *data, struct error *ret_error)
{
	struct search *search = data;
	const struct mark *own = marks_find(&search->marks, zxid);
	struct blob *blob;

	if (!own || zxid <= search->after_zxid || zxid_counter(zxid) != 1)
		return 0;
	blob = blob_new(txn);
	if (mark_of(zxid, blob).hash != own->hash)
		search->fork_zxid = zxid;
	blob_unref(blob);
	return search->fork_zxid ? -EEXIST : 0;
}

zxid_t takeover_fork_find(const struct apache_data *data, const struct store_state *state,
			  zxid_t after_zxid)
{
	struct search search = {.after_zxid = after_zxid};
	struct jute_reader reader;

	jute_reader_init(&reader, state->marks.bytes, state->marks.size, state->marks.size);
	marks_read(&reader, &search.marks);
	for (size_t i = 0; !search.fork_zxid && i < data->log_count; i++) {
		enum apache_log_end end;
		struct error ignored;

		if (i + 1 < data->log_count && data->logs[i + 1].zxid <= after_zxid)
			continue;
		/* Damage proves nothing, and a takeover reports it. */
		(void)apache_log_file_read(data->logs[i].path, compare, &search, &end, &ignored);
	}
	return search.fork_zxid;
}
