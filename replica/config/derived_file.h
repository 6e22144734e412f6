#ifndef REPLICA_CONFIG_DERIVED_FILE_H
#define REPLICA_CONFIG_DERIVED_FILE_H

/*
 * Replaces `path` with `text`, atomically and durably. The file gets the owner, group, mode and ACL
 * of `source`, and is at no time readable by anyone who can't read `source`: if this process may
 * not assign the group, the new group gets no access of its own. 0 or a negative errno.
 */
int derived_file_write(const char *path, const char *text, const char *source);

#endif
