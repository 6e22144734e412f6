#ifndef REPLICA_CONFIG_PORT_NOTE_H
#define REPLICA_CONFIG_PORT_NOTE_H

#include <stddef.h>
#include <stdint.h>

/*
 * A reconfig can give a server a line that it does not obey: the server is TLS-only, it can't
 * listen there, or it would have no client port left. The stored lines must equal the ensemble's,
 * so the server begins its dynamic file with notes, which other programs take for comments:
 *
 *	# server 4 keeps its plain client port: none
 *	# server 4 keeps its TLS client port: 2281 at 0.0.0.0
 *
 * A port that the line has dropped gets the note "closed". A read-only zoo.cfg may still name that
 * port, and the note keeps it from opening again.
 *
 * At a start, a note takes the place of that part of the line. A part without a note was written by
 * an operator, or was obeyed when it was stored. The plain note is the first line of the file, and
 * the TLS note follows it or takes its place.
 */
enum port_kind { PORT_PLAIN, PORT_SECURE };

/* Each is a line of the file with its newline, or NULL. */
struct port_notes {
	char *plain;
	char *secure;
};

/* Reads the notes of a dynamic file, in place of earlier ones. */
void port_notes_read(struct port_notes *notes, const char *text, size_t size);
void port_notes_release(struct port_notes *notes);

enum { PORT_NOTE_NONE = -1, PORT_NOTE_CLOSED = -2 };

/* The caller frees the result. The host is NULL for all addresses. */
char *port_note_make(enum port_kind kind, int64_t myid, const char *host, int port);

struct noted_port {
	bool is_noted;  /* The file has a note for this server. */
	bool is_none;   /* The note says "none". */
	bool is_closed; /* The note says "closed". */
	char *host;     /* The caller frees it. It is NULL unless the note has a valid port. */
	int number;
};

struct noted_port port_notes_get(const struct port_notes *notes, enum port_kind kind, int64_t myid);

#endif
