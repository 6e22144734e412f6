#include "fs/request/confine.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/core/place.h"
#include "fs/host/call.h"
#include "fs/request/request.h"
#include "fs/request/timer.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/siphash.h"
#include "src/base/text.h"

/* ---- the form of a target ---- */

struct route {
	bool is_absolute;
	unsigned step_count; /* of ".." before the first name */
	bool turns_back;     /* ".." follows a name or the root */
};

/* The names are appended to path, each after a slash, unless that is NULL. */
static struct route parse_route(struct bytes target, struct buf *path)
{
	const char *at = target.data, *end = at + bytes_size(target);
	struct route route = {.is_absolute = at < end && *at == '/'};
	bool has_name = route.is_absolute;

	while (at < end) {
		const char *slash = memchr(at, '/', (size_t)(end - at));
		struct bytes name = bytes_of(at, (size_t)((slash ? slash : end) - at));

		at = slash ? slash + 1 : end;
		if (name.size == 0 || bytes_equal_text(name, "."))
			continue;
		if (bytes_equal_text(name, "..")) {
			route.turns_back |= has_name;
			route.step_count++;
			continue;
		}
		has_name = true;
		if (path)
			buf_printf(path, "/%.*s", name.size, (const char *)name.data);
	}
	return route;
}

/* ---- whether it stays inside ---- */

/* The names of a target, each after a slash, and a last slash. The caller frees them. */
static char *names_of(struct bytes target)
{
	struct buf path;
	char *names;

	buf_init(&path, SIZE_MAX); /* the target bounds it */
	(void)parse_route(target, &path);
	buf_append_text(&path, "/");
	names = bytes_dup(buf_bytes(&path));
	buf_release(&path);
	return names;
}

/* As caller_mounts_find_path. */
static char *find_absolute(const struct request *request, struct bytes target)
{
	struct fs *fs = request->fs;
	char *names = names_of(target);
	char *found = caller_mounts_find_path(&fs->requests.confinement.mounts, fs->kernel.device,
					      request->caller.thread, names);

	free(names);
	return found;
}

static bool absolute_stays(const struct request *request, struct bytes target)
{
	char *found = find_absolute(request, target);
	bool stays = found != NULL;

	free(found);
	return stays;
}

static const char *prefix_of(enum link_place place)
{
	if (place == LINK_IN_PAST)
		return "/.zkfs/at//";
	return place == LINK_IN_STALE ? "/.zkfs/stale/" : "/";
}

static bool climb_stays(const struct request *request, const char *path, enum link_place place,
			unsigned step_count)
{
	struct fs *fs = request->fs;
	struct buf link;
	bool stays;

	buf_init(&link, SIZE_MAX); /* the path bounds it */
	buf_append_text(&link, prefix_of(place));
	place_append_path(fs, path, &link);
	buf_append(&link, "", 1);
	stays = caller_mounts_allow_climb(&fs->requests.confinement.mounts, fs->kernel.device,
					  request->caller.thread, (const char *)link.data,
					  step_count);
	buf_release(&link);
	return stays;
}

/* Returns 0, or the errno for a path walk. */
static int judge(const struct request *request, const char *path, enum link_place place,
		 struct bytes target)
{
	struct route route = parse_route(target, NULL);

	if (route.turns_back)
		return EACCES;
	if (route.is_absolute)
		return absolute_stays(request, target) ? 0 : EACCES;
	if (route.step_count == 0)
		return 0;
	if (place == LINK_ADRIFT)
		return ESTALE;
	return climb_stays(request, path, place, route.step_count) ? 0 : EACCES;
}

/* ---- links in .zkfs/stale ---- */

/* The view has a .zkfs of its own, with the link local alone. names are those of names_of. */
static bool has_copy_in_view(const char *names)
{
	return !text_begins_with(names, "/.zkfs/") || text_begins_with(names, "/.zkfs/local/");
}

/* How many directories there are between the root and the znode. */
static unsigned depth_of(const struct fs *fs, const char *path)
{
	unsigned depth = 0;

	for (const char *at = path + strlen(fs->root_path) + 1; (at = strchr(at, '/')); at++)
		depth++;
	return depth;
}

/* An absolute target becomes relative, because the view may be mounted by itself. */
static void append_absolute(const struct request *request, unsigned depth, struct bytes target,
			    struct buf *text)
{
	char *found = find_absolute(request, target);

