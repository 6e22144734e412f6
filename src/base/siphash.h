#ifndef BASE_SIPHASH_H
#define BASE_SIPHASH_H

#include <stddef.h>
#include <stdint.h>

/*
 * SipHash-1-3 (Aumasson, Bernstein: "SipHash: a fast short-input PRF", 2012),
 * a keyed hash for tables whose keys a stranger may choose.
 */
uint64_t siphash(const uint64_t key[2], const void *data, size_t size);

/* The state lets a caller hash ever longer prefixes of one text in linear time. */
struct siphash {
	uint64_t v0, v1, v2, v3;
	size_t size; /* So many bytes are absorbed. */
};

void siphash_begin(struct siphash *state, const uint64_t key[2]);
/* Return the hash of the first size bytes. The size must not be less than in the last call. */
uint64_t siphash_prefix(struct siphash *state, const void *data, size_t size);

/*
 * The key of this process, drawn at the first call; from any thread. It differs
 * from run to run, so nothing that can be observed may depend on a hash.
 */
void siphash_process_key(uint64_t ret_key[2]);

#endif
