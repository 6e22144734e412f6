/* These checks cover what heartbeats tell a server (replica/zab/heartbeat.h). */
#include <inttypes.h>

#include "t/sim/check/check-impl.h"

/* Two clocks drift apart by less than this share, and each rounds to milliseconds. */
enum { DRIFT_SHARE = 8, ROUNDING_US = 4000 };

void sim_check_moves(struct sim_check *check, int64_t sid, uint32_t epoch, uint32_t moves_since)
{
	if (!check || check->world->has_failed)
		return;
	if (sim_check_leader(check, epoch) == sid)
		check->epochs[epoch].logs_moves = moves_since != 0;
	for (uint32_t at = moves_since; at != 0 && at <= epoch; at++)
		if (check->epochs[at].leader != 0 && !check->epochs[at].logs_moves)
			sim_fail(check->world,
				 "server %" PRId64 " believes that epoch %u has logged its moves",
				 sid, at);
}

void sim_check_backed(struct sim_check *check, int64_t sid, uint32_t epoch, int64_t backed_us)
{
	if (!check)
		return;
	backed_us -= (check->world->now_us - backed_us) / DRIFT_SHARE + ROUNDING_US;
	for (uint32_t at = epoch + 1; at <= check->established; at++)
		if (check->epochs[at].leader != 0 && check->epochs[at].established_us < backed_us)
			sim_fail(check->world,
				 "server %" PRId64
				 " has a lease of epoch %u from after epoch %u began",
				 sid, epoch, at);
}
