/* The wanted tree is that of another ensemble, of any implementation. It is only read. */
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/source.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

enum { AHEAD = 256 };

struct live_source {
	struct plan_source source;
	const char *server;
	struct session *session;
	bool shows_kinds;
	zxid_t first_zxid; /* before anything was read */
	char *path;
};

/* Each ensemble has its own chroot. The result is valid until the next call. */
static struct bytes path_of(struct live_source *ensemble, const struct plan_znode *znode)
{
	char *inside = bytes_dup(session_path_inside(ensemble->source.plan->shell->session,
						     bytes_of_text(znode->path)));

	free(ensemble->path);
	ensemble->path = session_path(ensemble->session, inside);
	free(inside);
	return bytes_of_text(ensemble->path);
}

static void begin(struct plan_source *source, const struct plan_znode *znode,
		  struct reading *reading)
{
	struct live_source *ensemble = (struct live_source *)source;

	reading_begin_live(reading, ensemble->session, path_of(ensemble, znode),
			   ensemble->shows_kinds);
}

/* A server without a leader answers too, if the user has asked for such servers. */
static int catch_up(struct live_source *ensemble)
{
	struct shell *shell = ensemble->source.plan->shell;
	struct session *own = shell->session;
	int status;

	shell->session = ensemble->session;
	status = past_catch_up(shell);
	shell->session = own;
	return status == SHELL_OK ? status : shell_fail(shell, "Cannot read %s", ensemble->server);
}

static zxid_t last_zxid(const struct live_source *ensemble)
{
	return zk_client_last_zxid(client_session(session_client(ensemble->session)));
}

static bool was_copied(const struct plan_znode *znode)
{
	return znode->wanted.exists && !znode->is_left;
}

static bool is_unchanged(const struct zk_stat *old, struct answer *answer)
{
	struct zk_stat stat = {0};

	if (answer->code == ZK_OK)
		zk_stat_read(&answer->body, &stat);
	return answer->code == ZK_OK && stat.czxid == old->czxid && stat.mzxid == old->mzxid &&
	       stat.cversion == old->cversion && stat.aversion == old->aversion;
}

static int check(struct plan_source *source)
{
	struct live_source *ensemble = (struct live_source *)source;
	struct plan *plan = source->plan;
	const struct plan_znode *changed = NULL;
	struct answer answers[AHEAD];

	if (catch_up(ensemble) != SHELL_OK)
		return shell_fail(plan->shell, "The source may have changed during the copy");
	if (last_zxid(ensemble) == ensemble->first_zxid)
		return SHELL_OK;
	for (size_t i = 0; i < plan->znode_count + AHEAD; i++) {
		struct answer *answer = &answers[i % AHEAD];
		struct zk_request request;

		if (i >= AHEAD && was_copied(&plan->znodes[i - AHEAD])) {
			(void)session_wait(ensemble->session,
					   answer); /* The answer has the code. */
			if (!changed && !is_unchanged(&plan->znodes[i - AHEAD].wanted.stat, answer))
				changed = &plan->znodes[i - AHEAD];
			answer_release(answer);
		}
		if (i < plan->znode_count && was_copied(&plan->znodes[i])) {
			zk_request_exists(&request, path_of(ensemble, &plan->znodes[i]), false);
			session_begin(ensemble->session, &request, answer);
			shell_show_progress(plan->shell, "Checked", i, plan->znode_count);
		}
	}
	if (!changed)
		return SHELL_OK;
	plan_note(plan, changed, "is no longer as it was read");
	return shell_fail(plan->shell,
			  "The source changed during the copy. Stop its writers, and run: %s",
			  plan->command);
}

static void release(struct plan_source *source)
{
	struct live_source *ensemble = (struct live_source *)source;

	session_end(ensemble->session, !session_wait_connected(ensemble->session, 0, false));
	free(ensemble->path);
	free(ensemble);
}

struct plan_source *source_ensemble_new(struct plan *plan, const char *server)
{
	struct session *session = shell_open_other(plan->shell, server);
	struct live_source *ensemble;

	if (!session)
		return NULL;
	ensemble = mem_alloc(sizeof(*ensemble));
	*ensemble = (struct live_source){
		.source = {.plan = plan,
			   .is_foreign = true,
			   .begin = begin,
			   .check = check,
			   .free = release},
		.server = server,
		.session = session,
	};
	if (catch_up(ensemble) != SHELL_OK) {
		release(&ensemble->source);
		return NULL;
	}
	ensemble->first_zxid = last_zxid(ensemble);
	ensemble->shows_kinds = reading_shows_kinds(session);
	plan->knows_kinds &= ensemble->shows_kinds;
	if (!ensemble->shows_kinds)
		(void)shell_fail(
			plan->shell,
			"%s does not show which znodes are containers or have a TTL, so those "
			"become persistent; a copy from its data directory keeps their kinds",
			server);
	return &ensemble->source;
}
