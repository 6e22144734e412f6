#ifndef IO_PEER_USER_H
#define IO_PEER_USER_H

#include <sys/types.h>

/*
 * Find the user who owns the other end of a TCP connection from this machine. Returns a negative
 * errno if that is unknown: the peer is elsewhere, or has closed its socket.
 */
int peer_user_find(int fd, uid_t *ret_user);

/* Return whether the user is root or this process's own, who can both read its files. */
bool peer_user_is_owner(uid_t user);

/*
 * Return whether the user database has the user in the group. This blocks while a directory service
 * answers, and a failed lookup gives false.
 */
bool peer_user_is_member(uid_t user, gid_t group);

#endif
