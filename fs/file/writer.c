#include "fs/file/writer.h"

#include <string.h>

#include "fs/host/process.h"

static void trace_line(struct writer *writer, pid_t opener, pid_t thread)
{
	memset(writer->line, 0, sizeof(writer->line));
	for (int i = 0; i < WRITER_LINE_MAX && thread != opener; i++) {
		struct process process = process_of_thread(thread);

		if (process.group == 0 || process.group == opener)
			break;
		writer->line[i] = process.group;
		thread = process.parent;
	}
}

void writer_note(struct writer *writer, pid_t opener, pid_t thread)
{
	pid_t process = writer->line[0] ? writer->line[0] : opener;
	pid_t before = writer->thread;

	writer->has_closed = false;
	writer->thread = thread;
	if (thread != before && thread != process && !process_has_thread(process, thread))
		trace_line(writer, opener, thread);
	writer->was_opener |= writer->line[0] == 0;
}

bool writer_has_in_line(const struct writer *writer, pid_t process)
{
	for (int i = 0; i < WRITER_LINE_MAX && writer->line[i]; i++) {
		if (writer->line[i] == process)
			return true;
	}
	return false;
}
