#ifndef BASE_ERROR_H
#define BASE_ERROR_H

/*
 * The text of an error: one sentence for the operator that says what is wrong and names the file,
 * key or address. A function that can explain its failure takes a struct error as its last
 * output, and fills it in when it fails. The caller owns the struct; there is nothing to free.
 *
 *	if (fd < 0)
 *		return error_set(ret_error, -errno, "%s: %s", name, strerror(errno));
 */
struct error {
	char text[2048]; /* a longer sentence is cut */
};

/* Returns code. The previous text may be one of the arguments, to add context to it. */
int error_set(struct error *ret_error, int code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

#endif
