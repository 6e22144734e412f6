#include "replica/system/environment.h"
#include "src/base/workdir.h"

#include <pwd.h>
#include <stdio.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>

static void visit_java(admin_pair_fn *visit, void *data)
{
	static const char *const nothing[] = {"java.version", "java.vendor", "java.home",
					      "java.class.path", "java.library.path"};

	for (size_t i = 0; i < sizeof(nothing) / sizeof(nothing[0]); i++)
		visit(data, nothing[i], "");
	visit(data, "java.io.tmpdir", "/tmp");
	visit(data, "java.compiler", "");
}

static void visit_user(admin_pair_fn *visit, void *data)
{
	struct passwd *user = getpwuid(getuid());
	const char *directory = workdir_name();

	visit(data, "user.name", user ? user->pw_name : "?");
	visit(data, "user.home", user ? user->pw_dir : "?");
	visit(data, "user.dir", directory ? directory : "");
}

static void visit_size(const char *name, unsigned long long size, admin_pair_fn *visit, void *data)
{
	char text[32];

	(void)snprintf(text, sizeof(text), "%lluMB", size >> 20); /* it fits */
	visit(data, name, text);
}

void environment_visit(const char *version, admin_pair_fn *visit, void *data)
{
	struct utsname system = {0};
	struct sysinfo memory = {0};
	char host[256] = "";

	(void)uname(&system);
	(void)sysinfo(&memory);
	(void)gethostname(host, sizeof(host) - 1);
	visit(data, "zookeeper.version", version);
	visit(data, "host.name", host);
	visit_java(visit, data);
	visit(data, "os.name", system.sysname);
	visit(data, "os.arch", system.machine);
	visit(data, "os.version", system.release);
	visit_user(visit, data);
	visit_size("os.memory.free", memory.freeram * (unsigned long long)memory.mem_unit, visit,
		   data);
	visit_size("os.memory.max", memory.totalram * (unsigned long long)memory.mem_unit, visit,
		   data);
	visit_size("os.memory.total", memory.totalram * (unsigned long long)memory.mem_unit, visit,
		   data);
}
