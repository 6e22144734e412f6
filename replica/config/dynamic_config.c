#include "replica/config/dynamic_config.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/config/derived_file.h"
#include "replica/store/data_dir.h"
#include "src/base/buf.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/properties.h"
#include "src/base/text.h"
#include "src/base/workdir.h"

enum { TEXT_SIZE_MAX = 2 * PROPERTIES_SIZE_MAX };

#define NEXT "next"

/* ---- names ---- */

static const char *name_of(const struct config *config)
{
	return strrchr(config->path, '/') + 1;
}

static char *folder_of(const struct config *config)
{
	return mem_printf("%.*s", (int)(name_of(config) - config->path), config->path);
}

/* "zoo.cfg.dynamic.100000000", beside zoo.cfg or in dataDir. */
static char *beside(const struct config *config, const char *suffix)
{
	return mem_printf("%s.dynamic.%s", config->path, suffix);
}

static char *in_data_dir(const struct config *config, const char *suffix)
{
	return mem_printf("%s/%s.dynamic.%s", config->data_dir, name_of(config), suffix);
}

char *dynamic_config_copies(const struct config *config)
{
	char *directory = mem_printf("%s.members", config->path);

	if (disk_exists(directory))
		return directory;
	free(directory);
	return NULL;
}

uint64_t dynamic_config_version(const char *file)
{
	const char *dot = strrchr(file, '.');
	size_t size = dot ? strlen(dot + 1) : 0;

	if (size < 1 || size > 16 || strspn(dot + 1, "0123456789abcdefABCDEF") != size)
		return 0;
	return strtoull(dot + 1, NULL, 16);
}

/* ---- texts ---- */

/* The lines in the order of their bytes, without an end of line behind the last. */
static char *sort_lines(char *text)
{
	size_t capacity = 1, count = 0;
	struct buf sorted;
	char **lines;
	char *copy;

	for (const char *at = text; *at; at++)
		capacity += *at == '\n';
	lines = mem_alloc(capacity * sizeof(*lines));
	for (char *line; (line = strsep(&text, "\n"));)
		if (*line)
			lines[count++] = line;
	qsort(lines, count, sizeof(*lines), text_compare);
	buf_init(&sorted, TEXT_SIZE_MAX);
	for (size_t i = 0; i < count; i++)
		buf_printf(&sorted, i > 0 ? "\n%s" : "%s", lines[i]);
	copy = bytes_dup(buf_bytes(&sorted));
	free(lines);
	buf_release(&sorted);
	return copy;
}

/* The version is part of the file's name, but of the next one's. */
static char *write_members(const struct members *members, bool has_version)
{
	struct buf text;
	char *lines, *sorted;

	buf_init(&text, TEXT_SIZE_MAX);
	members_write(members, members->version, &text);
	lines = bytes_dup(buf_bytes(&text));
	buf_release(&text);
	if (!has_version)
		*strstr(lines, "\nversion=") = '\0';
	sorted = sort_lines(lines);
	free(lines);
	return sorted;
}

/* ---- zoo.cfg ---- */

/* The client ports on which the own line has decided, so that zoo.cfg must not name them. */
struct line_ports {
	bool has_plain;
	bool has_secure;
};

static bool stands_in_dynamic(const char *key, struct line_ports ports)
{
	if (strcmp(key, "clientPort") == 0 || strcmp(key, "clientPortAddress") == 0)
		return ports.has_plain;
	if (strcmp(key, "secureClientPort") == 0 || strcmp(key, "secureClientPortAddress") == 0)
		return ports.has_secure;
	return text_begins_with(key, "server.") || text_begins_with(key, "group.") ||
	       text_begins_with(key, "weight.") || strcmp(key, "dynamicConfigFile") == 0 ||
	       strcmp(key, "peerType") == 0;
}

static bool is_dropped(const char *entry, size_t size, struct line_ports ports)
{
	struct properties properties;
	bool is_dropped;

	properties_init(&properties);
	is_dropped = properties_parse(&properties, entry, size) == 0 && properties.count == 1 &&
		     stands_in_dynamic(properties.entries[0].key, ports);
	properties_release(&properties);
	return is_dropped;
}

