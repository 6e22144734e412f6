#include "src/zk/first_version.h"

#include <stdlib.h>

#include "src/base/mem.h"

void zk_request_multi_first_version(struct zk_request *multi, struct bytes path, struct bytes data,
				    int32_t version)
{
	char *suffixed =
		mem_printf("%.*s" ZK_FIRST_VERSION_SUFFIX, path.size, (const char *)path.data);

	zk_request_multi_set_data(multi, bytes_of_text(suffixed), data, version);
	free(suffixed);
}

bool zk_first_version_read(struct bytes path, struct bytes *ret_path)
{
	struct bytes suffix = bytes_of_text(ZK_FIRST_VERSION_SUFFIX);

	if (!bytes_ends_with(path, suffix))
		return false;
	*ret_path = bytes_of(path.data, bytes_size(path) - bytes_size(suffix));
	return true;
}
