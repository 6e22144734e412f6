#ifndef ZAB_RELEASE_H
#define ZAB_RELEASE_H

#include "src/base/bytes.h"

/*
 * This release forms an ensemble with the previous release of zkfsd, and with all later ones.
 *
 * Any other zkfsd is unsupported. It must not pass for Apache's server, whose data is not checked.
 * So the election neither counts it nor sends it votes (zab/election.h), a leader drops its link
 * (zab/leader_handshake.c), and no learner follows it (zab/role.c).
 *
 * A version is "zkfs 1.3.0" and any further text (src/zk/version.h).
 */
#define RELEASE_OLDEST_PEER "1.3.0"

#define RELEASE_ADVICE                                                                             \
	"Upgrade all members to " RELEASE_OLDEST_PEER " first, or stop them all and upgrade them " \
	"together"

bool release_is_supported(struct bytes version);
/* Both are false for Apache's server, and for an empty version. */
bool release_is_unsupported(struct bytes version);
/* Return an unsupported version for a zkfsd that is refused: its own, or a stand-in. */
struct bytes release_name_of_refused(struct bytes version);

#endif