static char *edit(const char *text, const char *dynamic_file, struct line_ports ports)
{
	struct buf edited;
	char *copy;

	buf_init(&edited, TEXT_SIZE_MAX);
	for (size_t left = strlen(text), size; left > 0; text += size, left -= size) {
		size = properties_piece_size(text, left);
		if (!is_dropped(text, size, ports))
			buf_append(&edited, text, size);
	}
	if (edited.size > 0 && edited.data[edited.size - 1] != '\n')
		buf_append_text(&edited, "\n");
	buf_append_text(&edited, "dynamicConfigFile=");
	for (; *dynamic_file; dynamic_file++)
		buf_printf(&edited, *dynamic_file == '\\' ? "\\%c" : "%c", *dynamic_file);
	buf_append_text(&edited, "\n");
	copy = bytes_dup(buf_bytes(&edited));
	buf_release(&edited);
	return copy;
}

static bool line_decides(const struct config *config, const struct port_notes *notes,
			 enum port_kind kind, bool is_in_line)
{
	struct noted_port note = port_notes_get(notes, kind, config->myid);

	free(note.host);
	return note.is_noted ? note.is_closed : is_in_line;
}

static struct line_ports find_line_ports(const struct config *config, const struct members *members,
					 const struct port_notes *notes)
{
	const struct member *self = members_find(members, config->myid);

	return (struct line_ports){
		.has_plain = line_decides(config, notes, PORT_PLAIN, self && self->has_client_port),
		.has_secure =
			line_decides(config, notes, PORT_SECURE, self && self->has_secure_port)};
}

static bool has_dynamic_file(const char *text)
{
	struct properties properties;
	bool has_file;

	properties_init(&properties);
	has_file = properties_parse(&properties, text, strlen(text)) == 0 &&
		   properties_find(&properties, "dynamicConfigFile");
	properties_release(&properties);
	return has_file;
}

static int point_to(const struct config *config, const char *file, struct line_ports ports)
{
	char *text = disk_read_text(config->path, PROPERTIES_SIZE_MAX);
	char *edited, *kept;
	int error = 0;
	bool is_first;

	if (!text)
		return -EACCES;
	is_first = !has_dynamic_file(text);
	edited = edit(text, file, ports);
	kept = mem_printf("%s.bak", config->path);
	if (is_first)
		error = derived_file_write(kept, text, config->path);
	if (error == 0)
		error = derived_file_write(config->path, edited, config->path);
	free(kept);
	free(edited);
	free(text);
	return error;
}

/* ---- storing ---- */

static int fail(struct error *ret_error, const char *path, int error)
{
	return error_set(ret_error, error,
			 "the ensemble's new configuration can't be written to %s: %s", path,
			 strerror(-error));
}

/* The members came from the dynamic file, if there is one, and otherwise from zoo.cfg. */
static int write_dynamic(const struct config *config, const char *file, const char *text)
{
	char *source =
		config->dynamic_config_file ? workdir_path(config->dynamic_config_file) : NULL;
	int error = derived_file_write(file, text,
				       source && disk_exists(source) ? source : config->path);

	free(source);
	return error;
}

/* The line is that of the start: a proposed one might contradict clientPort, and never commit. */
static char *write_joiner_note(const struct config *config)
{
	struct buf text;
	char *note;

	buf_init(&text, TEXT_SIZE_MAX);
	buf_append_text(&text, DYNAMIC_CONFIG_JOINER_NOTE);
	quorum_server_write(&text, config_self(config));
	note = bytes_dup(buf_bytes(&text));
	buf_release(&text);
	return note;
}

int dynamic_config_store(const struct config *config, const struct members *members,
			 const struct port_notes *notes, bool is_joining, struct error *ret_error)
{
	char *version = mem_printf("%" PRIx64, (uint64_t)members->version);
	char *file = beside(config, version);
	char *lines = write_members(members, false);
	char *own = is_joining ? write_joiner_note(config) : NULL;
	char *text = mem_printf("%s%s%s%s", notes->plain ? notes->plain : "",
				notes->secure ? notes->secure : "", own ? own : "", lines);
	bool is_new = !disk_exists(file);
	int error = write_dynamic(config, file, text);

	if (error == 0) {
		error = point_to(config, file, find_line_ports(config, members, notes));
		if (error < 0 && is_new)
			(void)unlink(file); /* nothing names it */
	}
	if (error < 0) {
		free(file);
		file = in_data_dir(config, version);
		error = write_dynamic(config, file, text);
	}
	if (error < 0)
		error = fail(ret_error, file, error);
	free(lines);
	free(own);
	free(version);
	free(file);
	free(text);
	return error;
}

