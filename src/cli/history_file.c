#include "src/cli/history_file.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/cli/command.h"

/* The locked file, or NULL. It must be the user's own: under sudo, HOME may be another user's. */
static FILE *open_history(void)
{
	const char *name = getenv("ZKCLI_HISTORY"), *home = getenv("HOME");
	char *path = name ? mem_strdup(name) : home ? mem_printf("%s/.zkcli_history", home) : NULL;
	int fd = path ? open(path, O_RDWR | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600) : -1;
	FILE *file = NULL;
	struct stat status;

	free(path);
	if (fd < 0)
		return NULL;
	if (fstat(fd, &status) == 0 && S_ISREG(status.st_mode) && status.st_uid == geteuid() &&
	    fchmod(fd, 0600) == 0 && flock(fd, LOCK_EX) == 0)
		file = fdopen(fd, "a+");
	if (!file)
		(void)close(fd); /* nothing was written */
	return file;
}

void history_file_load(void (*take)(const char *line, void *data), void *data)
{
	char *lines[HISTORY_FILE_LINES_MAX] = {0}; /* a ring */
	char line[HISTORY_FILE_LINE_SIZE_MAX + 2];
	FILE *file = open_history();
	size_t count = 0;
	bool rewrites;

	if (!file)
		return;
	for (; fgets(line, sizeof(line), file); count++) {
		free(lines[count % HISTORY_FILE_LINES_MAX]);
		lines[count % HISTORY_FILE_LINES_MAX] = mem_dup(line, strcspn(line, "\n"));
	}
	rewrites = count > HISTORY_FILE_LINES_MAX && ftruncate(fileno(file), 0) == 0;
	for (size_t i = 0; i < HISTORY_FILE_LINES_MAX; i++) {
		char *kept = lines[(count + i) % HISTORY_FILE_LINES_MAX];

		if (kept)
			take(kept, data);
		if (kept && rewrites)
			fprintf(file, "%s\n", kept);
		free(kept);
	}
	(void)fclose(file);
}

/* An unknown command may be a mistyped addauth, or a password that was pasted by mistake. */
static bool may_be_kept(const char *line)
{
	char *name = mem_dup(line, strcspn(line, " \t"));
	bool is_known = command_named(name);

	free(name);
	return is_known && !strstr(line, "addauth") && !strstr(line, "digest") &&
	       !strstr(line, "auth:") && !strchr(line, '\n') &&
	       strlen(line) <= HISTORY_FILE_LINE_SIZE_MAX;
}

void history_file_add(struct bytes line)
{
	char *text = bytes_dup(line);
	FILE *file = may_be_kept(text) ? open_history() : NULL;

	if (file) {
		fprintf(file, "%s\n", text);
		(void)fclose(file);
	}
	free(text);
}
