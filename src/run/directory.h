#ifndef RUN_DIRECTORY_H
#define RUN_DIRECTORY_H

#include <stddef.h>
#include <stdint.h>

/* What zkrun watch remembers of a tree, for src/run/fingerprint.h. */
struct entry {
	char *name;
	struct directory *directory; /* owned; or NULL */
	uint64_t hash;               /* of the file, and of all below it */
	bool is_due;                 /* it must be examined */
};

enum { DIRECTORY_TICKET_SIZE = 48 };

struct directory {
	uint64_t identity;     /* the entries are valid only while this stays the same */
	uint64_t listed_hash;  /* that of the directory alone, at its listing; 0: list it again */
	struct entry *entries; /* sorted by name */
	size_t entry_count;
	bool has_due;      /* an entry is due */
	uint64_t sum;      /* of the entries' hashes */
	size_t file_count; /* at any depth */
	/* user.zk.journal, from before the first listing; or empty */
	char ticket[DIRECTORY_TICKET_SIZE];
};

/* Free a directory with all below it, and set the pointer to NULL. It may be NULL already. */
void directory_drop(struct directory **directory);

/*
 * Read the names from an O_PATH descriptor. New ones are due, and the others keep their entries.
 * Returns 0, or a negative errno; the directory is empty then.
 */
int directory_list(struct directory *directory, int fd);

/* Make the entry of that name due, if there is one. */
void directory_mark(struct directory *directory, const char *name);

#endif
