# These are linked as a part of replica/zab/libzab.a.
quorum_sources = \
	%D%/claim.c %D%/claim.h \
	%D%/history.c %D%/history.h \
	%D%/identity.c %D%/identity.h \
	%D%/marks.c %D%/marks.h \
	%D%/members.c %D%/members.h \
	%D%/notification.c %D%/notification.h \
	%D%/packet.c %D%/packet.h \
	%D%/quorum_server.c %D%/quorum_server.h \
	%D%/readers_note.c %D%/readers_note.h \
	%D%/release.c %D%/release.h \
	%D%/rights.c %D%/rights.h \
	%D%/standing.h \
	%D%/voter_set.c %D%/voter_set.h
