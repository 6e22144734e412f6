/* The directories in which the tests keep their stores. */
#include "t/sim/store/store-rig.h"

#include <dirent.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

char *rig_make_dir(void)
{
	const char *memory = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp";
	const char *base = getenv("TMPDIR");
	char *dir = mem_printf("%s/zkfs-store-XXXXXX", base ? base : memory);

	ASSERT(mkdtemp(dir));
	return dir;
}

static int remove_entry(const char *path, const struct stat *stat, int type, struct FTW *at)
{
	return remove(path);
}

void rig_remove_dir(const char *dir)
{
	/* What can't be removed stays in TMPDIR; no test depends on it. */
	(void)nftw(dir, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
}

static void copy_file(const char *from, const char *to)
{
	char block[65536];
	FILE *in = fopen(from, "re");
	FILE *out = fopen(to, "we");
	size_t size;

	ASSERT(in && out);
	while ((size = fread(block, 1, sizeof(block), in)) > 0)
		ASSERT(fwrite(block, 1, size, out) == size);
	ASSERT(fclose(out) == 0);
	(void)fclose(in);
}

static bool has_suffix(const char *name, const char *suffix)
{
	size_t size = strlen(name);

	return size >= strlen(suffix) && strcmp(name + size - strlen(suffix), suffix) == 0;
}

/* The -shm is memory, not a file: it doesn't outlive the process. */
void rig_copy_dir(const char *from, const char *to)
{
	DIR *stream = opendir(from);
	struct dirent *entry;

	ASSERT(stream);
	(void)mkdir(to, 0700);
	while ((entry = readdir(stream))) {
		char *source = mem_printf("%s/%s", from, entry->d_name);
		char *target = mem_printf("%s/%s", to, entry->d_name);

		if (entry->d_type == DT_DIR && entry->d_name[0] != '.')
			rig_copy_dir(source, target);
		else if (entry->d_type == DT_REG && !has_suffix(entry->d_name, "-shm"))
			copy_file(source, target);
		free(source);
		free(target);
	}
	(void)closedir(stream);
}
