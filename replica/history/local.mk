noinst_LIBRARIES += replica/history/libhistory.a
replica_history_libhistory_a_SOURCES = \
	%D%/archive.c %D%/archive.h \
	%D%/archive_clock.c \
	%D%/archive_load.c \
	%D%/block.c %D%/block.h \
	%D%/cursor.c %D%/cursor.h \
	%D%/delta.c %D%/delta.h \
	%D%/direct.c %D%/direct.h \
	%D%/eraser.c %D%/eraser.h \
	%D%/file.c %D%/file.h \
	%D%/key_index.c %D%/key_index.h \
	%D%/old_tree.c %D%/old_tree.h \
	%D%/packed.c %D%/packed.h \
	%D%/reader.c %D%/reader.h \
	%D%/reader_changes.c \
	%D%/reader_children.c \
	%D%/recorder.c %D%/recorder.h \
	%D%/records.c %D%/records.h \
	%D%/rollback.c %D%/rollback.h \
	%D%/span.c \
	%D%/undo_log.c %D%/undo_log.h %D%/undo_log_impl.h %D%/undo_log_life.h \
	%D%/verify.c
