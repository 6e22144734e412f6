#ifndef TREE_PREP_IMPL_H
#define TREE_PREP_IMPL_H

#include "replica/tree/prep.h"
#include "replica/tree/request.h"
#include "replica/tree/txn.h"

/* ---- prep.c ---- */

/* Append a part to the multi that is being made. */
void prep_append_part(struct prep *prep, const struct txn_record *record);

/* ---- prep_grants.c ---- */

void prep_find_granted(struct prep *prep, const struct prep_request *request);
/* Call it before any lookup, so that a refusal does not show whether the znode exists. */
enum zk_code prep_check_grant(struct prep *prep, const struct prep_request *request,
			      const struct request *operation);
bool prep_writes_table(const struct prep *prep, const struct request *operation);
/* This sets next_grants, unless it deletes the table. */
enum zk_code prep_write_table(struct prep *prep, const struct prep_request *request,
			      const struct request *operation, struct txn_record *ret_record);
enum zk_code prep_create_table(struct prep *prep, const struct prep_request *request, int32_t type,
			       struct bytes text, struct txn_record *ret_record);

/* ---- prep_keeper.c ---- */

/*
 * Append the parts that the operation implies, and return its own record. The request has rest_size
 * bytes after this operation.
 */
enum zk_code prep_keeper_part(struct prep *prep, const struct prep_request *request,
			      const struct request *part, size_t rest_size,
			      struct txn_record *ret_record);

/* ---- prep_znode.c ---- */

/* Note that the request has reached the limit, and return code. */
enum zk_code prep_refuse_at(struct prep *prep, enum prep_limit limit, struct bytes path,
			    enum zk_code code);
enum zk_code prep_check_session(const struct prep *prep, const struct prep_request *request);
/* Return ZK_OK, NONODE or NOAUTH. *ret_znode is set unless the result is NONODE. */
enum zk_code prep_find_permitted(struct prep *prep, const struct prep_request *request,
				 struct bytes path, int32_t perms, struct overlay_znode *ret_znode);
/* Return whether the znode can never be deleted. */
bool prep_is_special(struct bytes path);
void prep_put_deleted(struct prep *prep, zxid_t zxid, struct bytes path);
/* Create a persistent child of /zookeeper without any permission, and complete its record. */
enum zk_code prep_put_system_znode(struct prep *prep, const struct prep_request *request,
				   struct txn_create *create);

/* An operation that succeeds changes the overlay, and returns its record. */
enum zk_code prep_create(struct prep *prep, const struct prep_request *request,
			 const struct request_create *create, struct txn_record *ret_record);
enum zk_code prep_delete(struct prep *prep, const struct prep_request *request,
			 const struct zk_path_version_request *delete,
			 struct txn_record *ret_record);
enum zk_code prep_set_data(struct prep *prep, const struct prep_request *request,
			   const struct zk_set_data_request *set, struct txn_record *ret_record);
enum zk_code prep_set_acl(struct prep *prep, const struct prep_request *request,
			  const struct request *operation, struct txn_record *ret_record);
enum zk_code prep_check(struct prep *prep, const struct prep_request *request,
			const struct request *operation, struct txn_record *ret_record);
/* This decides about both parts of a raise, and returns the record of the first. */
enum zk_code prep_raise(struct prep *prep, const struct prep_request *request, struct bytes child,
			int32_t counter, struct txn_record *ret_record);

#endif
