/*
 * The grammar of sun.security.provider.ConfigFile, whose words are those of a
 * java.io.StreamTokenizer:
 *
 *	file	section...
 *	section	NAME '{' module... '}' ';'
 *	module	CLASS FLAG option... ';'
 *	option	KEY '=' VALUE
 */
#include "src/sasl/jaas.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/base/text.h"

/* ---- words ---- */

enum token { TOKEN_END, TOKEN_WORD, TOKEN_SIGN, TOKEN_BAD };

struct reader {
	struct jaas *jaas;
	const char *at;
	const char *end;
	int line;
	enum token token; /* the next one */
	char sign;        /* SIGN */
	struct buf word;  /* WORD: what it says */
};

static int fail(struct reader *reader, const char *error)
{
	/* The first one is the cause. */
	if (!reader->jaas->error) {
		reader->jaas->error = error;
		reader->jaas->error_line = reader->line;
	}
	reader->token = TOKEN_BAD;
	return -EINVAL;
}

static bool is_word_letter(char c)
{
	return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
	       (unsigned char)c >= 0x80 || (c && strchr("$_-*.", c));
}

static void skip_line(struct reader *reader)
{
	while (reader->at < reader->end && *reader->at != '\n')
		reader->at++;
}

/* Behind the star that begins it. */
static void skip_comment(struct reader *reader)
{
	for (reader->at += 2; reader->at < reader->end; reader->at++) {
		if (*reader->at == '\n')
			reader->line++;
		if (reader->at[0] == '*' && reader->at + 1 < reader->end && reader->at[1] == '/') {
			reader->at += 2;
			return;
		}
	}
}

static void skip_blanks(struct reader *reader)
{
	while (reader->at < reader->end) {
		char c = *reader->at;

		if (c == '\n')
			reader->line++;
		if (c == '/' && reader->at + 1 < reader->end && reader->at[1] == '*')
			skip_comment(reader);
		else if (c == '/')
			skip_line(reader);
		else if ((unsigned char)c <= ' ')
			reader->at++;
		else
			return;
	}
}

static bool is_octal(const struct reader *reader)
{
	return reader->at < reader->end && *reader->at >= '0' && *reader->at <= '7';
}

/* One to three digits, up to 0377. */
static void read_octal(struct reader *reader)
{
	int digits = *reader->at <= '3' ? 3 : 2;
	uint32_t c = 0;

	for (; digits > 0 && is_octal(reader); digits--)
		c = c * 8 + (uint32_t)(*reader->at++ - '0');
	text_append_utf8(&reader->word, c);
}

/* Behind the backslash. */
static void read_escape(struct reader *reader)
{
	static const char letters[] = "abfnrtv";
	static const char meanings[] = "\a\b\f\n\r\t\v";
	const char *letter;

	if (is_octal(reader)) {
		read_octal(reader);
		return;
	}
	if (reader->at == reader->end)
		return;
	letter = *reader->at ? strchr(letters, *reader->at) : NULL;
	buf_append(&reader->word, letter ? &meanings[letter - letters] : reader->at, 1);
	reader->at++;
}

static int read_quoted(struct reader *reader)
{
	for (reader->at++; reader->at < reader->end && *reader->at != '"';) {
		if (*reader->at == '\n' || *reader->at == '\r')
			break;
		if (*reader->at++ == '\\')
			read_escape(reader);
		else
			buf_append(&reader->word, reader->at - 1, 1);
	}
	if (reader->at == reader->end || *reader->at != '"')
		return fail(reader, "a quote is not closed in its line");
	reader->at++;
	if (reader->word.size > 0 && memchr(reader->word.data, '\0', reader->word.size))
		return fail(reader, "a quoted string contains a zero byte");
	return 0;
}

static void next(struct reader *reader)
{
	buf_reset(&reader->word);
	if (reader->token == TOKEN_BAD)
		return;
	skip_blanks(reader);
	if (reader->at == reader->end) {
		reader->token = TOKEN_END;
	} else if (*reader->at == '"') {
		reader->token = TOKEN_WORD;
		(void)read_quoted(reader); /* the token tells */
	} else if (is_word_letter(*reader->at)) {
		reader->token = TOKEN_WORD;
		while (reader->at < reader->end && is_word_letter(*reader->at))
			buf_append(&reader->word, reader->at++, 1);
	} else {
		reader->token = TOKEN_SIGN;
		reader->sign = *reader->at++;
	}
}

static bool is_sign(const struct reader *reader, char sign)
{
	return reader->token == TOKEN_SIGN && reader->sign == sign;
}

static int take_sign(struct reader *reader, char sign, const char *error)
{
	if (!is_sign(reader, sign))
		return fail(reader, error);
	next(reader);
	return 0;
}

static int take_word(struct reader *reader, char **ret_word, const char *error)
{
	if (reader->token != TOKEN_WORD) {
		(void)fail(reader, error); /* it always does */
		return -EINVAL;
	}
	buf_append(&reader->word, "", 1);
	*ret_word = mem_strdup((const char *)reader->word.data);
	next(reader);
	return 0;
}

