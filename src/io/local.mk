noinst_LIBRARIES += src/io/libio.a
src_io_libio_a_SOURCES = \
	%D%/address.c %D%/address.h \
	%D%/conn.c %D%/conn.h %D%/conn_impl.h \
	%D%/conn_budget.c \
	%D%/conn_names.c \
	%D%/conn_pool.c \
	%D%/conn_read.c \
	%D%/conn_tls.c \
	%D%/conn_write.c \
	%D%/connect.c \
	%D%/listener.c \
	%D%/log_signals.c %D%/log_signals.h \
	%D%/lookup.c %D%/lookup.h \
	%D%/loop.c %D%/loop.h \
	%D%/peer_user.c %D%/peer_user.h \
	%D%/resolver.c %D%/resolver.h \
	%D%/sigpipe.c %D%/sigpipe.h \
	%D%/work_queue.c %D%/work_queue.h
