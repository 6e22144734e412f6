#include "replica/config/port_note.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/text.h"

#define NOTE   "# server %" PRId64 " keeps its %s client port: "
#define NONE   "none"
#define CLOSED "closed"
#define AT     " at "

static const char *const names[] = {[PORT_PLAIN] = "plain", [PORT_SECURE] = "TLS"};

static char *take_line(char **rest)
{
	char *line = *rest ? strsep(rest, "\n") : NULL;

	return line ? mem_printf("%.*s\n", (int)strcspn(line, "\r"), line) : NULL;
}

void port_notes_read(struct port_notes *notes, const char *text, size_t size)
{
	char *copy = mem_printf("%.*s", (int)size, text);
	char *rest = copy;
	char *first = take_line(&rest);

	port_notes_release(notes);
	if (strstr(first, " keeps its plain ")) {
		notes->plain = first;
		notes->secure = take_line(&rest);
	} else {
		notes->secure = first;
	}
	free(copy);
}

void port_notes_release(struct port_notes *notes)
{
	free(notes->plain);
	free(notes->secure);
	*notes = (struct port_notes){0};
}

char *port_note_make(enum port_kind kind, int64_t myid, const char *host, int port)
{
	if (port < 0)
		return mem_printf(NOTE "%s\n", myid, names[kind],
				  port == PORT_NOTE_CLOSED ? CLOSED : NONE);
	return mem_printf(NOTE "%d" AT "%s\n", myid, names[kind], port, host ? host : "0.0.0.0");
}

static struct noted_port parse_value(const char *value)
{
	struct noted_port port = {.is_noted = true,
				  .is_none = strcmp(value, NONE "\n") == 0,
				  .is_closed = strcmp(value, CLOSED "\n") == 0};
	char *end;
	long number = strtol(value, &end, 10);

	if (number < 0 || number > UINT16_MAX || !text_begins_with(end, AT))
		return port;
	end += strlen(AT);
	port.host = mem_printf("%.*s", (int)strcspn(end, "\n"), end);
	port.number = (int)number;
	return port;
}

struct noted_port port_notes_get(const struct port_notes *notes, enum port_kind kind, int64_t myid)
{
	const char *note = kind == PORT_PLAIN ? notes->plain : notes->secure;
	char *prefix = mem_printf(NOTE, myid, names[kind]);
	struct noted_port port = {0};

	if (note && text_begins_with(note, prefix))
		port = parse_value(note + strlen(prefix));
	free(prefix);
	return port;
}
