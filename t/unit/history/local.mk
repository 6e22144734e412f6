# Tests of replica/history.
unit_tests += \
	%D%/test-history \
	%D%/test-history-backlog \
	%D%/test-history-model \
	%D%/test-history-rollback

%D%/%: LDADD = t/unit/history/libfixtures.a t/unit/lib/libshared.a replica/history/libhistory.a \
	$(tree_libs) $(CMOCKA_LIBS)

check_LIBRARIES += %D%/libfixtures.a
t_unit_history_libfixtures_a_SOURCES = %D%/recording.c %D%/recording.h