	if (found && has_copy_in_view(found)) {
		int size = (int)strlen(found) - 2; /* without the slashes at its ends */

		for (unsigned i = 0; i < depth; i++)
			buf_append_text(text, "../");
		buf_printf(text, "%.*s", size > 0 ? size : 1, size > 0 ? found + 1 : ".");
	} else {
		buf_append(text, target.data, bytes_size(target));
	}
	free(found);
}

static void append_for_view(const struct request *request, const char *path, struct bytes target,
			    struct buf *text)
{
	struct route route = parse_route(target, NULL);
	unsigned depth = depth_of(request->fs, path);
	char *names;

	if (route.is_absolute && !route.turns_back) {
		append_absolute(request, depth, target, text);
		return;
	}
	names = names_of(target);
	/* The root of the view is two directories below that of the tree. */
	if (!route.turns_back &&
	    (route.step_count > depth || (route.step_count == depth && !has_copy_in_view(names))))
		buf_append_text(text, "../../");
	buf_append(text, target.data, bytes_size(target));
	free(names);
}

/* ---- a target that is only for readlink(2) ---- */

struct withheld {
	uv_timer_t timer;
	struct request *request; /* held */
	int error;
	char *path;
	char *target;
};

static void log_refusal(struct fs *fs, const char *path)
{
	struct confinement *confinement = &fs->requests.confinement;
	uint64_t hash = siphash((const uint64_t[2]){0}, path, strlen(path));
	msec_t now_ms = loop_now_ms(fs->loop);

	if (now_ms >= confinement->logged_until_ms) {
		confinement->logged_until_ms = now_ms + CONFINE_PERIOD_MS;
		confinement->logged_count = 0;
	}
	if (confinement->logged_count == CONFINE_LOGGED_MAX)
		return;
	for (unsigned i = 0; i < confinement->logged_count; i++)
		if (confinement->logged[i] == hash)
			return;
	confinement->logged[confinement->logged_count++] = hash;
	log_warn("link",
		 "%s: this symbolic link was refused, because it may lead out of the mount; the "
		 "option links=any follows every link%s",
		 path,
		 confinement->logged_count < CONFINE_LOGGED_MAX
			 ? ""
			 : ". Such warnings now pause for up to ten minutes");
}

static void end_withheld(struct withheld *withheld)
{
	withheld->request->on_withdraw = NULL;
	request_drop(withheld->request);
	free(withheld->path);
	free(withheld->target);
	uv_close((uv_handle_t *)&withheld->timer, loop_free_data);
}

static void on_withdraw(struct request *request, int error)
{
	end_withheld(request->data);
}

static void answer_by_call(uv_timer_t *timer)
{
	struct withheld *withheld = timer->data;
	struct request *request = withheld->request;
	struct fs *fs = request->fs;
	enum system_call call = caller_mounts_know_threads(&fs->requests.confinement.mounts)
					? call_of_thread(request->caller.thread)
					: CALL_UNKNOWN;

	if (call == CALL_PENDING && loop_now_ms(fs->loop) - request->begun_ms < THREAD_DELAY_MS) {
		timer_start(timer, answer_by_call, 1);
		return;
	}
	if (call == CALL_READLINK) {
		request_reply_data(request, withheld->target, strlen(withheld->target));
	} else {
		if (withheld->error == EACCES)
			log_refusal(fs, withheld->path);
		request_reply_error(request, withheld->error);
	}
	end_withheld(withheld);
}

static void withhold(struct request *request, const char *path, struct bytes target, int error)
{
	struct withheld *withheld = mem_alloc(sizeof(*withheld));

	*withheld = (struct withheld){.request = request_hold(request),
				      .error = error,
				      .path = mem_strdup(path),
				      .target = bytes_dup(target)};
	request->data = withheld;
	request->on_withdraw = on_withdraw;
	timer_init(&withheld->timer, request->fs, withheld);
	answer_by_call(&withheld->timer);
}

void confine_answer(struct request *request, const char *path, enum link_place place,
		    struct bytes target)
{
	struct buf rewritten;
	int error;

	if (request->answered)
		return;
	if (memchr(target.data, '\0', bytes_size(target))) {
		request_reply_error(request, EIO);
		return;
	}
	buf_init(&rewritten, SIZE_MAX); /* the path and the target bound it */
	if (place == LINK_IN_STALE) {
		append_for_view(request, path, target, &rewritten);
		target = buf_bytes(&rewritten);
	}
	error = request->fs->options->follows_any_link ? 0 : judge(request, path, place, target);
	if (error)
		withhold(request, path, target, error);
	else
		request_reply_data(request, target.data, bytes_size(target));
	buf_release(&rewritten);
}
