#ifndef REPLICA_IO_EXPORT_H
#define REPLICA_IO_EXPORT_H

#include "replica/config/configuration.h"
#include "replica/data/data_summary.h"
#include "replica/store/store.h"
#include "replica/tree/tree.h"
#include "src/zk/zxid.h"

/*
 * Our data as files from which Apache's server, 3.4 to 3.9, starts (apache_data.h): one snapshot,
 * the epochs of a member, and, in a log, what is not known to be committed. Nobody may serve the
 * data meanwhile.
 *
 * data_dir/version-2 and log_dir/version-2 must be empty or missing; each is there as a whole or
 * not at all, that of data_dir last.
 */
int export_data(const struct config *config, const char *data_dir, const char *log_dir,
		struct data_summary *ret_summary, struct error *ret_error);

/* Only check that all of it can be read. This does not load the tree (data_summary.h). */
int export_verify(const struct config *config, struct data_summary *ret_summary,
		  struct error *ret_error);

#endif
