#include "replica/sqlite/json_member.h"

#include <errno.h>
#include <sqlite3.h>
#include <string.h>

#include "src/base/mem.h"

/* Without json_valid, newer releases of SQLite would take JSON5. */
static const char sql[] = "select iif(type in ('integer', 'real', 'text'), value, type) "
			  "from json_each(iif(json_valid(?1), ?1, 'invalid')) "
			  "where key = ?2 order by id desc";

int json_member_read(struct bytes text, const char *name, char **ret_value)
{
	sqlite3_stmt *query = NULL;
	int result = SQLITE_ERROR;
	sqlite3 *db;

	if (bytes_size(text) == 0)
		return -ENOENT;
	if (memchr(text.data, '\0', bytes_size(text))) /* SQLite would stop there. */
		return -EBADMSG;
	if (sqlite3_open(":memory:", &db) == SQLITE_OK &&
	    sqlite3_prepare_v2(db, sql, -1, &query, NULL) == SQLITE_OK &&
	    sqlite3_bind_text(query, 1, text.data, text.size, SQLITE_STATIC) == SQLITE_OK &&
	    sqlite3_bind_text(query, 2, name, -1, SQLITE_STATIC) == SQLITE_OK)
		result = sqlite3_step(query);
	if (result == SQLITE_ROW)
		*ret_value = mem_printf("%s", sqlite3_column_text(query, 0));
	(void)sqlite3_finalize(query); /* Both calls only repeat an earlier error. */
	(void)sqlite3_close(db);
	if (result == SQLITE_ROW)
		return 0;
	return result == SQLITE_DONE ? -ENOENT : -EBADMSG;
}
