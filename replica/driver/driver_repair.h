#ifndef REPLICA_DRIVER_REPAIR_H
#define REPLICA_DRIVER_REPAIR_H

#include "replica/driver/driver_impl.h"
#include "replica/store/store_repair.h"
#include "replica/tree/tree_copy.h"

/*
 * When the scrub has found damage, the server writes new files from its memory (store_repair.h).
 *
 * While files are missing, it acknowledges no write. It keeps running even if it can't repair them,
 * because its memory may have the only copy of the data. A stop is then a failure.
 */

struct driver_repair {
	enum store_repair_phase phase; /* The store had this phase at the end of the last turn. */
	struct tree_copy copy;         /* It is in use while the phase is COPYING. */
	msec_t due_ms;                 /* The driver next looks for damage at this time. */
	msec_t began_ms;
	uint32_t bad_memory_generation; /* The tree in memory was damaged in this generation. */
	bool must_look_again; /* The store was changing its files when a stopping server looked. */
	bool awaits_leader;   /* The member has given up its data (store_quarantine.h). */
	bool has_begun_at_stop;
	bool lacks_files;                     /* The scrub said so in the last turn. */
	int logged_obstacle;                  /* an errno, or 0 */
	struct store_repair_times times;      /* Repairs have ended at these times of the loop. */
	bool is_for_missing_files;            /* The last repair began because files were gone. */
	struct store_repair_times disk_times; /* These repairs had any other cause. */
};

/* Call this once in a turn, before driver_write_tree. True: a repair of missing files has begun. */
bool driver_tend_repair(struct driver *driver);
/* Return when that call is due while writes wait for it, or else INT64_MAX. */
msec_t driver_repair_due_ms(const struct driver *driver);
/* Return whether the store must stay open for a repair. */
bool driver_is_repairing(const struct driver *driver);
/* Call this before the store is closed. */
void driver_end_repair(struct driver *driver);
/* Return the number of repairs in the last 24 hours. */
size_t driver_count_recent_repairs(const struct driver *driver);
/* Return whether the cause of one of them may have been the disk. */
bool driver_doubts_disk(const struct driver *driver);

#endif
