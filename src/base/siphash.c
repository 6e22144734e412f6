#include "src/base/siphash.h"

#include <pthread.h>
#include <string.h>
#include <sys/random.h>

static inline uint64_t rotate_left(uint64_t x, int bits)
{
	return (x << bits) | (x >> (64 - bits));
}

static inline void sip_round(struct siphash *s)
{
	s->v0 += s->v1;
	s->v1 = rotate_left(s->v1, 13) ^ s->v0;
	s->v0 = rotate_left(s->v0, 32);
	s->v2 += s->v3;
	s->v3 = rotate_left(s->v3, 16) ^ s->v2;
	s->v0 += s->v3;
	s->v3 = rotate_left(s->v3, 21) ^ s->v0;
	s->v2 += s->v1;
	s->v1 = rotate_left(s->v1, 17) ^ s->v2;
	s->v2 = rotate_left(s->v2, 32);
}

static inline void absorb(struct siphash *s, uint64_t word)
{
	s->v3 ^= word;
	sip_round(s);
	s->v0 ^= word;
}

/* The last word holds what is left of the input and, in its top byte, the length. */
static uint64_t last_word(const uint8_t *at, size_t left, size_t size)
{
	uint64_t word = (uint64_t)size << 56;

	for (size_t i = 0; i < left; i++)
		word |= (uint64_t)at[i] << (8 * i);
	return word;
}

inline void siphash_begin(struct siphash *state, const uint64_t key[2])
{
	*state = (struct siphash){
		.v0 = key[0] ^ 0x736f6d6570736575u,
		.v1 = key[1] ^ 0x646f72616e646f6du,
		.v2 = key[0] ^ 0x6c7967656e657261u,
		.v3 = key[1] ^ 0x7465646279746573u,
	};
}

/* It is inlined so that the state of a plain siphash stays in registers. */
static inline __attribute__((always_inline)) uint64_t hash_more(struct siphash *state,
								const uint8_t *data, size_t size)
{
	struct siphash s = *state;

	for (; size - s.size >= 8; s.size += 8) {
		uint64_t word;

		memcpy(&word, data + s.size, 8);
		absorb(&s, word);
	}
	*state = s;
	absorb(&s, last_word(data + s.size, size - s.size, size));
	s.v2 ^= 0xff;
	for (int i = 0; i < 3; i++)
		sip_round(&s);
	return s.v0 ^ s.v1 ^ s.v2 ^ s.v3;
}

uint64_t siphash_prefix(struct siphash *state, const void *data, size_t size)
{
	return hash_more(state, data, size);
}

uint64_t siphash(const uint64_t key[2], const void *data, size_t size)
{
	struct siphash state;

	siphash_begin(&state, key);
	return hash_more(&state, data, size);
}

static uint64_t process_key[2];

static void draw_process_key(void)
{
	/* Without entropy the hash is only predictable, never wrong. */
	(void)!getrandom(process_key, sizeof(process_key), GRND_NONBLOCK);
}

void siphash_process_key(uint64_t ret_key[2])
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	(void)pthread_once(&once, draw_process_key); /* it has no error with these arguments */
	memcpy(ret_key, process_key, sizeof(process_key));
}
