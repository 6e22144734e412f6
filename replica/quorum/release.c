#include "replica/quorum/release.h"

#include <string.h>

#include "src/zk/ensemble.h"

#define PREFIX "zkfs "

bool release_is_supported(struct bytes version)
{
	char text[ENSEMBLE_VERSION_SIZE];

	ensemble_set_text(text, sizeof(text), version);
	return bytes_begins_with(version, bytes_of_text(PREFIX)) &&
	       strspn(text + strlen(PREFIX), "0123456789") > 0 &&
	       strverscmp(text, PREFIX RELEASE_OLDEST_PEER) >= 0;
}

bool release_is_unsupported(struct bytes version)
{
	return bytes_begins_with(version, bytes_of_text(PREFIX)) && !release_is_supported(version);
}

struct bytes release_name_of_refused(struct bytes version)
{
	return release_is_unsupported(version) ? version
					       : bytes_of_text(PREFIX "(version unknown)");
}
