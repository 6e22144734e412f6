#include "replica/driver/driver_body.h"

#include <sys/mman.h>
#include <unistd.h>

bool driver_body_open(struct driver_body *body, atomic_uint *count, struct http_exchange *exchange)
{
	body->count = count;
	if (atomic_fetch_add(count, 1) >= DRIVER_BODIES_MAX && !exchange->request.visitor.is_super)
		return false;
	exchange->upload = memfd_create("body", MFD_CLOEXEC);
	exchange->upload_size_max = sizeof(body->text);
	return exchange->upload >= 0;
}

void driver_body_read(struct driver_body *body, struct http_exchange *exchange)
{
	ssize_t size = pread(exchange->upload, body->text, sizeof(body->text), 0);

	exchange->request.body = bytes_of(body->text, size > 0 ? (size_t)size : 0);
}

void driver_body_release(struct driver_body *body)
{
	if (body->count)
		atomic_fetch_sub(body->count, 1);
	body->count = NULL;
}
