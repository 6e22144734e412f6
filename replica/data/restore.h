#ifndef REPLICA_IO_RESTORE_H
#define REPLICA_IO_RESTORE_H

#include <stddef.h>
#include <stdint.h>

#include "replica/config/configuration.h"
#include "replica/store/store.h"

/*
 * zkfsd --restore and --recover: a stopped server starts a new history from older data.
 *
 * Everything that happened after that data is lost, and clients and other servers may still
 * remember it. So the new history
 *
 *  - begins RESTORE_EPOCH_MARGIN epochs above the highest that the source or this server knows.
 *    Clients refuse to go back in zxids, and a reconfig needs a higher zxid than the last;
 *  - has no session and no ephemeral, so that no client keeps a lock or a watch;
 *  - keeps the revocations of this server's data (restored_grants.h);
 *  - has an identity (replica/quorum/identity.h), by which servers with other data stay out.
 *
 * An observer can't found an ensemble. A restore leaves it empty, and the voters supply its data.
 */
enum {
	/* Epochs end at INT32_MAX, and each later election needs one. */
	RESTORE_EPOCH_MAX = INT32_MAX - 1000000,
};

struct restore_request {
	const char *source; /* as restore_source_load takes it; NULL: the server's own data */
	int64_t epoch_min;  /* from the operator; 0: none */
};

struct restore_report {
	/* The source as it was. */
	zxid_t zxid;
	zxid_t last_zxid; /* These two are those of struct restore_source. */
	struct error flaw;
	msec_t time_ms;
	size_t znode_count;
	size_t session_count;
	/* The result of the restore. */
	size_t removed_count; /* ephemerals */
	int64_t epoch;
	char *data_aside; /* where the former data is; NULL: there was none */
	char *log_aside;
	char *grants; /* lines about the grants (restored_grants.h); it may be NULL */
	bool is_closed;
};

/* dataDir and dataLogDir must exist. Release the report after a failure too. */
int restore_run(const struct config *config, const struct restore_request *request,
		struct restore_report *ret_report, struct error *ret_error);
void restore_report_release(struct restore_report *report);

#endif
