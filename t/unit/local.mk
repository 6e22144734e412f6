# Unit tests. To add FOLDER/test-NAME.c, add one line to the list in FOLDER/local.mk.
unit_tests = $(cluster_tests)
cluster_tests =
check_PROGRAMS += $(unit_tests)
TESTS += $(unit_tests)

include %D%/lib/local.mk
if HAVE_CMOCKA
include %D%/base/local.mk
include %D%/cli/local.mk
if HAVE_FUSE
include %D%/fs/local.mk
endif
include %D%/history/local.mk
include %D%/net/local.mk
include %D%/peers/local.mk
include %D%/run/local.mk
include %D%/server/local.mk
include %D%/store/local.mk
include %D%/tree/local.mk
include %D%/zab/local.mk
include %D%/zk/local.mk
include %D%/zkfsd/local.mk
endif

# Cluster tests link the simulators' libraries instead of their folder's.
$(cluster_tests): LDADD = t/unit/lib/libcluster.a $(sim_libs)
cluster_objects = $(addsuffix .o,$(cluster_tests)) t/unit/server/hold-fixture.o
$(cluster_objects): AM_CPPFLAGS += -DWITH_MUTATIONS

# make check-FOLDER builds and runs the tests of one folder.
folder_checks = $(sort $(patsubst t/unit/%/,check-%,$(dir $(unit_tests))))
tests_of_folder = $(filter t/unit/$*/%,$(unit_tests))
.PHONY: $(folder_checks)
$(folder_checks): check-%: $$(tests_of_folder)
	+@$(run_only) TESTS='$(tests_of_folder)'
