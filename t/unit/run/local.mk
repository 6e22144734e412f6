# Tests of src/run.
unit_tests += \
	%D%/test-job \
	%D%/test-job-seeds \
	%D%/test-pace

check_LIBRARIES += %D%/libworld.a
t_unit_run_libworld_a_SOURCES = %D%/world.c %D%/world.h

%D%/%: LDADD = t/unit/run/libworld.a src/run/librun.a src/base/libbase.a $(CMOCKA_LIBS)
