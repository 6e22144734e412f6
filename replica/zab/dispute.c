#include "replica/zab/dispute.h"

#include "replica/zab/zab_impl.h"

void dispute_write(struct zab *zab, struct buf *marks)
{
	struct dispute *dispute = &zab->dispute;

	dispute->is_contradiction_stored = dispute->is_contradicted;
	if (dispute->since == 0 && !dispute->is_contradicted)
		return;
	voter_sets_write_end(marks, &zab->storing.voter_sets);
	jute_write_long(marks, dispute->since);
	jute_write_long(marks, dispute->opponent);
	jute_write_boolean(marks, dispute->is_contradicted);
}

/* Absent fields are read as 0. */
void dispute_read(struct dispute *dispute, struct jute_reader *marks)
{
	dispute->since = jute_read_long(marks);
	dispute->opponent = jute_read_long(marks);
	dispute->is_contradicted = dispute->is_contradiction_stored = jute_read_boolean(marks);
	dispute->is_disputed = dispute->since != 0;
}

void dispute_store(struct zab *zab, zxid_t since, int64_t opponent)
{
	struct dispute *dispute = &zab->dispute;

	if (dispute->since != since || dispute->opponent != opponent)
		zab->storing.has_new_mark = true;
	dispute->is_disputed = since != 0;
	dispute->since = since;
	dispute->opponent = opponent;
}

void dispute_note_new_tree(struct zab *zab)
{
	zab->dispute.is_contradicted = false;
	dispute_store(zab, 0, 0);
}
