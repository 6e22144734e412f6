#ifndef T_UNIT_STORE_FIXTURE_H
#define T_UNIT_STORE_FIXTURE_H

#include "t/sim/store/store-rig.h"

/* What the tests of the store share: *state is a struct rig in a directory of its own. */
int store_setup(void **state);
int store_teardown(void **state);

/* The test fails if it doesn't. */
void store_must_open(struct rig *rig);
void store_must_refuse(struct rig *rig, int error, const char *about);
/* Close and open again: it is what the rig says it is. */
void store_must_come_back(struct rig *rig);
/* Close it if it is open, and read it with that loader. It stays closed. */
void store_must_load(struct rig *rig, const struct store_loader *loader, void *data);

/* A history over several segments, with a tree behind it. */
void store_make_some(struct rig *rig);

/* An open member whose segments begin at 1, 11 and 21, with one row for each of 30 transactions. */
void store_make_three_segments(struct rig *rig, unsigned tree);
/* In that store, this is the name of the segment with transaction n. */
struct store_name {
	char text[32];
};
struct store_name store_segment_of(unsigned n);
/* Run "update log set ..." or "delete from log" on the row of transaction n. */
void store_edit_log_row(const struct rig *rig, unsigned n, const char *sql);

void store_flip_bits(const struct rig *rig, const char *name, size_t offset, uint8_t bits);
/* Remove whatever there is of a database, its WAL and its index. */
void store_remove_database(const struct rig *rig, const char *name);

/* Remove the recorded position, which a power failure may lose too. */
void store_lose_position(const struct rig *rig);

/* The path of a file in the data directory; the caller frees it. */
char *store_file(const struct rig *rig, const char *name);
unsigned store_count_files(const char *dir, const char *prefix, const char *suffix);
unsigned store_count_segments(const struct rig *rig);

/* What another program sees: the first number that a query gives, 0 without a row. */
int64_t store_query(const struct rig *rig, const char *name, const char *sql);

#endif