/* ---- sections ---- */

static int read_option(struct reader *reader, struct jaas_module *module)
{
	struct jaas_option *option;

	module->options = mem_grow(module->options, module->option_count, &module->option_capacity,
				   sizeof(*module->options));
	option = &module->options[module->option_count++];
	*option = (struct jaas_option){0};
	if (take_word(reader, &option->key, "an option or a semicolon is missing") < 0 ||
	    take_sign(reader, '=', "an option has no equals sign") < 0 ||
	    take_word(reader, &option->value, "an option has no value, or one that needs quotes") <
		    0)
		return -EINVAL;
	return 0;
}

static int read_flag(struct reader *reader)
{
	static const char *const flags[] = {"required", "requisite", "sufficient", "optional"};
	char *flag;
	bool is_known = false;

	if (take_word(reader, &flag, "a module has no flag, such as required") < 0)
		return -EINVAL;
	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++)
		is_known = is_known || strcasecmp(flag, flags[i]) == 0;
	free(flag);
	return is_known ? 0
			: fail(reader, "a module's flag must be required, requisite, sufficient or "
				       "optional");
}

static int read_module(struct reader *reader, struct jaas_section *section)
{
	struct jaas_module *module;

	section->modules = mem_grow(section->modules, section->module_count,
				    &section->module_capacity, sizeof(*section->modules));
	module = &section->modules[section->module_count++];
	*module = (struct jaas_module){0};
	if (take_word(reader, &module->name, "a module or a closing brace is missing") < 0 ||
	    read_flag(reader) < 0)
		return -EINVAL;
	while (!is_sign(reader, ';'))
		if (read_option(reader, module) < 0)
			return -EINVAL;
	next(reader);
	return 0;
}

static int read_section(struct reader *reader)
{
	struct jaas *jaas = reader->jaas;
	struct jaas_section *section;
	char *name;

	if (take_word(reader, &name, "a section has no name") < 0)
		return -EINVAL;
	if (jaas_find(jaas, name)) {
		free(name);
		return fail(reader, "a section appears twice");
	}
	jaas->sections = mem_grow(jaas->sections, jaas->section_count, &jaas->section_capacity,
				  sizeof(*jaas->sections));
	section = &jaas->sections[jaas->section_count++];
	*section = (struct jaas_section){.name = name};
	if (take_sign(reader, '{', "a section has no opening brace") < 0)
		return -EINVAL;
	while (!is_sign(reader, '}'))
		if (read_module(reader, section) < 0)
			return -EINVAL;
	next(reader);
	return take_sign(reader, ';', "a semicolon is missing after a section's closing brace");
}

int jaas_parse(struct jaas *jaas, const char *text, size_t size)
{
	struct reader reader = {.jaas = jaas, .line = 1};
	struct text_fault fault;
	struct buf decoded;
	int error = 0;

	*jaas = (struct jaas){0};
	buf_init(&decoded, 2 * (size_t)JAAS_SIZE_MAX); /* UTF-16 grows by half at most */
	buf_init(&reader.word, 2 * (size_t)JAAS_SIZE_MAX);
	fault = text_decode(&decoded, text, size);
	reader.at = decoded.data ? (const char *)decoded.data : "";
	reader.end = reader.at + decoded.size;
	if (size > JAAS_SIZE_MAX || decoded.error)
		error = fail(&reader, "the file is too large");
	if (fault.phrase) {
		reader.line = fault.line;
		error = fail(&reader, fault.phrase);
	}
	next(&reader);
	while (error == 0 && reader.token != TOKEN_END)
		error = read_section(&reader);
	buf_release(&reader.word);
	buf_release(&decoded);
	return error;
}

static void release_section(struct jaas_section *section)
{
	for (size_t i = 0; i < section->module_count; i++) {
		struct jaas_module *module = &section->modules[i];

		for (size_t j = 0; j < module->option_count; j++) {
			free(module->options[j].key);
			free(module->options[j].value);
		}
		free(module->options);
		free(module->name);
	}
	free(section->modules);
	free(section->name);
}

void jaas_release(struct jaas *jaas)
{
	for (size_t i = 0; i < jaas->section_count; i++)
		release_section(&jaas->sections[i]);
	free(jaas->sections);
	*jaas = (struct jaas){0};
}

const struct jaas_section *jaas_find(const struct jaas *jaas, const char *name)
{
	for (size_t i = 0; i < jaas->section_count; i++)
		if (strcmp(jaas->sections[i].name, name) == 0)
			return &jaas->sections[i];
	return NULL;
}

const char *jaas_option(const struct jaas_module *module, const char *key)
{
	for (size_t i = module->option_count; i-- > 0;)
		if (strcmp(module->options[i].key, key) == 0)
			return module->options[i].value;
	return NULL;
}
