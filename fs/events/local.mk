fs_libfs_a_SOURCES += \
	%D%/audience.c %D%/audience.h \
	%D%/change.c %D%/change.h \
	%D%/change_forgotten.c \
	%D%/change_impl.h \
	%D%/change_one_shot.c \
	%D%/change_raise.c \
	%D%/command.c %D%/command.h \
	%D%/compare.c %D%/compare.h \
	%D%/compare_forgotten.c \
	%D%/compare_impl.h \
	%D%/compare_names.c \
	%D%/compare_notes.c \
	%D%/compare_path.c \
	%D%/event_line.c %D%/event_line.h \
	%D%/former.c %D%/former.h \
	%D%/inject.c %D%/inject.h \
	%D%/inject_answer.c \
	%D%/inject_follow.c \
	%D%/inject_impl.h \
	%D%/inject_move.c \
	%D%/inject_queue.c \
	%D%/moves.c %D%/moves.h \
	%D%/notifier.c %D%/notifier.h \
	%D%/old_names.c \
	%D%/overflow.c %D%/overflow.h \
	%D%/path_ring.c %D%/path_ring.h \
	%D%/prefetch.c %D%/prefetch.h \
	%D%/reach.c %D%/reach.h \
	%D%/readers.c %D%/readers.h \
	%D%/recall.c %D%/recall.h \
	%D%/turn.c %D%/turn.h
