#include "replica/driver/driver_body.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "replica/sqlite/json_member.h"

bool driver_body_open(struct driver_body *body, atomic_uint *count, struct http_exchange *exchange)
{
	body->count = count;
	if (atomic_fetch_add(count, 1) >= DRIVER_BODIES_MAX && !exchange->request.visitor.is_super)
		return false;
	exchange->upload = memfd_create("body", MFD_CLOEXEC);
	exchange->upload_size_max = DRIVER_BODY_SIZE_MAX;
	return exchange->upload >= 0;
}

void driver_body_read(struct driver_body *body, struct http_exchange *exchange, const char *name)
{
	char text[DRIVER_BODY_SIZE_MAX];
	ssize_t size = pread(exchange->upload, text, sizeof(text), 0);

	if (size >= 0 && !body->member)
		exchange->request.is_malformed = json_member_read(bytes_of(text, (size_t)size),
								  name, &body->member) == -EBADMSG;
	exchange->request.member = body->member;
}

void driver_body_release(struct driver_body *body)
{
	if (body->count)
		atomic_fetch_sub(body->count, 1);
	free(body->member);
	*body = (struct driver_body){0};
}
