#ifndef SERVER_BUCKET_H
#define SERVER_BUCKET_H

#include <stdint.h>

#include "src/base/msec.h"
#include "src/base/prng.h"

/*
 * How much of something may come in a time (BlueThrottle): a bucket of tokens that fills up again,
 * from which everything that comes has to take some.
 *
 * Who always comes when the bucket has just run empty would go without for ever. So chance can turn
 * some away before that: the more, the more often the bucket was found empty, and the fewer, the
 * more often it was full enough.
 */
enum { BUCKET_CERTAIN = 1000000 }; /* shares and chances are in millionths */

struct bucket_config {
	int32_t size;       /* tokens in a full one; 0: everything may come */
	int32_t fill_ms;    /* in which ... */
	int32_t fill_count; /* ... tokens are added */
	int32_t freeze_ms;  /* between two changes of the chance; -1: nothing is left to chance */
	int32_t drop_increase;
	int32_t drop_decrease;
	int32_t full_share; /* of the size, that may be missing where there is enough */
};

struct bucket {
	struct bucket_config config;
	int64_t tokens;
	msec_t filled_ms;
	msec_t changed_ms; /* the chance */
	int32_t drop_chance;
	struct prng prng;
};

void bucket_init(struct bucket *bucket, const struct bucket_config *config, msec_t now_ms,
		 uint64_t seed);
/* False: it may not come. */
bool bucket_take(struct bucket *bucket, int32_t count, msec_t now_ms);

#endif
