#ifndef T_FUZZ_CORPUS_FOLDERS_H
#define T_FUZZ_CORPUS_FOLDERS_H

#include "src/base/buf.h"

/* Write the first input with that number; false if there is none. */
typedef bool corpus_input_fn(int number, struct buf *input);

corpus_input_fn corpus_takeover; /* for fuzz-takeover.c */
corpus_input_fn corpus_backup;   /* for fuzz-backup.c */
corpus_input_fn corpus_keeper;   /* for fuzz-server.c */

#endif
