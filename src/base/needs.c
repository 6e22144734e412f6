#include "src/base/needs.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/inherited.h"
#include "src/base/mem.h"
#include "src/base/mount_table.h"
#include "src/base/text.h"
#include "src/base/workdir.h"

enum { LINKS_MAX = 40 /* as in path_resolution(7) */ };

/* A lookup of a path, one name at a time. A name that does not exist counts as a directory. */
struct path_walk {
	char *reached; /* has no symbolic links; "" is the root */
	char *rest;
	int link_count;
};

static void replace(char **field, char *text)
{
	free(*field);
	*field = text;
}

static void go_up(struct path_walk *walk)
{
	char *slash = strrchr(walk->reached, '/');

	if (slash)
		*slash = '\0';
}

static void take_name(struct path_walk *walk)
{
	char *rest = walk->rest;
	const char *name = strsep(&rest, "/");

	if (strcmp(name, "..") == 0)
		go_up(walk);
	else if (*name && strcmp(name, ".") != 0)
		replace(&walk->reached, mem_printf("%s/%s", walk->reached, name));
	replace(&walk->rest, mem_strdup(rest ? rest : ""));
}

static void follow_link(struct path_walk *walk)
{
	char target[PATH_MAX];
	ssize_t size = readlink(walk->reached, target, sizeof(target));

	if (size <= 0)
		return;
	walk->link_count++;
	replace(&walk->rest, mem_printf("%.*s/%s", (int)size, target, walk->rest));
	if (target[0] == '/')
		walk->reached[0] = '\0';
	else
		go_up(walk);
}

bool needs_is_hidden(const char *mount_point, const char *path)
{
	struct path_walk walk = {.reached = mem_strdup(""), .rest = workdir_path(path)};
	struct mount_table mounts;
	bool is_hidden = false;

	if (walk.rest[0] != '/') /* the working directory has no usable name */
		replace(&walk.rest, mem_printf("/proc/self/cwd/%s", path));
	mount_table_init(&mounts);
	while (!is_hidden && walk.rest[0] && walk.link_count <= LINKS_MAX) {
		const char *place;

		take_name(&walk);
		place = walk.reached[0] ? walk.reached : "/";
		is_hidden = strcmp(place, mount_point) == 0 ||
			    mount_table_propagates(&mounts, mount_point, place);
		if (!is_hidden)
			follow_link(&walk);
	}
	mount_table_release(&mounts);
	free(walk.reached);
	free(walk.rest);
	return is_hidden;
}

static void keep_descriptor(const char *path, const char *prefix)
{
	if (text_begins_with(path, prefix))
		inherited_keep((int)strtol(path + strlen(prefix), NULL, 10));
}

void needs_add(struct needs *needs, const char *what, const char *path)
{
	if (!path || !*path)
		return;
	keep_descriptor(path, "/dev/fd/");
	keep_descriptor(path, "/proc/self/fd/");
	if (needs->is_hidden || !needs->mount_point || !needs_is_hidden(needs->mount_point, path))
		return;
	needs->is_hidden = true;
	error_set(&needs->why, -EDEADLK,
		  "%s %s would be hidden, because its path leads inside the mount at %s; use "
		  "another path or another mount point",
		  what, path, needs->mount_point);
}

void needs_add_in(struct needs *needs, const char *what, const char *directory, const char *name)
{
	char *path = directory && *directory ? mem_printf("%s/%s", directory, name) : NULL;

	needs_add(needs, what, path);
	free(path);
}

void needs_add_list(struct needs *needs, const char *what, const char *list)
{
	char *copy = list ? mem_strdup(list) : NULL;

	for (char *rest = copy; rest;)
		needs_add(needs, what, strsep(&rest, ":"));
	free(copy);
}
