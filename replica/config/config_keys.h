#ifndef REPLICA_IO_CONFIG_KEYS_H
#define REPLICA_IO_CONFIG_KEYS_H

#include <limits.h>
#include <stddef.h>

/*
 * Every key that ZooKeeper 3.10 knows, and what is done with it here:
 *
 *	NUMBER	an int of struct config, within bounds
 *	LONG	an int64_t
 *	DURATION an int64_t, in milliseconds: a number with ms, s, m, h or d, or 0
 *	SIZE	an int64_t, in bytes: a number, or one with K, M, G or T (powers of 1024)
 *	SHARE	an int of struct config, in millionths: from 0 to 1, with a point
 *	BOOLEAN	a bool
 *	TEXT	a string
 *	WORDS	a string, of four-letter words
 *	LIST	all keys of that beginning, in a list: a later value of the same key replaces it
 *		(value: the words that are supported; NULL: any text)
 *	FIXED	some values are supported, and anything else is an error
 *	IGNORED	tunes parts that only the Java server has; silently accepted
 *	ABSENT	something this version lacks, and that nobody's safety hangs on:
 *		accepted, with a warning that says what happens instead
 *	REFUSED	something this version lacks and that somebody relies on: an
 *		error, unless its value switches it off
 *
 * An ABSENT key whose value asks for what this server does anyway gets no warning.
 *
 * A strict check fails for an unknown key, for an ABSENT key that gets a warning, and for a key
 * that only matches the '*' of an IGNORED one: a later ZooKeeper may use it for its security.
 *
 * A SYSTEM key is a system property in Java: -D sets it too.
 */
enum config_kind {
	CONFIG_NUMBER,
	CONFIG_LONG,
	CONFIG_DURATION,
	CONFIG_SIZE,
	CONFIG_SHARE,
	CONFIG_BOOLEAN,
	CONFIG_TEXT,
	CONFIG_WORDS,
	CONFIG_LIST,
	CONFIG_FIXED,
	CONFIG_IGNORED,
	CONFIG_ABSENT,
	CONFIG_REFUSED,
};

/* How Apache's server reads a boolean. Each key has its own way there. */
enum config_reading {
	CONFIG_AS_IT_IS, /* no boolean */
	CONFIG_STRICT,   /* true or false, in any case; else an error (QuorumPeerConfig) */
	CONFIG_IF_TRUE,  /* on by true, in any case (Boolean.parseBoolean) */
	CONFIG_IF_YES,   /* on by yes alone */
	CONFIG_IF_NO,    /* off by no alone */
};

struct config_key {
	const char *name; /* one that ends in '*' stands for all that begin so */
	enum config_kind kind;
	enum config_reading reading;
	bool is_system;
	bool is_secret;  /* TEXT: its value is shown to nobody */
	bool is_bent;    /* NUMBER: a value out of bounds is taken for the bound, with a warning */
	bool is_lenient; /* NUMBER, LONG: other text only gets a warning, as in earlier releases */
	size_t offset;   /* of the field in struct config */
	int min;
	int max;
	/*
	 * Words, with blanks between them. FIXED, LIST: what is supported; ABSENT: what this server
	 * does anyway. For a boolean, true or false. IGNORED, with a '*': the endings that are
	 * known to be harmless.
	 */
	const char *value;
	const char *instead; /* ABSENT: what happens here; may be NULL */
};

/* NULL for a key that nobody knows. "zookeeper.k" finds the SYSTEM key k. */
const struct config_key *config_key_find(const char *name);

/* All of them, in the order of the table; NULL behind the last. */
const struct config_key *config_key_at(size_t index);
size_t config_key_index(const struct config_key *key);

/* The known key that was probably meant by a name that nobody knows; NULL if none is like it. */
const char *config_key_guess(const char *name);

#endif
