#include "fs/host/program.h"

#include <string.h>
#include <unistd.h>

#include "src/zk/version.h"

void program_find(struct program *ret_program)
{
	ssize_t size = readlink("/proc/self/exe", ret_program->path, sizeof(ret_program->path) - 1);

	ret_program->path[size > 0 ? size : 0] = '\0';
}

void program_print_status(const struct program *at_start, struct buf *buf)
{
	struct program now;

	buf_printf(buf, "version %s\n", zk_short_version + strlen("zkfs "));
	/* The kernel follows a rename, and appends " (deleted)" after a removal or replacement. */
	program_find(&now);
	if (*at_start->path && *now.path && strcmp(now.path, at_start->path) != 0)
		buf_append_text(buf, "restart_pending yes\n");
}
