# Tests of src/base.
unit_tests += \
	%D%/test-base \
	%D%/test-log-file \
	%D%/test-number \
	%D%/test-properties \
	%D%/test-slab \
	%D%/test-spool

%D%/%: LDADD = src/base/libbase.a $(CMOCKA_LIBS)
