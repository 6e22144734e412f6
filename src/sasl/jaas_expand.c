/* ${name} in the values of a JAAS file (sun.security.util.PropertyExpander). */
#include <errno.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/base/workdir.h"
#include "src/sasl/jaas.h"

/* The functions that find a value return it on the heap, or NULL. */

static char *find_flag(const char *flags, const char *name)
{
	static const char blanks[] = " \t\r\n";
	char *prefix = mem_printf("-D%s=", name);
	size_t prefix_size = strlen(prefix);
	char *value = NULL;

	while (flags && *flags) {
		size_t size = strcspn(flags, blanks);

		if (size >= prefix_size && memcmp(flags, prefix, prefix_size) == 0) {
			free(value);
			value = mem_dup(flags + prefix_size, size - prefix_size);
		}
		flags += size + strspn(flags + size, blanks);
	}
	free(prefix);
	return value;
}

static char *find_default(const char *name)
{
	const struct passwd *user;

	if (strcmp(name, "/") == 0 || strcmp(name, "file.separator") == 0)
		return mem_strdup("/");
	if (strcmp(name, "java.io.tmpdir") == 0)
		return mem_strdup("/tmp");
	if (strcmp(name, "user.dir") == 0)
		return workdir_path(".");
	if (strcmp(name, "user.home") != 0 && strcmp(name, "user.name") != 0)
		return NULL;
	user = getpwuid(getuid());
	if (!user)
		return NULL;
	return mem_strdup(strcmp(name, "user.home") == 0 ? user->pw_dir : user->pw_name);
}

static bool append_property(struct buf *text, const char *flags, const char *start, const char *end)
{
	char *name = mem_dup(start, (size_t)(end - start));
	char *value = find_flag(flags, name);
	bool is_defined;

	if (!value)
		value = find_default(name);
	is_defined = value;
	if (is_defined)
		buf_append_text(text, value);
	free(value);
	free(name);
	return is_defined;
}

/* "${{...}}" and an unclosed "${" stay as they are. False: a property is not defined. */
static bool append_expanded(struct buf *text, const char *at, const char *flags)
{
	const char *start, *end;

	while ((start = strstr(at, "${"))) {
		bool is_literal = start[2] == '{';

		end = strstr(start, is_literal ? "}}" : "}");
		if (!end)
			break;
		buf_append(text, at, (size_t)((is_literal ? end + 1 : start) - at));
		if (!is_literal && !append_property(text, flags, start + 2, end))
			return false;
		at = end + 1;
	}
	buf_append_text(text, at);
	return true;
}

/* The errors do not quote the name: it may be part of a password that was meant literally. */
static int expand_option(struct jaas_option *option, const char *flags, struct error *ret_error)
{
	const char *fault = NULL;
	struct buf text;

	if (!strstr(option->value, "${"))
		return 0;
	buf_init(&text, JAAS_SIZE_MAX);
	if (!append_expanded(&text, option->value, flags))
		fault = "has a ${name} that no -Dname=value defines";
	else if (text.error)
		fault = "is too long after ${name} is replaced";
	else if (text.size == 0)
		fault = "is empty after ${name} is replaced";
	if (!fault) {
		free(option->value);
		option->value = bytes_dup(buf_bytes(&text));
	}
	buf_release(&text);
	return fault ? error_set(ret_error, -EINVAL, "the value of %s %s", option->key, fault) : 0;
}

int jaas_expand(struct jaas *jaas, const char *section_name, const char *jvm_flags,
		struct error *ret_error)
{
	struct jaas_section *section = (struct jaas_section *)jaas_find(jaas, section_name);

	if (!section || section->is_expanded)
		return 0;
	for (size_t i = 0; i < section->module_count; i++)
		for (size_t j = 0; j < section->modules[i].option_count; j++)
			if (expand_option(&section->modules[i].options[j], jvm_flags, ret_error) <
			    0)
				return -EINVAL;
	section->is_expanded = true;
	return 0;
}
