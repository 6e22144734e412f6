# Tests of src/cli.
unit_tests += \
	%D%/test-cli

%D%/%: LDADD = $(zkcli_LDADD) $(CMOCKA_LIBS)
