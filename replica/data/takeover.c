#include "replica/data/takeover.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/apache/apache_data.h"
#include "replica/data/import.h"
#include "replica/data/takeover_fence.h"
#include "replica/data/takeover_fork.h"
#include "replica/data/takeover_mark.h"
#include "replica/store/data_dir.h"
#include "replica/store/privacy.h"
#include "replica/store/store.h"
#include "replica/store/store_replace.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"

enum plan {
	PLAN_NOTHING,
	PLAN_TAKE,
	/* A member's: what it accepted as an Apache server binds it still. */
	PLAN_TAKE_ACCEPTED_EPOCH,
};

struct takeover {
	const struct config *config;
	bool had_store; /* before this start */
	struct import import;
	const struct store_state *checked; /* of takeover_check, which opens no store */
	struct apache_data data;
	struct apache_end end;     /* of data */
	struct takeover_mark mark; /* as it was found */
	struct takeover_mark now;  /* as it is to be */
	enum plan plan;
	bool replaces;   /* data of ours that was served */
	bool is_by_hand; /* the operator has said that it shall be */
	bool is_import;  /* and it is not this dataDir's version-2 */
};

static bool is_ensemble(const struct takeover *takeover)
{
	return config_is_ensemble(takeover->config);
}

static const struct store_state *own(const struct takeover *takeover)
{
	return takeover->checked ? takeover->checked : store_state(takeover->import.store);
}

static bool has_own_data(const struct takeover *takeover)
{
	return !standing_traits(own(takeover)->standing).is_blank;
}

static bool is_same(const struct takeover_mark *a, const struct takeover_mark *b)
{
	return a->exists == b->exists && a->is_pending == b->is_pending &&
	       a->is_exporting == b->is_exporting && a->zxid == b->zxid &&
	       a->current_epoch == b->current_epoch;
}

bool takeover_has_old_data(const struct config *config)
{
	struct error ignored;
	struct takeover_mark mark;
	struct apache_data data = {0};
	bool is_there;

	if (takeover_mark_read(config->data_dir, &mark, &ignored) < 0 || !mark.exists ||
	    mark.zxid <= 0)
		return false;
	is_there = apache_data_open(&data, config->data_dir, config->data_log_dir, &ignored) == 0 &&
		   apache_data_is_there(&data);
	apache_data_release(&data);
	return is_there;
}

/* ---- refusals ---- */

static int refuse_old(const struct takeover *takeover, struct error *ret_error)
{
	const char *dir = takeover->config->data_dir;

	return error_set(ret_error, -EBADMSG,
			 "%s/zkfs-%d is missing, and %s, up to zxid 0x%" PRIx64
			 ", is older than the data that zkfsd served; to use it anyway: zkfsd "
			 "--import %s %s; to start empty: mv %s %s.old",
			 dir, STORE_FORMAT, takeover->data.snapshot_dir,
			 (uint64_t)takeover->end.zxid, dir, takeover->config->file,
			 takeover->data.snapshot_dir, takeover->data.snapshot_dir);
}

/* The command that moves a folder aside in dataDir and in dataLogDir. The caller frees it. */
static char *move_command(const struct config *config, const char *name)
{
	const char *data = config->data_dir;
	const char *log = config->data_log_dir;

	if (strcmp(data, log) == 0 || !disk_exists_in(log, name))
		return mem_printf("mv %s/%s %s/%s.old", data, name, data, name);
	return mem_printf("mv %s/%s %s/%s.old && mv %s/%s %s/%s.old", data, name, data, name, log,
			  name, log, name);
}

