/* The past is no way around an ACL or an erase. */
#include "replica/driver/past_job.h"
#include "src/zk/path.h"

int32_t past_granted(const struct past_job *job, const struct zk_acls *acls, int32_t wanted)
{
	struct auth_ids ids = auth_get_ids(&job->auth);

	for (int32_t perm = 1; perm <= ZK_PERM_ALL && !job->reads_all; perm <<= 1)
		if ((wanted & perm) && !auth_permits(job->rules, &ids, acls, perm))
			wanted &= ~perm;
	return wanted;
}

int32_t past_granted_last(const struct past_job *job, const struct undo_log_last_acls *last,
			  int32_t wanted)
{
	wanted = past_granted(job, &last->own, wanted);
	wanted = past_granted(job, &last->repaired, wanted);
	return past_granted(job, &last->newest, wanted);
}

int past_may_read(struct past_inquiry *inquiry, struct bytes path, zxid_t czxid,
		  const struct zk_acls *acls)
{
	struct undo_log_last_acls last;
	int error;

	if (!past_granted(inquiry->job, acls, ZK_PERM_READ))
		return 0;
	error = undo_log_read_last_acls(inquiry->reader, path, czxid, &last, &inquiry->message);
	return error < 0 ? error : past_granted_last(inquiry->job, &last, ZK_PERM_READ) != 0;
}

static struct jute_reader reader_at(struct bytes table, size_t offset)
{
	size_t size = bytes_size(table) - offset;
	struct jute_reader reader;

	jute_reader_init(&reader, (const char *)table.data + offset, size, size);
	return reader;
}

static size_t number_at(struct bytes table, size_t index)
{
	struct jute_reader reader = reader_at(table, 4 * index);

	return (size_t)jute_read_int(&reader);
}

/*
 * The last erase of exactly this path, or 0. The rows are sorted by path, and then by zxid:
 *
 *	int count, int offset of each row, rows of (buffer path, long zxid)
 */
static zxid_t find_erase(struct bytes table, struct bytes path)
{
	zxid_t zxid = 0;

	for (size_t low = 0, high = number_at(table, 0); low < high;) {
		size_t middle = (low + high) / 2;
		struct jute_reader row = reader_at(table, number_at(table, 1 + middle));
		int order = bytes_compare(jute_read_buffer(&row), path);

		if (order == 0)
			zxid = jute_read_long(&row);
		if (order <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return zxid;
}

zxid_t past_erased_until(const struct past_job *job, struct bytes path)
{
	struct bytes table = blob_bytes(job->erases);
	zxid_t until = 0;

	if (bytes_size(table) == 0)
		return 0;
	for (;; path = zk_path_parent(path)) {
		zxid_t zxid = find_erase(table, path);

		if (zxid > until)
			until = zxid;
		if (bytes_size(path) <= 1)
			return until;
	}
}
