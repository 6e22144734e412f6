#include "src/client/auth_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/mistyped.h"
#include "src/base/spelling.h"
#include "src/base/text.h"

enum { FILE_SIZE_MAX = 64 << 10 };

#define BLANKS   " \t"
#define EXPECTED "expected SCHEME:CREDENTIALS, such as digest:USER:PASSWORD"

static const char *find_oddity(const char *scheme, const char *credentials)
{
	const char *colon = strchr(credentials, ':');
	const char *oddity = text_find_oddity(credentials);

	if (spelling_is_near_miss(scheme, "digest"))
		return "the scheme looks like a misspelling of digest";
	if (text_ends_with(credentials, " ") || text_ends_with(credentials, "\t"))
		return "the space at the end of the line is part of the password";
	if (strspn(credentials, BLANKS) > 0 || strstr(credentials, ": ") ||
	    strstr(credentials, " :"))
		return "the space beside the colon is part of the credentials";
	return oddity || !colon ? oddity : text_find_oddity(colon + 1);
}

/* Returns 0 or -EINVAL. *ret_fault gets the reason for the error or for a warning, if any. */
static int add_login(struct auth_file *file, char *line, bool is_quoted, const char **ret_fault)
{
	const char *scheme = text_trim(strsep(&line, ":"), BLANKS);
	bool lacks_password = line && strcmp(scheme, "digest") == 0 && !strchr(line, ':');

	if (!line || !*scheme || (lacks_password && !file->is_lenient)) {
		*ret_fault = EXPECTED;
		return -EINVAL;
	}
	if (file->count == ZK_CLIENT_AUTHS_MAX) {
		*ret_fault = "there are too many logins";
		return -EINVAL;
	}
	if (!is_quoted)
		*ret_fault = lacks_password ? EXPECTED : find_oddity(scheme, line);
	file->logins[file->count++] = mem_printf("%s:%s", scheme, line);
	return 0;
}

static int parse_line(struct auth_file *file, char *line, const char **ret_fault)
{
	line += strspn(line, BLANKS);
	if (!*line || *line == '#')
		return 0;
	if (*line != '"' && *line != '\'')
		return add_login(file, line, false, ret_fault);
	if (text_unquote(text_trim(line, BLANKS)))
		return add_login(file, line, true, ret_fault);
	*ret_fault = "the line begins with a quote, but does not end with it";
	return -EINVAL;
}

static char *next_line(char **rest)
{
	bool has_crlf = text_begins_with(*rest + strcspn(*rest, "\r\n"), "\r\n");
	char *line = strsep(rest, "\r\n");

	if (has_crlf)
		++*rest;
	return line;
}

static int parse_lines(struct auth_file *file, const char *name, char *text,
		       struct error *ret_error)
{
	for (int number = 1; text; number++) {
		const char *fault = NULL;
		int error = parse_line(file, next_line(&text), &fault);

		if (!fault)
			continue;
		error_set(ret_error, error, "%s:%d: %s", name, number, fault);
		if (error)
			return error;
		file->warn(ret_error->text);
	}
	if (file->count > 0)
		return 0;
	error_set(ret_error, -EINVAL, "%s has no login", name);
	if (!file->is_lenient)
		return -EINVAL;
	file->warn(ret_error->text);
	return 0;
}

int auth_file_parse(struct auth_file *file, const char *name, struct bytes text,
		    struct error *ret_error)
{
	struct text_fault fault;
	struct buf decoded;
	int error;

	buf_init(&decoded, SIZE_MAX);
	fault = text_decode(&decoded, text.data, bytes_size(text));
	buf_append(&decoded, "", 1);
	if (fault.phrase)
		error = error_set(ret_error, -EINVAL, "%s:%d: %s", name, fault.line, fault.phrase);
	else
		error = parse_lines(file, name, (char *)decoded.data, ret_error);
	buf_release(&decoded);
	return error;
}

int auth_file_read(struct auth_file *file, const char *path, struct error *ret_error)
{
	char *text;
	size_t size;
	int error = disk_read_file(path, FILE_SIZE_MAX, &text, &size);

	if (error && strcmp(mistyped_path(path).text, path) != 0)
		return error_set(ret_error, error,
				 "%s: %s; give the name of a file that holds the login",
				 mistyped_path(path).text, strerror(-error));
	if (error)
		return error_set(ret_error, error, "%s: %s", path, strerror(-error));
	error = auth_file_parse(file, path, bytes_of(text, size), ret_error);
	free(text);
	return error;
}

void auth_file_release(struct auth_file *file)
{
	while (file->count > 0)
		free(file->logins[--file->count]);
}
