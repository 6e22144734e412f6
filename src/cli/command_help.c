/* help: the list of the commands, or what one of them does. */
#include <string.h>

#include "src/cli/command.h"

#define STAT  "  -s          also print the znode's Stat\n"
#define WATCH "  -w          set a watch, which reports the next change\n"
#define IF    "  -v VERSION  fail unless the znode has this version\n"
#define INPUT "  -i          read the value from standard input, instead of data\n"
#define PLAN  "  -n          print the plan with the differences, and change nothing\n"
#define QUOTA                                                                                      \
	"  -n, -b      the soft limit on znodes or bytes: the server logs a warning\n"             \
	"  -N, -B      the hard limit on znodes or bytes: the server refuses the write\n"

static const char *const descriptions[][2] = {
	{"addWatch", "Reports every change of a znode, by default with all znodes below it.\n"},
	{"addauth", "Adds an identity to the session, as in: addauth digest user:password\n"},
	{"apply",
	 "Makes a subtree equal to a local directory, in one transaction. Skips .git.\n" PLAN
	 "  --check     change nothing; exit with 1 if they differ, and 2 after an error\n"
	 "  --delete    also remove the znodes that the directory lacks\n"
	 "  --exclude   leave this subtree, or names like this pattern, alone; can be repeated\n"
	 "  --force     continue although it takes several transactions\n"},
	{"close", "Closes the session. Its ephemeral znodes are deleted.\n"},
	{"compare", "Lists the znodes that differ between the servers in -server.\n"},
	{"config", "Prints the members of the ensemble.\n"
		   "  -c          print only the version and the connect string\n" STAT WATCH},
	{"connect", "Closes the session and opens a new one, by default with the same servers.\n"},
	{"create", "Creates a znode.\n"
		   "  -s          append a sequence number to the name\n"
		   "  -e          ephemeral: deleted when the session ends\n"
		   "  -c          container: deleted after its last child\n"
		   "  -t TTL      deleted after TTL milliseconds without a change\n" INPUT},
	{"delete", "Deletes a znode that has no children.\n" IF},
	{"deleteall", "Deletes a znode and everything below it.\n"
		      "  -b COUNT    znodes per transaction (1000)\n"},
	{"delquota", "Removes one limit of a subtree's quota, or all of them.\n" QUOTA},
	{"digest", "Reads a password and prints user:hash, for superDigest or a digest ACL.\n"
		   "  -a NAME     the server's digestAlg (SHA1)\n"},
	{"erase",
	 "Removes the old values of a path, and of all below it, from the history of every\n"
	 "server. It keeps the present values. Only the super user may do that, or root\n"
	 "or the server's user on a server's machine.\n"
	 "It also erases the other names that renames gave those values, and swap files.\n"
	 "  -n          only print the paths\n"},
	{"get", "Prints the value of a znode.\n"
		"  -b          in base64\n"
		"  -x          as a hex dump\n" STAT WATCH},
	{"getAcl", "Prints the ACL of a znode.\n" STAT},
	{"getAllChildrenNumber", "Counts the znodes below a path, at any depth.\n"},
	{"getEphemerals", "Lists the session's ephemeral znodes whose paths have this prefix.\n"},
	{"grant", "Gives rights, as in: grant web1 read /config register /services/web\n"
		  "The rights read, register and write take paths; admin and member take none.\n"
		  "A name is a certificate's CN, sasl:USER, digest:USER:HASH or user:USER.\n"
		  "  --force     even to a revoked name, whose old key then works again\n"},
	{"grants", "Lists all grants for an administrator, and otherwise your own.\n"
		   "  -enforce    close an open ensemble; first lists who would lose access\n"
		   "  -open       remove all grants and revocations, so that only ACLs apply\n"
		   "  --force     do it; without this option, these two change nothing\n"},
	{"handover", "Moves the leadership to that server, or to any follower that is in sync.\n"
		     "Only the super user or an administrator may do that.\n"},
	{"help", "Lists the commands, or describes one.\n"},
	{"history", "Prints the last commands of this run, with their numbers for redo.\n"},
	{"listquota", "Prints the quota of a subtree, and its current usage.\n"},
	{"log", "Lists the changes of a znode, newest first, even if it was deleted: zxid, time,\n"
		"operation, size, path and author.\n"
		"  -R          also of everything below the path\n"
		"  -p          show the differences of text values and ACLs\n"
		"  -n count    only the newest changes\n"
		"  --since when  only the changes after a zxid, a time or an age\n"
		"  --json      one JSON object for each change\n"},
	{"ls", "Lists the children of a znode.\n"
	       "  -R          list everything below the path\n" STAT WATCH},
	{"multi", "Commits the lines of standard input as one transaction: zkcli multi <FILE\n"
		  "  check [-v VERSION] PATH  require that the znode exists, with this version\n"
		  "  create, set, delete      as the commands, without -i\n"},
	{"printwatches", "Turns the printing of watch events on or off.\n"},
	{"quit", "Closes the session and exits.\n"},
	{"reconfig", "Changes the members of the ensemble. Start a new server before you add it.\n"
		     "  -add, -remove    the servers that join, and the IDs of those that leave\n"
		     "  -members, -file  the complete new list\n"
		     "  -v VERSION       fail unless the configuration has this version\n"},
	{"redo", "Runs a command from the history again.\n"},
	{"removewatches", "Removes this session's watches from a znode.\n"
			  "  -c, -d      only child watches, or data watches\n"
			  "  -p, -r      only persistent watches, or recursive ones\n"
			  "  -a          all watches\n"
			  "  -l          even if no server can be reached\n"},
	{"replaceId",
	 "Replaces an identity in all ACLs of a subtree, and keeps its permissions.\n"},
	{"revert",
	 "Makes a subtree what it was at a zxid (0x1a), a time (2026-12-24T18:00:00Z) or an\n"
	 "age (90s, 10m, 2h, 1d). Ephemeral znodes are left alone.\n" PLAN
	 "  --from      take it from a backup, a data directory, or the ensemble HOST:PORT\n"
	 "  --missing   only bring back deleted znodes, whatever other clients are "
	 "writing\n"
	 "  --exclude   leave this subtree alone; can be repeated\n"
	 "  --force     continue although a sequence number may repeat, or a file become "
	 "readable\n"},
	{"revoke", "Takes all rights from each name, and closes its connections.\n"
		   "With paths, admin or member after a name, removes only those rows.\n"},
	{"set", "Replaces the value of a znode.\n"
		"  -b          the value is given in base64\n" INPUT STAT IF},
	{"setAcl", "Replaces the ACL of a znode by scheme:id:permissions[,...], with permissions\n"
		   "from cdrwa: create, delete, read, write, admin.\n"
		   "  -D          drop the type, mode, owner and times that a mount has stored\n"
		   "  -R          also for everything below the path\n"
		   "  -v VERSION  fail unless the ACL has this version\n" STAT},
	{"setquota", "Limits the size of a subtree.\n" QUOTA},
	{"shed",
	 "Closes connections until the servers have about equally many. With a percentage,\n"
	 "closes that share of one server's. Sessions survive. Needs all permissions on /.\n"
	 "From another machine, log in as the super user or as a user in that ACL.\n"},
	{"stat", "Prints the versions, times and zxids of a znode.\n" WATCH},
	{"status", "Prints the health of the ensemble and of each member, even without a quorum.\n"
		   "Exits with 0 if healthy, 1 if degraded or unknown, and 2 if not serving.\n"
		   "  --json      as a JSON object\n"},
	{"sync", "Waits until the server has caught up with the leader.\n"},
	{"top", "Shows the requests of the last minute by subtree, client address and session,\n"
		"added up over all servers of the connect string.\n"
		"  -n rows     so many rows in each table; the default is 10\n"},
	{"undo",
	 "Inverts these transactions, unless a later one has changed the same znodes.\n" PLAN
	 "  --force     also undo those later changes\n"},
	{"version", "Prints the version of ZooKeeper that this shell implements.\n"},
	{"whoami", "Prints the identities that the server knows for this session.\n"},
};

static void describe(struct buf *out, const struct command *command)
{
	buf_printf(out, "%s %s\n", command->name, command->usage);
	if (command->instead && *command->instead)
		buf_printf(out, "%s\n", command->instead);
	for (size_t i = 0; i < sizeof(descriptions) / sizeof(*descriptions); i++)
		if (strcmp(descriptions[i][0], command->name) == 0)
			buf_append_text(out, descriptions[i][1]);
}

int command_help(struct shell *shell, const struct arguments *arguments)
{
	const char *name = arguments->operands[0];
	const struct command *command = name ? command_named(name) : NULL;

	if (name && !command)
		return shell_fail(shell, "help: there is no command %s", name);
	if (command)
		describe(&shell->out, command);
	for (command = commands; !name && command->name; command++)
		if (!command->instead)
			buf_printf(&shell->out, "%s %s\n", command->name, command->usage);
	shell_print(shell);
	return SHELL_OK;
}
