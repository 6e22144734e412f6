#ifndef REPLICA_DRIVER_WORDS_H
#define REPLICA_DRIVER_WORDS_H

#include "replica/driver/driver_ports.h"

/*
 * The four-letter words on the loop. A short answer is written at once. Of all long answers, one
 * slice is made in each turn, for the oldest whose client has read the slices before.
 */

/* Return true if the answer is complete. Otherwise the client has a listing from now on. */
bool driver_answer_word(struct driver *driver, struct client_socket *client, const char word[4],
			struct bytes rest);
bool driver_words_have_work(const struct driver *driver);
/* Write one slice. Return a client that is to be closed now, or NULL. */
struct client_socket *driver_continue_words(struct driver *driver);
/* Free the client's listing, if it has one. */
void driver_forget_word(struct client_socket *client);

/* Fill in everything that monitoring asks for, except the figures of the process. */
void driver_monitor(const struct driver *driver, struct monitor *monitor);

/* Return whether grants are enforced. */
bool driver_is_closed(const struct driver *driver);

#endif