static int refuse_both(const struct takeover *takeover, struct error *ret_error)
{
	const struct config *config = takeover->config;
	char *name = mem_printf("zkfs-%d", STORE_FORMAT);
	char *move_ours = move_command(config, name);
	char *move_apaches = move_command(config, "version-2");

	(void)error_set(ret_error, -EEXIST,
			"Apache's server has served since: %s ends at zxid 0x%" PRIx64
			", %s/%s at 0x%" PRIx64
			"; to continue with Apache's data: %s && zkfsd --import %s %s; to continue "
			"with zkfsd's data: %s",
			takeover->data.snapshot_dir, (uint64_t)takeover->end.zxid, config->data_dir,
			name, (uint64_t)own(takeover)->logged_zxid, move_ours, config->data_dir,
			config->file, move_apaches);
	free(move_apaches);
	free(move_ours);
	free(name);
	return -EEXIST;
}

static int refuse_fork(const struct takeover *takeover, zxid_t zxid, struct error *ret_error)
{
	(void)refuse_both(takeover, ret_error); /* for its advice */
	return error_set(ret_error, -EEXIST,
			 "the histories differ at zxid 0x%" PRIx64
			 ", so choose the same one on all members. %s",
			 (uint64_t)zxid, ret_error->text);
}

/* ---- what to do ---- */

/* As votes are compared: the epoch first. */
static bool ends_above(const struct takeover *takeover, int64_t current_epoch, zxid_t zxid)
{
	if (takeover->end.current_epoch != current_epoch)
		return takeover->end.current_epoch > current_epoch;
	return takeover->end.zxid > zxid;
}

/*
 * Part of what was there when this server served last: old files were removed, or dataLogDir is
 * another now. An Apache server that has begun anew since has written its files since.
 */
static bool is_rest(const struct takeover *takeover)
{
	const struct takeover_mark *mark = &takeover->mark;

	return mark->exists && !mark->is_pending &&
	       !ends_above(takeover, mark->current_epoch, mark->zxid) &&
	       !apache_data_has_changed(&takeover->data, &mark->time);
}

/* Find the end of version-2, and whether it has nothing that is newer than the mark. */
static int compare_with_mark(struct takeover *takeover, bool *ret_is_old, struct error *ret_error)
{
	const struct takeover_mark *mark = &takeover->mark;
	int error = apache_data_find_end(&takeover->data, &takeover->end, ret_error);

	if (error)
		return error;
	takeover->now.current_epoch = takeover->end.current_epoch;
	takeover->now.zxid = takeover->end.zxid;
	if (is_rest(takeover)) {
		takeover->now = *mark;
		takeover->now.is_import = takeover->now.is_exporting = false;
	}
	*ret_is_old = is_rest(takeover) || is_same(mark, &takeover->now) ||
		      (mark->is_exporting && takeover_fence_is_set(takeover->config));
	return 0;
}

static int choose_between(struct takeover *takeover, struct error *ret_error)
{
	zxid_t fork_zxid;

	if (!is_ensemble(takeover))
		return refuse_both(takeover, ret_error);
	fork_zxid = takeover_fork_find(&takeover->data, own(takeover), takeover->mark.zxid);
	if (fork_zxid)
		return refuse_fork(takeover, fork_zxid, ret_error);
	/* A damaged member does not know how far it had come in its epoch. */
	takeover->replaces = ends_above(takeover, own(takeover)->current_epoch,
					standing_traits(own(takeover)->standing).is_given_up
						? INT64_MAX
						: own(takeover)->logged_zxid);
	takeover->plan = takeover->replaces ? PLAN_TAKE : PLAN_TAKE_ACCEPTED_EPOCH;
	log_info("takeover",
		 "Apache's server has served since: its data ends at epoch %" PRId64
		 " zxid 0x%" PRIx64 ", zkfsd's at epoch %" PRId64 " zxid 0x%" PRIx64
		 "; continuing with %s",
		 takeover->end.current_epoch, (uint64_t)takeover->end.zxid,
		 own(takeover)->current_epoch, (uint64_t)own(takeover)->logged_zxid,
		 takeover->plan == PLAN_TAKE ? "Apache's" : "ours");
	return 0;
}

/* version-2 is what it was when this server served last, or part of it. */
static int decide_on_old(const struct takeover *takeover, struct error *ret_error)
{
	if (takeover->had_store || data_dir_may_bootstrap(takeover->config->data_dir))
		return 0;
	if (!is_ensemble(takeover))
		return refuse_old(takeover, ret_error);
	log_warn("takeover",
		 "%s is older than the data that this server had: the server starts empty, without "
		 "a vote",
		 takeover->data.snapshot_dir);
	return 0;
}

