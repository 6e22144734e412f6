#include "src/base/workdir.h"

#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/buf.h"
#include "src/base/mem.h"

static char name[PATH_MAX];
static bool is_remembered;
static bool is_needed;

const char *workdir_name(void)
{
	if (!is_remembered && (!getcwd(name, sizeof(name)) || access(name, X_OK) < 0))
		name[0] = '\0';
	return name[0] ? name : NULL;
}

static char *keep_relative(const char *path)
{
	is_needed = true;
	return mem_strdup(path);
}

/* A leading ".." is applied here, because the directory may later be removed or mounted over. */
static char *join(const char *directory, const char *path)
{
	size_t size = strcmp(directory, "/") == 0 ? 0 : strlen(directory);
	size_t dot_count;

	while ((dot_count = strspn(path, ".")) > 0 && dot_count <= 2 &&
	       dot_count == strcspn(path, "/")) {
		if (dot_count == 2 && size > 0)
			size = (size_t)((const char *)memrchr(directory, '/', size) - directory);
		path += dot_count + strspn(path + dot_count, "/");
	}
	return mem_printf("%.*s%s%s", (int)size, directory, *path || size == 0 ? "/" : "", path);
}

char *workdir_path(const char *path)
{
	if (*path == '/' || !*path)
		return mem_strdup(path);
	return workdir_name() ? join(name, path) : keep_relative(path);
}

static char *list_element(const char *path)
{
	/* The dynamic linker expands $ORIGIN. */
	char *absolute = *path == '$' ? mem_strdup(path) : workdir_path(path);

	if (!strchr(absolute, ':'))
		return absolute;
	free(absolute);
	return keep_relative(path);
}

char *workdir_path_list(const char *list)
{
	char *copy = mem_strdup(list), *result;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	for (char *rest = copy; rest;) {
		char *path = list_element(strsep(&rest, ":"));

		buf_printf(&text, "%s%s", path, rest ? ":" : "");
		free(path);
	}
	buf_append(&text, "", 1);
	result = mem_strdup((const char *)text.data);
	buf_release(&text);
	free(copy);
	return result;
}

static void resolve_variables(void)
{
	static const struct {
		const char *name;
		char *(*resolve)(const char *value);
	} variables[] = {
		{"KRB5_CONFIG", workdir_path_list},
		{"KRB5RCACHEDIR", workdir_path},
		{"LD_LIBRARY_PATH", workdir_path_list},
		{"SQLITE_TMPDIR", workdir_path},
		{"SSL_CERT_DIR", workdir_path_list},
		{"SSL_CERT_FILE", workdir_path},
		{"TMPDIR", workdir_path},
	};

	for (size_t i = 0; i < sizeof(variables) / sizeof(*variables); i++) {
		const char *value = getenv(variables[i].name);
		char *resolved = value ? variables[i].resolve(value) : NULL;

		if (resolved)
			(void)setenv(variables[i].name, resolved, 1); /* fails without memory */
		free(resolved);
	}
}

void workdir_init(void)
{
	const char *inherited = getenv(WORKDIR_VARIABLE);

	/* The inherited directory is not accessed, because the mount may hide it. */
	if (inherited && *inherited == '/' &&
	    (!getcwd(name, sizeof(name)) || strcmp(name, "/") == 0 || strcmp(name, inherited) == 0))
		(void)snprintf(name, sizeof(name), "%s", inherited); /* it came from getcwd */
	else
		(void)workdir_name(); /* it sets the name */
	is_remembered = true;
	resolve_variables();
}

void workdir_stay(void)
{
	is_needed = true;
}

void workdir_leave(void)
{
	if (!is_needed)
		(void)!chdir("/"); /* the process also works where it is */
}
