#include "replica/store/store_tree_acls.h"

enum statement { FIND, ADD, COUNT_USES, REMOVE_UNUSED };

static const char *const statement_texts[STORE_ACLS_STATEMENTS] = {
	[FIND] = "select id, entries from acl where crc = ?1",
	[ADD] = "insert or fail into acl (crc, uses, entries) values (?1, 1, ?2)",
	[COUNT_USES] = "update or fail acl set uses = uses + ?2 where id = ?1",
	[REMOVE_UNUSED] = "delete from acl where id = ?1 and uses = 0",
};

int store_acls_open(struct store_acls *acls, struct store_db *db, struct error *ret_error)
{
	int error = 0;

	*acls = (struct store_acls){.db = db, .entries = BYTES_NULL};
	for (size_t i = 0; !error && i < STORE_ACLS_STATEMENTS; i++)
		error = store_db_prepare(db, statement_texts[i], &acls->statements[i], ret_error);
	return error;
}

void store_acls_close(struct store_acls *acls)
{
	for (size_t i = 0; i < STORE_ACLS_STATEMENTS; i++)
		(void)sqlite3_finalize(acls->statements[i]); /* it repeats the last step's result */
}

int store_acls_flush(struct store_acls *acls, struct error *ret_error)
{
	int error = 0;

	store_bind_number(acls->statements[COUNT_USES], 1, acls->id);
	store_bind_number(acls->statements[COUNT_USES], 2, acls->added_uses);
	store_bind_number(acls->statements[REMOVE_UNUSED], 1, acls->id);
	if (acls->added_uses != 0)
		error = store_db_step(acls->db, acls->statements[COUNT_USES], ret_error);
	if (!error && acls->added_uses < 0)
		error = store_db_step(acls->db, acls->statements[REMOVE_UNUSED], ret_error);
	acls->id = STORE_ACL_INLINE;
	acls->added_uses = 0;
	acls->entries = BYTES_NULL;
	return error;
}

static int add(struct store_acls *acls, uint32_t crc, struct bytes entries, struct error *ret_error)
{
	int error;

	store_bind_number(acls->statements[ADD], 1, crc);
	store_bind_bytes(acls->statements[ADD], 2, entries);
	error = store_db_step(acls->db, acls->statements[ADD], ret_error);
	acls->id = sqlite3_last_insert_rowid(acls->db->sqlite);
	return error;
}

/* After a flush: makes entries the last ACL, and counts its first use. */
static int find_or_add(struct store_acls *acls, struct bytes entries, struct error *ret_error)
{
	sqlite3_stmt *find = acls->statements[FIND];
	uint32_t crc = store_crc_bytes(0, entries);
	bool is_found = false;
	int error;

	store_bind_number(find, 1, crc);
	error = store_db_next_row(acls->db, find, &is_found, ret_error);
	if (is_found && bytes_equal(store_column_bytes(find, 1), entries)) {
		acls->id = sqlite3_column_int64(find, 0);
		acls->added_uses = 1;
	}
	(void)sqlite3_reset(find); /* it repeats the step's result */
	if (!error && !is_found)
		error = add(acls, crc, entries, ret_error);
	if (acls->id != STORE_ACL_INLINE)
		acls->entries = entries;
	return error;
}

int store_acls_use(struct store_acls *acls, struct bytes entries, int64_t *ret_id,
		   struct error *ret_error)
{
	int error = 0;

	if (entries.size <= STORE_ACL_INLINE_SIZE_MAX) {
		*ret_id = STORE_ACL_INLINE;
		return 0;
	}
	if (bytes_equal(entries, acls->entries)) {
		acls->added_uses++;
	} else {
		error = store_acls_flush(acls, ret_error);
		if (!error)
			error = find_or_add(acls, entries, ret_error);
	}
	if (!error)
		*ret_id = acls->id;
	return error;
}

int store_acls_drop(struct store_acls *acls, int64_t id, struct error *ret_error)
{
	int error = 0;

	if (id == STORE_ACL_INLINE)
		return 0;
	if (id != acls->id)
		error = store_acls_flush(acls, ret_error);
	acls->id = id;
	acls->added_uses--;
	return error;
}

int store_acls_check(struct store_db *db, struct error *ret_error)
{
	int64_t is_right;
	int error = store_db_query_number(
		db,
		"select iif(exists (select 1 from acl), (select total(uses) from acl) = "
		"(select count(*) from node where typeof(acl) = 'integer'), 1)",
		&is_right, ret_error);

	if (!error && !is_right)
		error = store_db_damaged(db, ret_error, "the use counts of its ACLs are wrong");
	return error;
}
