# Tests of src/cli.
unit_tests += \
	%D%/test-cli \
	%D%/test-diff

%D%/%: LDADD = $(zkcli_LDADD) $(CMOCKA_LIBS)
