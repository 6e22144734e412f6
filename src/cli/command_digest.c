/* digest: the identity that the scheme "digest" derives from a user and a password. */
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/zk/digest.h"

/* NULL after a message. */
static char *ask_password(struct shell *shell)
{
	char *password = bytes_dup(bytes_of_text(getpass("Password: ")));
	const char *again = password ? getpass("Password again: ") : NULL;

	if (again && strcmp(password, again) == 0)
		return password;
	free(password);
	(void)shell_fail(shell, "digest: the passwords differ");
	return NULL;
}

/* The first line of standard input; NULL after a message. */
static char *read_password(struct shell *shell)
{
	char *password = NULL;
	struct buf input;

	if (command_read_input(shell, &input) == SHELL_OK) {
		password = bytes_dup(buf_bytes(&input));
		password[strcspn(password, "\r\n")] = '\0';
	}
	buf_release(&input);
	return password;
}

static int print_digest(struct shell *shell, const EVP_MD *algorithm, const char *user,
			const char *password)
{
	char *login = mem_printf("%s:%s", user, password);
	bool is_done = zk_digest_append(&shell->out, bytes_of_text(login), algorithm);

	free(login);
	if (!is_done)
		return shell_fail(shell, "digest: OpenSSL can't compute this hash");
	buf_append_text(&shell->out, "\n");
	shell_print(shell);
	return SHELL_OK;
}

int command_digest(struct shell *shell, const struct arguments *arguments)
{
	const char *user = arguments->operands[0];
	const char *name = arguments_value(arguments, "a");
	const EVP_MD *algorithm = name ? EVP_get_digestbyname(name) : EVP_sha1();
	char *password;
	int status;

	if (!algorithm)
		return shell_fail(shell, "digest: there is no hash algorithm %s", name);
	if (!*user || strchr(user, ':'))
		return shell_fail(shell, "digest: give the user's name alone, without a colon; the "
					 "password is read from standard input");
	password = isatty(STDIN_FILENO) ? ask_password(shell) : read_password(shell);
	if (!password)
		return SHELL_FAILED;
	status = *password ? print_digest(shell, algorithm, user, password)
			   : shell_fail(shell, "digest: the password is empty");
	free(password);
	return status;
}
