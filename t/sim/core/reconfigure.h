#ifndef T_SIM_CORE_RECONFIGURE_H
#define T_SIM_CORE_RECONFIGURE_H

#include "src/zk/zxid.h"
#include "t/sim/world/host.h"

/* Ask a leader, a core, for that configuration. 0: it can't now, or refuses; else the zxid. */
zxid_t sim_reconfigure(struct sim_host *leader, const char *server_lines);

#endif
