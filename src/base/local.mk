noinst_LIBRARIES += src/base/libbase.a
src_base_libbase_a_SOURCES = \
	%D%/assert.c %D%/assert.h \
	%D%/blob.c %D%/blob.h \
	%D%/buf.c %D%/buf.h \
	%D%/bytes.c %D%/bytes.h \
	%D%/daemon.c %D%/daemon.h \
	%D%/disk.c %D%/disk.h \
	%D%/endian.h \
	%D%/error.c %D%/error.h \
	%D%/heap.c %D%/heap.h \
	%D%/heap_trim.c %D%/heap_trim.h \
	%D%/inherited.c %D%/inherited.h \
	%D%/list.h \
	%D%/local_time.h \
	%D%/lock_ioctl.h \
	%D%/log.c %D%/log.h \
	%D%/log_file.c %D%/log_file.h \
	%D%/log_queue.c %D%/log_queue.h \
	%D%/map.c %D%/map.h \
	%D%/mem.c %D%/mem.h \
	%D%/memory_limit.c %D%/memory_limit.h \
	%D%/mistyped.c %D%/mistyped.h \
	%D%/mount_table.c %D%/mount_table.h \
	%D%/msec.h \
	%D%/mutation.h \
	%D%/needs.c %D%/needs.h \
	%D%/number.c %D%/number.h \
	%D%/prng.c %D%/prng.h \
	%D%/proc.c %D%/proc.h \
	%D%/properties.c %D%/properties.h \
	%D%/siphash.c %D%/siphash.h \
	%D%/slab.c %D%/slab.h \
	%D%/spelling.c %D%/spelling.h \
	%D%/spool.c %D%/spool.h \
	%D%/text.c %D%/text.h \
	%D%/thread.h \
	%D%/utf8.c %D%/utf8.h \
	%D%/workdir.c %D%/workdir.h
