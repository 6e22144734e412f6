/* The queue of the cache's outputs. */
#include "fs/cache/cache_impl.h"

#include <stdarg.h>
#include <stdio.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

void cache_queue(struct cache *cache, struct cache_output *output, enum cache_output_kind kind)
{
	output->kind = kind;
	list_remove(&output->link);
	list_append(&cache->outputs[kind], &output->link);
}

struct cache_output *cache_emit(struct cache *cache, enum cache_output_kind kind,
				struct znode *znode)
{
	struct cache_output *output = mem_alloc(sizeof(*output));

	*output = (struct cache_output){.kind = kind, .znode = znode};
	list_init(&output->link);
	list_append(&cache->outputs[kind], &output->link);
	if (znode)
		znode->use_count++;
	return output;
}

struct cache_output *cache_request(struct cache *cache, enum cache_question question,
				   struct znode *znode)
{
	struct cache_output *output = cache_emit(cache, CACHE_REQUEST, NULL);

	output->znode = znode;
	output->request.question = question;
	return output;
}

void cache_warn(struct cache *cache, const char *area, const char *format, ...)
{
	struct cache_output *output = cache_emit(cache, CACHE_WARNING, NULL);
	va_list arguments;

	output->warning.area = area;
	va_start(arguments, format);
	ASSERT(vasprintf(&output->warning.text, format, arguments) >= 0);
	va_end(arguments);
}
