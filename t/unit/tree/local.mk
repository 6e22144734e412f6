# Tests of replica/tree and replica/crc.
unit_tests += \
	%D%/test-apache-files \
	%D%/test-auth \
	%D%/test-crc \
	%D%/test-prefetch \
	%D%/test-session \
	%D%/test-snapshot \
	%D%/test-size-scan \
	%D%/test-tree \
	%D%/test-txn \
	%D%/test-watch \
	%D%/test-znode-index

%D%/%: LDADD = t/unit/lib/libshared.a $(tree_libs) $(CMOCKA_LIBS)
