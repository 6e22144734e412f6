fs_libfs_a_SOURCES += \
	%D%/commit_state.c %D%/commit_state.h \
	%D%/content.c %D%/content.h \
	%D%/draft.c %D%/draft.h \
	%D%/holder.c %D%/holder.h \
	%D%/state.c %D%/state.h \
	%D%/view.c %D%/view.h
