#ifndef REPLICA_HISTORY_ERASER_H
#define REPLICA_HISTORY_ERASER_H

#include "replica/history/archive.h"
#include "replica/history/records.h"
#include "src/base/list.h"
#include "src/base/map.h"

/*
 * Overwrites values in the files, in place and in small steps. A file's head says up to which zxid
 * it is done, so the work survives a restart and is not repeated.
 */
struct history_erase {
	struct list link;
	struct map_entry by_path;
	zxid_t zxid;
	struct bytes path;
	char bytes[];
};

struct history_eraser {
	struct list erases; /* struct history_erase, being worked on */
	struct map by_path; /* the latest of them for each path */
	zxid_t last_zxid;   /* the highest of them */
	uint32_t file;
	size_t extent;
	struct history_records records;
};

struct history_erase *history_erase_new(struct bytes path, zxid_t zxid);
void history_erases_free(struct list *erases);

/* Whether a file may still have values that the erase removes. */
bool history_erase_is_pending(const struct history_erase *erase,
			      const struct history_archive *archive);

void history_eraser_init(struct history_eraser *eraser);
void history_eraser_release(struct history_eraser *eraser);

/* Take over these erases. The archive must have every record up to their zxids. */
void history_eraser_add(struct history_eraser *eraser, struct list *erases,
			const struct history_archive *archive);
/* Work on one extent or file. False when nothing is left, or the step must be repeated later. */
bool history_eraser_step(struct history_eraser *eraser, struct history_archive *archive);

#endif
