#include "fs/host/author.h"

#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

#include "fs/host/new_calls.h"
#include "src/base/msec.h"
#include "src/zk/caller.h"

enum { NAMES_KEPT_MS = 1000 };

void author_cache_init(struct author_cache *cache)
{
	*cache = (struct author_cache){.knows_threads = process_ids_match_proc()};
}

void author_cache_release(struct author_cache *cache)
{
	if (cache->process)
		(void)close(cache->comm); /* nothing was written */
	cache->process = 0;
}

/* The file stays open, because opening it would add several percent to each write. */
static bool read_program(const struct author_cache *cache, struct author *author)
{
	ssize_t size = pread(cache->comm, author->program, sizeof(author->program), 0);

	if (size > 0)
		author->program[size - 1] = '\0'; /* It was the newline. */
	return size > 0;
}

struct author author_find(struct author_cache *cache, const struct viewer *caller)
{
	struct author author = {.is_known = true, .user = caller->user};
	pid_t process = cache->process;

	if (!cache->knows_threads || caller->thread == 0)
		return author;
	if ((caller->thread == process || process_has_thread(process, caller->thread)) &&
	    read_program(cache, &author))
		return author;
	author_cache_release(cache);
	process = viewer_resolve(caller).process;
	cache->comm = open(process_path(process, "comm").text, O_RDONLY | O_CLOEXEC);
	if (cache->comm >= 0) {
		cache->process = process;
		(void)read_program(cache, &author); /* or the program stays unknown */
	}
	return author;
}

static void read_names(struct author_names *names, uid_t user)
{
	int root = open("/", O_PATH | O_CLOEXEC);
	int fd = new_openat2_beneath(root, "etc/passwd", O_RDONLY | O_CLOEXEC);
	FILE *file = fd < 0 ? NULL : fdopen(fd, "r");
	const struct passwd *entry = NULL;

	*names = (struct author_names){.user = user, .until_ms = msec_monotonic() + NAMES_KEPT_MS};
	while (file && (entry = fgetpwent(file)) && entry->pw_uid != user)
		continue;
	/* A long name is cut, and nothing was written to the files. */
	if (entry)
		(void)snprintf(names->user_name, sizeof(names->user_name), "%s", entry->pw_name);
	else
		(void)snprintf(names->user_name, sizeof(names->user_name), "%u", (unsigned)user);
	(void)gethostname(names->host, sizeof(names->host) - 1);
	if (fd >= 0)
		(void)(file ? fclose(file) : close(fd));
	if (root >= 0)
		(void)close(root);
}

void author_sign(struct author_cache *cache, const struct author *author,
		 struct zk_request *request)
{
	struct author_names *names =
		&cache->names[author->user % (sizeof(cache->names) / sizeof(cache->names[0]))];

	if (!author->is_known)
		return;
	if (names->user != author->user || msec_monotonic() >= names->until_ms)
		read_names(names, author->user);
	zk_caller_format(&request->caller, names->host, names->user_name, author->program);
}
