#ifndef REPLICA_SQLITE_STORE_CARVE_H
#define REPLICA_SQLITE_STORE_CARVE_H

#include <stdint.h>

#include "replica/sqlite/store_wal.h"

/*
 * Carving finds the rows of a damaged database without SQLite, and changes no file. It looks at
 * every leaf page of a table by itself, so it needs no header, schema or interior page. It cannot
 * tell which table a row belongs to, or whether the row is intact: the caller's checksums do that.
 * SQLite's recovery extension is not part of its library, and cannot read past damage in a WAL.
 */
struct store_carving {
	uint8_t *database;
	size_t database_size;
	uint8_t *wal;
	uint32_t page_size;
	struct store_wal_frame *frames;
	size_t intact_count;    /* SQLite would use so many frames. */
	size_t committed_count; /* The last commit that can be recognized ends after so many. */
	size_t previous_count;  /* The commit before it ends here. */
	bool is_last_intact;    /* The last commit has no damage. */
	bool is_previous_intact;
	bool has_rest;       /* A part of another commit may follow it. */
	bool has_lost_frame; /* An earlier version of an unknown page may show through. */
	void **copies;       /* These hold rows that span pages. */
	size_t copy_count;
	size_t copy_capacity;
};

/*
 * Read a database and its WAL into memory. A missing file is empty, and an unreadable sector is
 * zeros. page_size applies if the WAL does not say. Release the carving after an error too.
 */
int store_carve_read(struct store_carving *carving, const char *path, uint32_t page_size,
		     struct error *ret_error);
void store_carve_release(struct store_carving *carving);

enum { STORE_CARVED_COLUMNS_MAX = 16 };

/* A column that is cut off is null. Spans are valid until the carving is released. */
struct store_carved_row {
	int64_t id;
	size_t count;
	struct store_carved_value {
		bool is_number;
		int64_t number;
		struct bytes bytes; /* They are null unless the value is a text or a blob. */
	} values[STORE_CARVED_COLUMNS_MAX];
};
typedef void store_carve_fn(const struct store_carved_row *row, void *data);

/* Visit the rows that the database has after the first frame_count frames of its WAL. */
void store_carve_rows(struct store_carving *carving, size_t frame_count, store_carve_fn *visit,
		      void *data);

/* Return memory that lasts until the carving is released. */
uint8_t *store_carve_alloc(struct store_carving *carving, size_t size);

#endif
