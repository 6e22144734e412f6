#include "replica/quorum/claim.h"

#include "replica/quorum/release.h"
#include "src/zk/jute.h"

enum { CLAIM_MAGIC = 0x7a6b6673 };

void claim_write(struct buf *buf, const struct claim *claim)
{
	jute_write_int(buf, CLAIM_MAGIC);
	jute_write_int(buf, (int32_t)claim->standing);
	jute_write_int(buf, (int32_t)claim->part);
	jute_write_int(buf, (int32_t)claim->accepted_epoch);
	jute_write_int(buf, (int32_t)claim->current_epoch);
	jute_write_long(buf, claim->logged);
	marks_write(buf, &claim->marks);
	identity_write(buf, &claim->identity);
	voter_sets_write(buf, &claim->voter_sets);
	voter_sets_write_end(buf, &claim->voter_sets);
	jute_write_ustring(buf, claim->version);
	jute_write_long(buf, (int64_t)claim->process_id);
	if (claim->has_grants)
		jute_write_boolean(buf, true);
}

enum claim_kind claim_read(struct bytes bytes, struct claim *ret_claim)
{
	struct claim claim = {0};
	struct jute_reader reader;
	int32_t standing, part;

	jute_reader_init(&reader, bytes.data, bytes_size(bytes), bytes_size(bytes));
	if (jute_read_int(&reader) != CLAIM_MAGIC)
		return CLAIM_NONE;
	standing = jute_read_int(&reader);
	part = jute_read_int(&reader);
	claim.accepted_epoch = (uint32_t)jute_read_int(&reader);
	claim.current_epoch = (uint32_t)jute_read_int(&reader);
	claim.logged = jute_read_long(&reader);
	marks_read(&reader, &claim.marks);
	claim.identity = identity_read(&reader);
	claim.voter_sets = voter_sets_read(&reader);
	claim.version = jute_read_ustring(&reader);
	claim.process_id = (uint64_t)jute_read_long(&reader);
	if (reader.error || !release_is_supported(claim.version) || !standing_is_valid(standing) ||
	    part < CLAIM_FORMS || part > CLAIM_WAITS) {
		*ret_claim = (struct claim){.version = release_name_of_refused(claim.version)};
		return CLAIM_UNSUPPORTED;
	}
	claim.standing = (enum zab_standing)standing;
	claim.has_grants = jute_read_boolean(&reader);
	claim.part = (enum claim_part)part;
	*ret_claim = claim;
	return CLAIM_VALID;
}
