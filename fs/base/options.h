#ifndef FS_OPTIONS_H
#define FS_OPTIONS_H

#include <sys/types.h>

#include "src/base/log.h"
#include "src/client/config_file.h"

/*
 * The command line of zkfs and of mount.zkfs, which zkfs(8) describes, checked and
 * with its defaults filled in. Strings are owned by the struct.
 */
enum fs_source_kind {
	FS_SOURCE_ENSEMBLE, /* host:port[,...][/chroot] */
	FS_SOURCE_CONFIG,   /* a zoo.cfg: run that replica, and mount it */
	FS_SOURCE_EMBEDDED, /* a data directory: run a standalone replica on it, and mount it */
};

enum fs_watch { FS_WATCH_AUTO, FS_WATCH_TREE, FS_WATCH_NODES };

#define FS_STALE_UNLIMITED INT64_MAX

struct fs_options {
	char *source;
	enum fs_source_kind source_kind;
	char *dir; /* absolute */
	bool foreground;
	bool fake; /* mount -f: check only */
	int32_t timeout_ms;
	bool ephemeral;
	bool emptydir; /* znodes that are empty, as programs make directories, are shown as such */
	bool link_copies; /* link=copy: fs/names/link_copy.h */
	bool sync;
	bool read_only;
	int32_t commit_ms; /* 0: only O_APPEND handles are committed when idle */
	char *acl;         /* zkCli's text form */
	bool has_acl;      /* acl= was given */
	uid_t uid;
	gid_t gid;
	mode_t file_mode;
	mode_t dir_mode;
	bool has_file_mode; /* fmode= was given */
	bool has_dir_mode;
	bool allow_other;
	bool has_allow_other; /* The option was given. */
	bool allow_root;      /* it excludes allow_other */
	bool auto_unmount;
	bool noexec;
	bool nosymfollow;
	bool follows_any_link; /* links=any: fs/request/confine.h */
	bool remount;          /* change the mount at dir; source is not looked at */
	size_t jute_maxbuffer; /* 0: not given */
	int64_t cache_size;    /* in bytes: fs/memory.h */
	int64_t default_cache_size;
	enum fs_watch watch;
	bool inotify;
	enum log_level log_level;
	/*
	 * TLS, and its files; NULL: the system's authorities, no certificate, the key is in cert.
	 */
	bool tls;
	char *ca;
	char *cert;
	char *key;
	/* SASL. NULL: by the user's Kerberos ticket; the servers are zookeeper/HOST. */
	bool sasl;
	char *jaas;
	const char *jaas_section; /* a constant, or a value of config */
	char *principal;
	bool retries_in_background; /* bg: mount before a server answers */
	bool is_public;             /* an embedded replica accepts all local users */
	char *history_retain;       /* of an embedded replica; NULL: its default */
	int64_t stale_ms;           /* how long reads go on without a quorum; 0: they don't */
	bool nocto;                 /* the cache answers without a lease: fs/core/fresh.h */
	bool hard;                  /* wait for a server for as long as it takes */
	bool fails_on_expire;       /* nothing works any more once the session has expired */
	char **auths;               /* "scheme:credentials", NULL at the end */
	size_t auth_count;
	const char **given; /* the names of the options that were given and have an effect */
	size_t given_count;
	struct config_file config; /* fs/host/configured.h; its path is NULL if none applies */
	char *fsname;              /* what mount(8) and df show as the source */
};

#endif