/* A server that was started and never used has none, and a vote for nothing is none. */
static bool has_history(const struct takeover *takeover)
{
	return takeover->end.zxid != 0 || takeover->end.current_epoch != 0 ||
	       takeover->end.is_damaged || apache_data_lacks_log(&takeover->data) ||
	       apache_data_has_znodes(&takeover->data);
}

static int decide_on_new(struct takeover *takeover, struct error *ret_error)
{
	const char *apache = takeover->data.snapshot_dir;

	takeover->replaces = takeover->mark.is_replacing;
	if (takeover->mark.is_pending)
		takeover->plan = PLAN_TAKE; /* it was decided on, and is to be finished */
	else if (has_own_data(takeover) && takeover->mark.exists)
		return choose_between(takeover, ret_error);
	else if (has_own_data(takeover))
		/* Nothing tells which is newer: one can have begun anew beside the other. */
		log_warn("takeover",
			 "continuing with zkfsd's own data, up to zxid 0x%" PRIx64
			 "; Apache's data in %s, up to 0x%" PRIx64 ", is left unchanged",
			 (uint64_t)own(takeover)->logged_zxid, apache,
			 (uint64_t)takeover->end.zxid);
	else if (data_dir_may_bootstrap(takeover->config->data_dir))
		log_info("takeover", "%s is not taken over: %s/initialize marks this server as new",
			 apache, takeover->config->data_dir);
	else
		takeover->plan = has_history(takeover) ? PLAN_TAKE : PLAN_TAKE_ACCEPTED_EPOCH;
	return 0;
}

static int refuse_pending(const struct takeover *takeover, struct error *ret_error)
{
	char *ours = data_dir_databases(takeover->config->data_dir);

	(void)error_set(ret_error, -EBADMSG,
			"the takeover of %s was interrupted, and that directory is gone: restore "
			"it, or start without it: mv %s %s.old",
			takeover->data.snapshot_dir, ours, ours);
	free(ours);
	return -EBADMSG;
}

static int refuse_import(const struct takeover *takeover, struct error *ret_error)
{
	const struct config *config = takeover->config;
	char *ours = data_dir_databases(config->data_dir);

	(void)error_set(ret_error, -EBADMSG,
			"an import into %s was interrupted: repeat it with zkfsd --import DIR %s, "
			"or start without it: mv %s %s.old",
			ours, config->file, ours, ours);
	free(ours);
	return -EBADMSG;
}

/* The own store is read only where it matters, as that takes as long as a start. */
static int decide(struct takeover *takeover, struct error *ret_error)
{
	bool is_old;
	int error;

	if (takeover->mark.is_import && takeover->had_store)
		return refuse_import(takeover, ret_error);
	if (takeover->mark.is_import)
		takeover->mark.is_pending = false;
	takeover->now = (struct takeover_mark){.exists = true, .zxid = TAKEOVER_MARK_NOTHING};
	if (!apache_data_is_there(&takeover->data))
		return takeover->mark.is_pending && takeover->had_store
			       ? refuse_pending(takeover, ret_error)
			       : 0;
	error = compare_with_mark(takeover, &is_old, ret_error);
	if (error)
		return error;
	if (is_old)
		return decide_on_old(takeover, ret_error);
	if (takeover->checked)
		return decide_on_new(takeover, ret_error);
	error = import_open(&takeover->import, takeover->config, ret_error);
	if (!error)
		error = import_load(&takeover->import, ret_error);
	return error ? error : decide_on_new(takeover, ret_error);
}

/* A store that can't be reached counts as there: opening it tells why. */
static bool has_store(const char *data_dir)
{
	char *databases = data_dir_databases(data_dir);
	char *state = mem_printf("%s/state.db", databases);
	bool exists = access(state, F_OK) == 0 || errno != ENOENT;

	free(state);
	free(databases);
	return exists;
}

