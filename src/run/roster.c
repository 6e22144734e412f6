#include "src/run/roster.h"

#include <string.h>

void roster_add(struct roster *roster, const struct proc_process *process)
{
	for (size_t i = 0; i < roster->count; i++) {
		if (strcmp(roster->programs[i].first.name, process->name) == 0) {
			roster->programs[i].process_count++;
			return;
		}
	}
	if (roster->count == ROSTER_PROGRAMS_MAX)
		roster->omitted_count++;
	else
		roster->programs[roster->count++] = (struct roster_program){*process, 1};
}

void roster_format(const struct roster *roster, struct buf *text)
{
	for (size_t i = 0; i < roster->count; i++) {
		const struct roster_program *program = &roster->programs[i];
		const char *name = program->first.name;

		buf_printf(text, "%s%s (pid %d", i > 0 ? ", " : "",
			   *name ? name : "a hidden process", (int)program->first.pid);
		if (program->process_count > 1)
			buf_printf(text, " and %zu more", program->process_count - 1);
		buf_append_text(text, ")");
	}
	if (roster->omitted_count > 0)
		buf_printf(text, ", and %zu other processes", roster->omitted_count);
}
