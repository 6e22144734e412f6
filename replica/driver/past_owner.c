/* The answer to ZK_ERASE_OWNER_PATH (src/zk/erase.h). */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/driver/past_job.h"
#include "src/base/log.h"
#include "src/base/mem.h"

/* mkostemp gives the mode 600. The key is of no use after a crash, so it is not synced. */
static int write_key(const struct past_owner *owner)
{
	char *path = mem_printf("%s/" ZK_ERASE_KEY_NAME, owner->directory);
	char *made = mem_printf("%s.XXXXXX", path);
	int fd = mkostemp(made, O_CLOEXEC);
	int error = fd < 0 ? -errno : 0;

	if (fd >= 0) {
		errno = ENOSPC; /* A short write sets none. */
		if (write(fd, &owner->key, sizeof(owner->key)) != sizeof(owner->key) ||
		    rename(made, path) < 0) {
			error = -errno;
			(void)unlink(made); /* The first error is reported. */
		}
		(void)close(fd); /* A client refuses an incomplete key. */
	}
	if (error)
		log_warn("history", "cannot write %s, so only the super user can erase: %s", path,
			 strerror(-error));
	free(made);
	free(path);
	return error;
}

enum zk_code past_answer_owner(struct past_owner *owner, struct jute_reader *reader,
			       struct buf *out)
{
	struct bytes proof = jute_read_buffer(reader);

	if (reader->error)
		return ZK_MARSHALLINGERROR;
	if (!owner->directory)
		return ZK_NOAUTH;
	if (bytes_is_null(proof)) {
		if (write_key(owner) < 0)
			return ZK_SYSTEMERROR;
	} else if (zk_erase_proof_equals(&owner->proof, proof)) {
		owner->is_proven = true;
	} else {
		return ZK_NOAUTH;
	}
	jute_write_ustring(out, bytes_of_text(owner->directory));
	return ZK_OK;
}