static int open_own(struct takeover *takeover, const struct config *config, struct error *ret_error)
{
	int error;

	takeover->config = config;
	takeover->had_store = has_store(config->data_dir);
	error = apache_data_open(&takeover->data, config->data_dir, config->data_log_dir,
				 ret_error);
	return error ? error : takeover_mark_read(config->data_dir, &takeover->mark, ret_error);
}

static int look(struct takeover *takeover, const struct config *config, struct error *ret_error)
{
	int error = open_own(takeover, config, ret_error);

	if (!error)
		error = takeover_fence_check(config, ret_error);
	return error ? error : decide(takeover, ret_error);
}

/* Apache's files were here at the last start. Without a version-2, its server would start empty. */
static bool has_lost_folder(const struct takeover *takeover)
{
	return takeover->mark.exists && takeover->mark.zxid != TAKEOVER_MARK_NOTHING &&
	       !disk_exists(takeover->data.snapshot_dir);
}

int takeover_open(const struct config *config, struct takeover **ret_takeover, bool *ret_is_due,
		  struct error *ret_error)
{
	struct takeover *takeover = mem_zalloc(sizeof(*takeover));
	int error = look(takeover, config, ret_error);

	if (error) {
		takeover_free(takeover);
		return error;
	}
	*ret_is_due = takeover->plan == PLAN_TAKE || has_lost_folder(takeover) ||
		      !takeover_fence_is_set(config);
	*ret_takeover = takeover;
	return 0;
}

void takeover_free(struct takeover *takeover)
{
	if (!takeover)
		return;
	import_close(&takeover->import);
	apache_data_release(&takeover->data);
	free(takeover);
}

/* ---- doing it ---- */

/* A member gets what it lacks from the others. */
static int check_log(const struct takeover *takeover, struct error *ret_error)
{
	const struct apache_data *data = &takeover->data;

	if (is_ensemble(takeover) || !apache_data_lacks_log(data))
		return 0;
	(void)error_set(ret_error, -EBADMSG,
			"%s has no log: is its disk mounted, and is dataLogDir correct?",
			data->log_dir);
	if (data->snapshot_count == 0)
		return -EBADMSG;
	return error_set(ret_error, -EBADMSG,
			 "%s To start from the snapshot alone: zkfsd --restore %s %s",
			 ret_error->text, data->snapshots[data->snapshot_count - 1].path,
			 takeover->config->file);
}

/* Until the port was taken, Apache's server may have gone on to write. */
static int look_again(struct takeover *takeover, struct error *ret_error)
{
	const struct config *config = takeover->config;
	int error;

	apache_data_release(&takeover->data);
	error = apache_data_open(&takeover->data, config->data_dir, config->data_log_dir,
				 ret_error);
	if (!error)
		error = apache_data_find_end(&takeover->data, &takeover->end, ret_error);
	takeover->now.current_epoch = takeover->end.current_epoch;
	takeover->now.zxid = takeover->end.zxid;
	return error;
}

static int keep_private(const struct takeover *takeover, struct error *ret_error)
{
	const char *targets[] = {takeover->import.data_dir, takeover->import.log_dir};
	const char *sources[] = {takeover->data.snapshot_dir, takeover->data.log_dir};

	for (size_t i = 0; i < 2; i++)
		for (size_t k = 0; k < 2; k++)
			if (privacy_give_to_store(targets[i], sources[k]) < 0 && errno != ENOENT)
				return error_of_file(ret_error, targets[i]);
	return 0;
}

static bool may_be_part(const struct takeover *takeover)
{
	return takeover->is_by_hand || (is_ensemble(takeover) && !takeover->replaces);
}

