#include "t/fuzz/fuzz.h"

#include "replica/quorum/claim.h"
#include "replica/quorum/notification.h"
#include "replica/quorum/release.h"
#include "src/base/assert.h"

static void check_claim(struct bytes bytes)
{
	struct claim claim, again;
	struct buf buf;
	enum claim_kind kind = claim_read(bytes, &claim);

	ASSERT(kind != CLAIM_UNSUPPORTED || release_is_unsupported(claim.version));
	if (kind != CLAIM_VALID)
		return;
	buf_init(&buf, NOTIFICATION_SIZE_MAX);
	claim_write(&buf, &claim);
	/* The readers of the identity and the voter sets, which disks share, allow a short end. */
	ASSERT(!buf.error && buf.size <= bytes_size(bytes) + IDENTITY_SIZE + VOTER_SET_SIZE);
	ASSERT(claim_read(buf_bytes(&buf), &again) == CLAIM_VALID);
	ASSERT(again.standing == claim.standing && again.logged == claim.logged);
	ASSERT(bytes_size(again.version) == bytes_size(claim.version));
	ASSERT(again.process_id == claim.process_id);
	ASSERT(again.marks.count == claim.marks.count);
	for (size_t i = 0; i < claim.marks.count; i++)
		ASSERT(again.marks.marks[i].zxid == claim.marks.marks[i].zxid &&
		       (i == 0 || claim.marks.marks[i].zxid < claim.marks.marks[i - 1].zxid));
	buf_release(&buf);
}

/*
 * A message of leader election. Claims: it has one of the lengths that exist and
 * a state; its config is inside it; of the present version, it is written to the
 * same bytes. What it says of a disk is written to what is read the same.
 */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct notification notification;
	struct buf buf;

	if (size > FUZZ_SIZE_MAX || notification_read(bytes_of(data, size), &notification) < 0)
		return 0;
	ASSERT(size == 28 || size >= 40);
	check_claim(notification.rest);
	ASSERT(zab_state_name(notification.state)[0] != '\0');
	ASSERT(bytes_is_null(notification.config) == (notification.version < 2));
	if (notification.version != NOTIFICATION_VERSION ||
	    bytes_size(notification.config) > NOTIFICATION_SIZE_MAX / 2)
		return 0;
	buf_init(&buf, NOTIFICATION_SIZE_MAX);
	notification_write(&buf, &notification);
	ASSERT(!buf.error && buf.size <= size);
	ASSERT(bytes_equal(buf_bytes(&buf), bytes_of(data, buf.size)));
	buf_release(&buf);
	return 0;
}
