#ifndef CLI_COMMAND_H
#define CLI_COMMAND_H

#include "src/cli/arguments.h"
#include "src/cli/shell.h"
#include "src/client/ensemble_query.h"

/*
 * The shell's commands: one row of a table and one small function each. A function gets options and
 * operands that fit its usage, prints what it has to say, and returns a status.
 */
typedef int command_function(struct shell *shell, const struct arguments *arguments);

struct command {
	const char *name;
	const char *usage;   /* behind the name */
	const char *details; /* lines below it where it was used wrongly; or NULL */
	const struct option *options;
	const char *choice; /* one of the options is needed: what they are; or NULL */
	size_t operands_min;
	size_t operands_max;
	const char *instead_of_operand; /* With this option, the maximum is one less; or NULL. */
	bool has_watch_operand;         /* The second operand is the old form of -w. */
	command_function *run;
	bool writes;         /* It can change the tree or the ensemble, */
	const char *dry_run; /* except with this option; or NULL */
	bool needs_admin;    /* in a closed ensemble */
	bool is_local;       /* needs no session */
	bool is_offline;     /* as the only command, it needs no connection */
	bool is_extension;   /* Apache's shell lacks it, and so does the list after a mistake */
	const char *instead; /* a name of before 3.5: what to use now. Help leaves it out */
};

int command_run(struct shell *shell, const struct words *words);

/* The table, by name; a row without a name ends it. */
extern const struct command commands[];

const struct command *command_named(const char *name); /* or NULL */

/* command_help.c, command_digest.c */
command_function command_help, command_digest;
/* command_session.c */
command_function command_addauth, command_close, command_connect, command_history,
	command_printwatches, command_quit, command_redo, command_version, command_whoami;
/* command_znode.c */
command_function command_create, command_delete, command_deleteall, command_get, command_ls,
	command_ls2, command_get_all_children_number, command_get_ephemerals, command_set,
	command_stat, command_sync;
/* multi.c */
command_function command_multi;
/* command_acl.c */
command_function command_get_acl, command_set_acl, command_replace_id;
/* command_quota.c */
command_function command_delquota, command_listquota, command_setquota;
/* command_watch.c */
command_function command_add_watch, command_removewatches;
/* Each has a file of its name. */
command_function command_apply, command_erase, command_log, command_revert, command_undo;
/* command_compare.c */
command_function command_compare;
/* command_grants.c */
command_function command_grant, command_grants, command_revoke;
/* command_top.c */
command_function command_top;
/* command_config.c */
command_function command_config, command_reconfig;
/* command_ensemble.c */
command_function command_handover, command_status;
/* command_shed.c */
command_function command_shed;

/* ---- what they share ---- */

int command_fail_usage(struct shell *shell, const struct command *command);

/* All of standard input, unless commands come from there. Release the buffer in any case. */
int command_read_input(struct shell *shell, struct buf *ret_input);

/*
 * The version in that option, or -1 (any). False, once it was said what is wrong.
 */
bool command_version_option(struct shell *shell, const char *text, int32_t *ret_version);

/* "world:anyone:r,..." as Apache's shell takes it: if an entry can't be read, the ACL is empty. */
void command_acls(struct shell *shell, const char *text, struct buf *encoded,
		  struct zk_acls *ret_acls);

/* The ACL that gives everybody those permissions. It points into memory, which is emptied. */
struct zk_acls command_world_acls(int32_t perms, struct buf *memory);
/* Whether the ACL lets everybody read. */
bool command_is_public(const struct zk_acls *acls);

/* Whether the server is a zkfsd, which may be sent extensions that others would not ignore. */
bool command_is_zkfsd(struct session *session);

/* Both take a whole path. The second is false if it has no quota that can be read. */
struct quota;
bool command_exists(struct shell *shell, struct bytes path);
bool command_read_quota(struct shell *shell, struct bytes path, struct quota *ret_limits,
			struct quota *ret_used);

/* If a create with these flags has failed because the servers allow no TTL, name the key. */
void command_explain_ttl(struct shell *shell, int32_t code, int32_t flags);

/* Print the Stat that the answer to a set or a setAcl is. */
void command_print_stat(struct shell *shell, struct answer *answer);

/* Ask the servers of a connect string for their view, which the caller releases. */
struct ensemble_result command_survey(struct shell *shell, const char *server);

#endif