static int take(struct takeover *takeover, struct error *ret_error)
{
	struct apache_end *end = &takeover->end;
	int error;

	log_info("takeover", "takes over %s", takeover->data.snapshot_dir);
	/* A standalone looks at no epochs, but an ensemble that it becomes part of does. */
	if (!is_ensemble(takeover)) {
		end->current_epoch = number_max(end->current_epoch, zxid_epoch(end->zxid));
		end->accepted_epoch = number_max(end->accepted_epoch, end->current_epoch);
	}
	error = check_log(takeover, ret_error);
	if (!error)
		error = keep_private(takeover, ret_error);
	if (error)
		return error;
	error = import_take(&takeover->import, &takeover->data, may_be_part(takeover), end,
			    ret_error);
	if (!error)
		log_info("takeover", "has taken over everything up to zxid 0x%" PRIx64 "%s",
			 (uint64_t)own(takeover)->logged_zxid,
			 standing_traits(own(takeover)->standing).may_lack_writes
				 ? ", and has no vote: later transactions may be missing"
				 : "");
	return error;
}

/*
 * A member without anything gets all from the others. With data of its own it refuses: it may have
 * acknowledged more as an Apache server.
 */
static int give_up(const struct takeover *takeover, struct error *ret_error)
{
	if (!is_ensemble(takeover) || takeover->replaces || takeover->is_by_hand)
		return -EBADMSG;
	log_error("takeover", "%s", ret_error->text);
	log_warn("takeover", "%s is not taken over: this server starts empty, without a vote",
		 takeover->data.snapshot_dir);
	return 0;
}

/* The mark says meanwhile that what is in the store doesn't count yet. */
static int take_marked(struct takeover *takeover, struct error *ret_error)
{
	const char *data_dir = takeover->config->data_dir;
	struct takeover_mark pending = takeover->now;
	struct error ignored;
	int error;

	pending.is_pending = true;
	pending.is_import = takeover->is_import;
	error = takeover_mark_write(data_dir, &pending, ret_error);
	if (error)
		return error;
	error = take(takeover, ret_error);
	if (error == -EBADMSG)
		error = give_up(takeover, ret_error);
	/* If that fails, the next start tries once more. */
	if (error && !takeover->mark.is_pending)
		(void)takeover_mark_write(data_dir, &takeover->mark, &ignored);
	return error;
}

static int take_staged(struct takeover *takeover, const char *staging, struct error *ret_error)
{
	const struct config *config = takeover->config;
	char *databases = data_dir_databases(staging);
	int error = import_open_staged(&takeover->import, config, staging, ret_error);

	if (!error && privacy_take_from_store(databases, config->data_dir) < 0)
		error = error_of_file(ret_error, databases);
	if (!error)
		error = import_load(&takeover->import, ret_error);
	if (!error)
		error = take(takeover, ret_error);
	import_close(&takeover->import);
	free(databases);
	return error;
}

/*
 * Apache's history may have forked from ours unnoticed, so the served store is kept. After a crash
 * there is either that store or the complete new one, and the next start compares again.
 */
static int take_replacing(struct takeover *takeover, struct error *ret_error)
{
	const struct config *config = takeover->config;
	struct store_replacement replacement;
	int error;

	import_close(&takeover->import);
	error = store_replace_begin(&replacement, config->data_dir, config->data_log_dir,
				    ret_error);
	if (!error)
		error = take_staged(takeover, replacement.staging, ret_error);
	if (!error)
		error = store_replace_commit(&replacement, ret_error);
	if (!error && replacement.data_aside)
		log_warn("takeover", "the data that zkfsd had before is now in %s",
			 replacement.data_aside);
	store_replace_end(&replacement);
	return error;
}

static int take_all(struct takeover *takeover, struct error *ret_error)
{
	int error = takeover->is_by_hand ? 0 : look_again(takeover, ret_error);

	if (error)
		return error;
	takeover->end.accepted_epoch =
		number_max(takeover->end.accepted_epoch, own(takeover)->accepted_epoch);
	return takeover->replaces ? take_replacing(takeover, ret_error)
				  : take_marked(takeover, ret_error);
}

static int take_accepted_epoch(struct takeover *takeover, struct error *ret_error)
{
	int64_t epoch = takeover->end.accepted_epoch;

	return epoch > own(takeover)->accepted_epoch
		       ? import_accept_epoch(&takeover->import, epoch, ret_error)
		       : 0;
}

