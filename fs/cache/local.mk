fs_libfs_a_SOURCES += \
	%D%/acl.c \
	%D%/announced.c %D%/announced.h \
	%D%/ask.c \
	%D%/cache.h \
	%D%/cache_impl.h \
	%D%/entry.c \
	%D%/era.c \
	%D%/facts.c \
	%D%/journal.c %D%/journal.h \
	%D%/limit.c \
	%D%/listing.c %D%/listing.h \
	%D%/lru.c \
	%D%/name_set.c %D%/name_set.h \
	%D%/news.c \
	%D%/output.c %D%/output.h \
	%D%/proof.c \
	%D%/root.c %D%/root.h \
	%D%/step.c \
	%D%/trust.c \
	%D%/type.c \
	%D%/znode.h
