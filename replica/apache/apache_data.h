#ifndef REPLICA_APACHE_APACHE_DATA_H
#define REPLICA_APACHE_APACHE_DATA_H

#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "replica/apache/apache_log_file.h"
#include "replica/store/store.h"
#include "replica/tree/apache_snapshot.h"
#include "replica/tree/tree.h"
#include "src/zk/zxid.h"

/*
 * What an Apache server left in its folders, which this module only reads:
 *
 *	dataDir/version-2/snapshot.<zxid>[.gz|.snappy]
 *	dataDir/version-2/currentEpoch, acceptedEpoch		of a member of an ensemble
 *	dataLogDir/version-2/log.<zxid of the first transaction>
 *
 * The newest snapshot that is whole, and all transactions behind it, are the server's history.
 * Errors come with a sentence that names the file: -EBADMSG for what is damaged or missing, else
 * what the system said.
 */
struct apache_file_name {
	zxid_t zxid;
	char *path;
};

struct apache_data {
	char *snapshot_dir;
	char *log_dir;
	struct apache_file_name *snapshots; /* by zxid, ascending */
	size_t snapshot_count;
	struct apache_file_name *logs; /* likewise */
	size_t log_count;
	bool lacks_log; /* see apache_data_lacks_log */
};

/* A zxid is a signed number, and a history needs an epoch after its last. */
enum { APACHE_EPOCH_MAX = INT32_MAX - 1 };

/* Where a history ends, as a vote has it. */
struct apache_end {
	int64_t current_epoch;
	int64_t accepted_epoch;
	zxid_t zxid;     /* 0: nothing was ever logged */
	bool has_epochs; /* by their files; else they are the zxid's: it was a standalone */
	bool is_part;    /* something is damaged: what was acknowledged may be missing */
	bool is_damaged; /* The log may go on after zxid. */
};

/* List both folders; neither needs to be there. It can be released after an error, too. */
int apache_data_open(struct apache_data *data, const char *data_dir, const char *log_dir,
		     struct error *ret_error);
/* The same for the folders themselves, whose names need not be version-2. */
int apache_data_open_folder(struct apache_data *data, const char *dir, const char *log_dir,
			    struct error *ret_error);
void apache_data_release(struct apache_data *data);

/* The zxid in a snapshot's file name, or 0 if the name has none. */
zxid_t apache_data_snapshot_zxid(const char *path);

/* Is there anything that an Apache server would start from? */
bool apache_data_is_there(const struct apache_data *data);

/* Whether the newest snapshot has more than a new server's tree, or may have. It is read in part.
 */
bool apache_data_has_znodes(const struct apache_data *data);

/*
 * A log in a folder of its own is missing altogether, as if its disk were not mounted: a snapshot
 * tells that there were transactions, or there isn't even the folder that a server makes when it
 * starts. Or the log is beside the snapshots, where the configuration doesn't look for it.
 */
bool apache_data_lacks_log(const struct apache_data *data);

/*
 * For a folder that an operator names: -EBADMSG if it has snapshots and no log. Nothing in a
 * snapshot tells whether more was logged elsewhere.
 */
int apache_data_require_log(const struct apache_data *data, struct error *ret_error);

/* Looks at the epochs and the last log only; what is damaged there ends it, and is no error. */
int apache_data_find_end(const struct apache_data *data, struct apache_end *ret_end,
			 struct error *ret_error);

/* Whether a file was written after that time. */
bool apache_data_has_changed(const struct apache_data *data, const struct timespec *time);

/*
 * The newest snapshot that is whole, in a new tree that the caller frees, and its zxid. Without one
 * the tree is a new server's. Those behind it are passed over, each with a line in the log.
 */
struct apache_base {
	struct tree *tree;
	bool is_of_snapshot;   /* else it is a new server's */
	zxid_t zxid;           /* the tree's, but that it may hold part of what follows */
	zxid_t committed_zxid; /* up to which transactions are known to be committed */
	zxid_t last_zxid;      /* taken by apache_data_read_logs, also if it fails; or zxid */
	zxid_t passed_zxid;    /* of the newest snapshot, if it was passed over; else 0 */
	/*
	 * Set by apache_data_read_logs: a zxid was passed over within a file. A request that failed
	 * can have used it up; or a follower of before 3.9.3 never logged the transaction
	 * (ZOOKEEPER-4541).
	 */
	bool has_gap;
	bool has_partial_end; /* after a crash, or in a copy that was cut short */
	bool has_data;        /* the snapshot has more than a new server's tree */
	zxid_t named_zxid; /* the last transaction by the snapshot's contents; 0 if it names none */
	struct apache_digest digest; /* the snapshot's */
	/* Set by apache_data_apply_logs: the last comparison with one of Apache's digests. */
	enum { APACHE_DIGEST_UNKNOWN, APACHE_DIGEST_AGREES, APACHE_DIGEST_DIFFERS } comparison;
	zxid_t compared_zxid; /* where the digests last agreed, or since when they differ */
};
int apache_data_load_tree(const struct apache_data *data, bool extended_types,
			  struct apache_base *ret_base, struct error *ret_error);

/* The same for one file under any name. An incomplete file is refused. */
int apache_data_load_snapshot(const char *path, bool extended_types, struct apache_base *ret_base,
			      struct error *ret_error);

/*
 * Is that file a snapshot, and whole? It is read piece by piece, and nothing of it kept.
 * *ret_zxid is that of its last transaction; 0 where it doesn't say.
 */
int apache_data_check_snapshot(const char *path, zxid_t *ret_zxid, struct error *ret_error);

/*
 * All transactions behind the base, in order and without a gap. A torn end of the last log is its
 * end. take returns 0, or a negative errno with a sentence, which ends it all.
 */
int apache_data_read_logs(const struct apache_data *data, struct apache_base *base,
			  apache_txn_fn *take, void *take_data, struct error *ret_error);

/*
 * Apply those transactions to the base's tree, and pass each on to take, which may be NULL. The log
 * names the transactions that did not fit the tree, and says whether the result has Apache's
 * digest. After an error the tree is that of last_zxid.
 */
int apache_data_apply_logs(const struct apache_data *data, struct apache_base *base,
			   apache_txn_fn *take, void *take_data, struct error *ret_error);

/*
 * Raise the tree's zxid to every zxid that its znodes and its snapshot name, and above 0 if it has
 * data. -EBADMSG if that leaves no zxids for further transactions.
 */
int apache_base_raise_zxid(struct apache_base *base, struct error *ret_error);

#endif
