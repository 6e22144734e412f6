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

int past_may_read(struct past_inquiry *inquiry, struct bytes path, zxid_t czxid,
		  const struct zk_acls *acls)
{
	struct zk_acls last;
	int error;

	if (!past_granted(inquiry->job, acls, ZK_PERM_READ))
		return 0;
	error = history_read_last_acls(inquiry->reader, path, czxid, &last, &inquiry->message);
	return error < 0 ? error : past_granted(inquiry->job, &last, ZK_PERM_READ) != 0;
}

zxid_t past_erased_until(const struct past_job *job, struct bytes path)
{
	struct bytes erases = blob_bytes(job->erases);
	struct jute_reader reader;
	zxid_t until = 0;

	if (bytes_size(erases) == 0)
		return 0;
	jute_reader_init(&reader, erases.data, bytes_size(erases), bytes_size(erases));
	while (jute_left(&reader) > 0) {
		zxid_t zxid = jute_read_long(&reader);

		if (zk_path_is_within(path, jute_read_ustring(&reader)) && zxid > until)
			until = zxid;
	}
	return until;
}