static int make_folder(const char *path, struct error *ret_error)
{
	int error = data_dir_make(path);

	return error ? error_set(ret_error, error, "%s can't be created: %s", path,
				 strerror(-error))
		     : 0;
}

static int set_fence(const struct takeover *takeover, struct error *ret_error)
{
	int error = !takeover->is_import && has_lost_folder(takeover)
			    ? make_folder(takeover->data.snapshot_dir, ret_error)
			    : 0;

	return error ? error : takeover_fence_set(takeover->config, ret_error);
}

/* Without version-2 there is nothing yet that the mark would guard against. */
static int set_mark(const struct takeover *takeover, struct error *ret_error)
{
	int error;

	if (takeover->plan != PLAN_TAKE && !takeover->mark.is_import &&
	    is_same(&takeover->mark, &takeover->now))
		return 0;
	error = takeover_mark_write(takeover->config->data_dir, &takeover->now, ret_error);
	if (!error || apache_data_is_there(&takeover->data))
		return error;
	log_warn("takeover", "%s", ret_error->text);
	return 0;
}

/*
 * A store that was made for nothing goes: the next start would take it for one that has served, and
 * what is staged in it can have filled the disk.
 */
static void end_import(struct takeover *takeover, int error)
{
	const struct config *config = takeover->config;
	bool is_for_nothing = error && takeover->import.store && !takeover->had_store;

	import_close(&takeover->import);
	if (!is_for_nothing)
		return;
	data_dir_remove_databases(config->data_dir);
	if (strcmp(config->data_log_dir, config->data_dir) != 0)
		data_dir_remove_databases(config->data_log_dir);
}

int takeover_run(struct takeover *takeover, struct error *ret_error)
{
	int error = 0;

	if (takeover->plan == PLAN_TAKE)
		error = take_all(takeover, ret_error);
	else if (takeover->plan == PLAN_TAKE_ACCEPTED_EPOCH)
		error = take_accepted_epoch(takeover, ret_error);
	end_import(takeover, error);
	if (!error)
		error = set_fence(takeover, ret_error);
	return error ? error : set_mark(takeover, ret_error);
}

int takeover_check(const struct config *config, const struct store_state *state,
		   struct error *ret_error)
{
	struct takeover takeover = {.checked = state};
	int error = look(&takeover, config, ret_error);

	if (!error && takeover.replaces)
		error = store_replace_check(config->data_dir, config->data_log_dir, ret_error);
	if (!error && takeover.plan == PLAN_TAKE) {
		error = check_log(&takeover, ret_error);
		if (!error)
			error = import_check(config, &takeover.data, may_be_part(&takeover),
					     &takeover.end, ret_error);
		if (error == -EBADMSG)
			error = give_up(&takeover, ret_error);
	}
	apache_data_release(&takeover.data);
	return error;
}

/* ---- by hand ---- */

/* The end of version-2 in the configuration's own dataDir. */
static int find_now(struct takeover *takeover, struct error *ret_error)
{
	const struct config *config = takeover->config;
	struct apache_data data;
	struct apache_end end = {.zxid = TAKEOVER_MARK_NOTHING};
	int error = apache_data_open(&data, config->data_dir, config->data_log_dir, ret_error);

	if (!error && apache_data_is_there(&data))
		error = apache_data_find_end(&data, &end, ret_error);
	apache_data_release(&data);
	takeover->now = (struct takeover_mark){
		.exists = true, .current_epoch = end.current_epoch, .zxid = end.zxid};
	return error;
}

/* Whether another zkfsd has taken over in that directory, and still has its data there. */
static bool is_superseded(const struct takeover *takeover, const char *dir)
{
	return takeover->is_import && has_store(dir) &&
	       disk_exists_in(takeover->data.snapshot_dir, TAKEOVER_FENCE_NAME);
}

