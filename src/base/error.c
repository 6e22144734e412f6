#include "src/base/error.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

int error_set(struct error *ret_error, int code, const char *format, ...)
{
	char text[sizeof(ret_error->text)];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	memcpy(ret_error->text, text, strlen(text) + 1);
	return code;
}

int error_of_file(struct error *ret_error, const char *path)
{
	return error_set(ret_error, -errno, "%s: %s", path, strerror(errno));
}
