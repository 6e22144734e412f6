#ifndef IO_SIGPIPE_H
#define IO_SIGPIPE_H

/*
 * libuv writes to sockets without MSG_NOSIGNAL, so a peer that closes its connection could kill the
 * process. After this call, such a write fails with EPIPE. SIGPIPE stays fatal if standard output
 * or standard error has lost its reader, as in "zkcli ls -R / | head".
 *
 * The call does nothing in a process that already ignores or handles SIGPIPE.
 */
void sigpipe_limit_to_output(void);

#endif
