#include "src/zk/version.h"

#include "src/zk/revision.h"

#define BUILD REVISION ", built on " REVISION_DATE

const char zk_version[] = "3.9.5-zkfs-" PACKAGE_VERSION "-" BUILD;
const char zk_short_version[] = "zkfs " PACKAGE_VERSION "-" REVISION;
const char zk_build[] = BUILD;