static int check_import(const struct takeover *takeover, const char *dir, struct error *ret_error)
{
	if (!apache_data_is_there(&takeover->data))
		return error_set(ret_error, -ENOENT, "%s has no Apache ZooKeeper data",
				 takeover->data.snapshot_dir);
	if (has_own_data(takeover) && !takeover->mark.is_pending)
		return error_set(ret_error, -EEXIST, "%s/zkfs-%d already holds data",
				 takeover->config->data_dir, STORE_FORMAT);
	if (is_superseded(takeover, dir))
		return error_set(ret_error, -EEXIST,
				 "%s is outdated, because zkfsd has taken over there; to use the "
				 "current data: zkfsd --restore %s %s",
				 takeover->data.snapshot_dir, dir, takeover->config->file);
	return apache_data_require_log(&takeover->data, ret_error);
}

/* With dataDir itself, its logs may be elsewhere. */
static int open_import(struct takeover *takeover, const char *dir, struct error *ret_error)
{
	const struct config *config = takeover->config;
	bool is_own = strcmp(dir, config->data_dir) == 0;
	int error = apache_data_open(&takeover->data, dir, is_own ? config->data_log_dir : dir,
				     ret_error);

	takeover->is_import = !is_own;
	if (!error)
		error = apache_data_find_end(&takeover->data, &takeover->end, ret_error);
	if (!error)
		error = find_now(takeover, ret_error);
	if (!error)
		error = takeover_mark_read(config->data_dir, &takeover->mark, ret_error);
	takeover->replaces = takeover->mark.is_replacing;
	if (!error)
		error = takeover_fence_check(config, ret_error);
	if (!error)
		error = import_open(&takeover->import, config, ret_error);
	if (!error)
		error = import_load(&takeover->import, ret_error);
	return error;
}

int takeover_import(const struct config *config, const char *dir, struct error *ret_error)
{
	struct takeover *takeover = mem_zalloc(sizeof(*takeover));
	int error;

	takeover->config = config;
	takeover->had_store = has_store(config->data_dir);
	takeover->plan = PLAN_TAKE;
	takeover->is_by_hand = true;
	error = open_import(takeover, dir, ret_error);
	if (!error)
		error = check_import(takeover, dir, ret_error);
	if (!error)
		error = takeover_run(takeover, ret_error);
	end_import(takeover, error);
	takeover_free(takeover);
	return error;
}

static int mark_as_old(const struct config *config, struct error *ret_error)
{
	struct takeover takeover = {.config = config};
	int error = find_now(&takeover, ret_error);

	return error ? error : takeover_mark_write(config->data_dir, &takeover.now, ret_error);
}

int takeover_note_restore(const struct config *config, struct error *ret_error)
{
	int error = mark_as_old(config, ret_error);

	return error ? error : takeover_fence_set(config, ret_error);
}

/* ---- the way back ---- */

int takeover_begin_export(const struct config *config, struct error *ret_error)
{
	struct takeover takeover = {.now = {.exists = true, .zxid = TAKEOVER_MARK_NOTHING}};
	bool is_old = true;
	int error = open_own(&takeover, config, ret_error);

	if (!error && apache_data_is_there(&takeover.data))
		error = compare_with_mark(&takeover, &is_old, ret_error);
	if (!error && !is_old)
		error = error_set(ret_error, -EEXIST,
				  "%s already holds data that zkfsd has not taken over",
				  takeover.data.snapshot_dir);
	if (!error)
		error = make_folder(takeover.data.snapshot_dir, ret_error);
	if (!error)
		error = make_folder(takeover.data.log_dir, ret_error);
	if (!error)
		error = takeover_fence_set(config, ret_error);
	takeover.now.is_exporting = true;
	if (!error)
		error = takeover_mark_write(config->data_dir, &takeover.now, ret_error);
	apache_data_release(&takeover.data);
	return error;
}

int takeover_end_export(const struct config *config, struct error *ret_error)
{
	int error = mark_as_old(config, ret_error);

	return error ? error : takeover_fence_remove(config, ret_error);
}
