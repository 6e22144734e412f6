#ifndef BASE_ERROR_H
#define BASE_ERROR_H

/*
 * The text of an error: one sentence for the operator that says what is wrong and names the file,
 * key or address. A function that can explain its failure takes a struct error as its last
 * output, and fills it in when it fails. The caller owns the struct; there is nothing to free.
 *
 *	if (port > UINT16_MAX)
 *		return error_set(ret_error, -EINVAL, "%d is not a valid port", port);
 */
struct error {
	char text[2048]; /* a longer sentence is cut */
};

/* Returns code. The previous text may be one of the arguments, to add context to it. */
int error_set(struct error *ret_error, int code, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* After a failed system call: "path: what errno means". Returns -errno. */
int error_of_file(struct error *ret_error, const char *path);

#endif
