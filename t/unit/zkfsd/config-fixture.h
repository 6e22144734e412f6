#ifndef T_UNIT_CONFIG_FIXTURE_H
#define T_UNIT_CONFIG_FIXTURE_H

#include <stdint.h>

#include "replica/config/configuration.h"

/* What every configuration needs. */
#define MINIMAL "dataDir=/d\nclientPort=2181\n"

/* The text as a zoo.cfg, checked; the caller releases config whatever comes of it. */
int parse(struct config *config, const char *text);
/* Of the server whose myid that is. */
int parse_ensemble(struct config *config, const char *text, int64_t myid);

void expect_error(const char *text, const char *sentence);
void expect_refusal(const char *text, int64_t myid, const char *sentence);

#endif
