#ifndef REPLICA_IO_DRIVER_ADMIN_H
#define REPLICA_IO_DRIVER_ADMIN_H

#include "replica/admin/view.h"
#include "replica/driver/driver_body.h"
#include "replica/driver/driver_impl.h"
#include "replica/driver/driver_transfer.h"
#include "replica/http/http.h"

/* This is shared by driver_admin.c, driver_view.c and driver_checkup.c. */
struct driver_admin {
	struct http *http;
	struct http *metrics;        /* the port for metrics alone */
	struct http *secure_metrics; /* the same with HTTPS */
	struct transfer *transfer;
	struct driver_checkup *checkup;
	struct trend trend;
	uv_timer_t clock;       /* of the trend and the events */
	uint64_t expired_count; /* METRIC_SESSIONS_EXPIRED, as far as the events have it */
	int64_t backup_due_s;   /* The checkup reads it for struct monitor. */
	atomic_uint body_count; /* driver_body.h */
	char hostname[256];
	char *file_text; /* zoo.cfg at the start, without its secrets */
};

/* What the HTTP thread has looked at for an exchange. */
struct driver_sight {
	struct monitor_process process;
	int64_t data_size;
	int64_t log_size;
	struct buf history; /* The loop adds the reply to page_ask_history, once it has come. */
	struct driver_body body;
};

/* Everything that an answer is made of, as it is now. */
void driver_look(struct driver *driver, const struct driver_sight *sight, struct admin_view *view);

/* Gives the replica this server's warnings and settings every second, with or without HTTP. */
struct driver_checkup *driver_checkup_new(struct driver *driver);
void driver_checkup_free(struct driver_checkup *checkup);
/* Call this once in a turn. It hurries the checkup when a refusal of writes begins or ends. */
void driver_tend_checkup(struct driver *driver);

/* A port that can't be opened is only a warning. */
void driver_open_admin(struct driver *driver);
/* For a check without a start: reads the stores of HTTPS, and warns as a start would. */
void driver_check_admin(struct driver *driver);
void driver_close_admin(struct driver *driver); /* idempotent */
/* Call it when a thread has woken the loop. It continues the transfer of a snapshot. */
void driver_update_admin(struct driver *driver);

#endif
