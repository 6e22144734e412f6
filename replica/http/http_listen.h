#ifndef REPLICA_IO_HTTP_LISTEN_H
#define REPLICA_IO_HTTP_LISTEN_H

/*
 * A socket that listens: host NULL, "0.0.0.0" or "::" is all addresses, of IPv4 and IPv6; port 0 is
 * any free one, and *ret_port tells which. Its descriptor, or a negative errno.
 */
int http_listen(const char *host, int port, int *ret_port);

#endif
