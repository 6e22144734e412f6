#include "replica/zab/dispute.h"

#include "replica/zab/zab_impl.h"
#include "src/zk/jute.h"

void dispute_write(struct zab *zab, struct buf *marks)
{
	struct digests *digests = &zab->digests;

	digests->is_contradiction_stored = digests->is_contradicted;
	if (digests->disputed_since == 0 && !digests->is_contradicted)
		return;
	voter_sets_write_end(marks, &zab->voter_sets);
	jute_write_long(marks, digests->disputed_since);
	jute_write_long(marks, digests->opponent);
	jute_write_boolean(marks, digests->is_contradicted);
}

/* Absent fields are read as 0. */
void dispute_read(struct digests *digests, struct jute_reader *marks)
{
	digests->disputed_since = jute_read_long(marks);
	digests->opponent = jute_read_long(marks);
	digests->is_contradicted = digests->is_contradiction_stored = jute_read_boolean(marks);
	digests->is_disputed = digests->disputed_since != 0;
}

void dispute_store(struct zab *zab, zxid_t since, int64_t opponent)
{
	struct digests *digests = &zab->digests;

	if (digests->disputed_since != since || digests->opponent != opponent)
		zab->has_new_mark = true;
	digests->is_disputed = since != 0;
	digests->disputed_since = since;
	digests->opponent = opponent;
}

void dispute_note_new_tree(struct zab *zab)
{
	zab->digests.is_contradicted = false;
	dispute_store(zab, 0, 0);
}