static void remove_next(const struct config *config)
{
	char *files[] = {beside(config, NEXT), in_data_dir(config, NEXT)};

	for (size_t i = 0; i < 2; i++) {
		if (access(files[i], F_OK) == 0)
			(void)data_dir_write_file(files[i], NULL); /* an old one has no effect */
		free(files[i]);
	}
}

int dynamic_config_store_next(const struct config *config, const struct members *members,
			      struct error *ret_error)
{
	char *file, *text;
	int error;

	remove_next(config);
	if (!members)
		return 0;
	file = beside(config, NEXT);
	text = write_members(members, true);
	error = write_dynamic(config, file, text);
	if (error < 0) {
		free(file);
		file = in_data_dir(config, NEXT);
		error = write_dynamic(config, file, text);
	}
	if (error < 0)
		error = fail(ret_error, file, error);
	free(file);
	free(text);
	return error;
}

/* ---- at a start ---- */

static char *find_newest(const struct config *config, const char *in, uint64_t version)
{
	char *prefix = mem_printf("%s.dynamic.", name_of(config));
	DIR *directory = disk_open_dir(in);
	char *newest = NULL;
	struct dirent *at;

	while (directory && (at = readdir(directory))) {
		if (!text_begins_with(at->d_name, prefix) ||
		    dynamic_config_version(at->d_name) <= version)
			continue;
		version = dynamic_config_version(at->d_name);
		free(newest);
		newest = mem_printf("%s/%s", in, at->d_name);
	}
	if (directory)
		(void)closedir(directory); /* it was only read */
	free(prefix);
	return newest;
}

char *dynamic_config_find(const struct config *config, uint64_t version)
{
	char *copies = dynamic_config_copies(config);
	char *file = find_newest(config, config->data_dir, version);
	char *newer = NULL;

	if (copies)
		newer = find_newest(config, copies, file ? dynamic_config_version(file) : version);
	free(copies);
	if (!newer)
		return file;
	free(file);
	return newer;
}

static int copy_into(const char *directory, const char *file)
{
	char *copy = mem_printf("%s%s", directory, strrchr(file, '/'));
	char *text = disk_read_text(file, PROPERTIES_SIZE_MAX);
	char *copied = disk_read_text(copy, PROPERTIES_SIZE_MAX);
	int error = text ? 0 : -EIO;

	if (text && (!copied || strcmp(text, copied) != 0))
		error = derived_file_write(copy, text, file);
	free(copied);
	free(text);
	free(copy);
	return error;
}

int dynamic_config_copy(const struct config *config, struct error *ret_error)
{
	char *copies = dynamic_config_copies(config);
	char *file = copies ? find_newest(config, config->data_dir, 0) : NULL;
	int error = file ? copy_into(copies, file) : 0;

	if (error < 0)
		error_set(ret_error, error, "the members can't be copied to %s: %s", copies,
			  strerror(-error));
	free(file);
	free(copies);
	return error;
}

uint64_t dynamic_config_newest(const struct config *config)
{
	char *folder = folder_of(config);
	char *files[] = {find_newest(config, folder, 0), dynamic_config_find(config, 0)};
	uint64_t newest = 0;

	for (size_t i = 0; i < 2; i++) {
		if (files[i] && dynamic_config_version(files[i]) > newest)
			newest = dynamic_config_version(files[i]);
		free(files[i]);
	}
	free(folder);
	return newest;
}

uint64_t dynamic_config_floor(const struct config *config, bool has_data)
{
	uint64_t version = config_version(config);

	return version == 0 && has_data ? dynamic_config_newest(config) : version;
}

bool dynamic_config_is_next_obsolete(const struct config *config, bool has_data)
{
	char *folder = folder_of(config);
	bool is_obsolete = !has_data && config_version(config) == 0 && access(folder, W_OK) == 0;

	free(folder);
	return is_obsolete;
}

bool dynamic_config_load_next(const struct config *config, struct members *ret_members)
{
	char *files[] = {beside(config, NEXT), in_data_dir(config, NEXT)};
	bool is_found = false;

	for (size_t i = 0; i < 2; i++) {
		char *text = is_found ? NULL : disk_read_text(files[i], PROPERTIES_SIZE_MAX);

		is_found =
			is_found || (text && members_parse(bytes_of_text(text), ret_members) == 0);
		free(text);
		free(files[i]);
	}
	return is_found;
}
