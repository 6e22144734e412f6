# The suites: which tests of t/catalog run together, and how. t/README explains them.

test_programs = $(filter-out %.sh,$(TESTS))
tests_where = $(filter $(call catalog,$(1)),$(TESTS))
# $(call servers,TEST,CONDITION) lets that script use Apache's server only if the condition holds.
servers = TEST_SERVERS=$(if $(filter $(1),$(call catalog,$(2))),,zkfsd)

# make suite SUITE=NAME builds and runs suite_NAME, with the variables in environment_NAME,
# which gets the path of the test as $(1).
suite_quick = $(call tests_where,level == "quick")

suite_basic = $(call tests_where,level ~ /quick|basic/)
environment_basic = STORE_EVERY=16 $(call servers,$(1),flags ~ /z/)

# SELECTED is a file with the output of scripts/test-select.
suite_changed = $(filter $(foreach name,$(file <$(SELECTED)),t/$(name).sh t/$(name)/%),$(TESTS))
environment_changed = $(environment_ci)

# scripts/test --ci runs these two suites.
suite_ci = $(call tests_where,level ~ /quick|basic|ci/)
environment_ci = $(environment_basic) FAILOVER_SEEDS=200 TEST_BURST=1000

suite_units = $(unit_tests) $(fuzzers)
environment_units = STORE_EVERY=16 SNAP_STEPS=12

# scripts/coverage and scripts/conditions run these programs, and the simulators.
suite_fast = $(filter t/unit/zab/% t/unit/server/% t/sim/scenario/%,$(test_programs))
# They run these for replica/store and replica/sqlite.
suite_store = $(filter t/unit/store/% t/sim/store/%,$(test_programs))

# These scripts compile, so they run apart from the others.
suite_package = $(call tests_where,level == "package")
environment_package = TEST_PACKAGE=1

# A script that runs under the sanitizers, too, has its turn on Apache's server there.
suite_gcc = $(filter-out $(suite_package),$(TESTS))
environment_gcc = $(call servers,$(1),flags !~ /a/)

# These compare with, take over from and join the earlier series of Apache ZooKeeper. The system's
# 3.8 may be missing, and can lose writes under faults.
suite_apache38 = $(filter $(foreach name,2002 2300 2310 2330 4220,t/t$(name)-%),$(TESTS))
environment_apache38 = TEST_APACHE=3.8 TEST_REQUIRE_APACHE=
suite_apache39 = $(suite_apache38) $(filter $(foreach name,2400 4100 4102 4200 4350,t/t$(name)-%),$(TESTS))
environment_apache39 = TEST_APACHE=3.9

suite_sanitizers = $(call tests_where,flags ~ /a/)
environment_sanitizers = STORE_EVERY=16 SNAP_STEPS=12 ZABSIM_SEEDS=200 REPLICASIM_SEEDS=60 \
	SIM_MUTATIONS=no

suite_threads = $(call tests_where,flags ~ /t/)
environment_threads = STORE_EVERY=16 TEST_SERVERS=zkfsd TSAN_OPTIONS=die_after_fork=0
# The ThreadSanitizer of gcc 12 can't map its memory under the address randomization of newer kernels.
wrapper_threads = setarch --addr-no-randomize

# The programs that the tests of a suite need.
tools_quick = $(check_DATA) t/sim/zabsim t/sim/replicasim
tools_basic = $(check_DATA) $(check_PROGRAMS)
tools_units = $(check_DATA)
tools_fuzzers = $(check_DATA) $(fuzzers)
tools_changed = $(filter-out $(test_programs),$(tools_basic))
tools_ci = $(tools_basic)
tools_gcc = $(tools_basic)
tools_sanitizers = $(tools_basic)

# TEST_ONLY='t3100 test-zab' narrows a suite to the tests whose names begin so.
is_wanted = $(if $(TEST_ONLY),$(filter $(addsuffix %,$(TEST_ONLY)),$(notdir $(1))),yes)
wanted = $(foreach test,$(suite_$(SUITE)),$(if $(call is_wanted,$(test)),$(test)))
# The slowest tests start first: started last, one of them would run alone.
slowest_first = $(foreach pattern,$(call catalog,1),$(filter $(pattern),$(1)))
suite_tests = $(strip $(call slowest_first,$(wanted)))

TESTS_ENVIRONMENT = $(if $(environment_$(SUITE)),export $(call environment_$(SUITE),$(@:.log=.sh));)

# $(call command,TEST) runs that test of the suite, in the build directory.
command = $(strip $(call environment_$(SUITE),$(1)) $(if $(filter %.sh,$(1)),,srcdir=$(top_srcdir)) \
	$(wrapper_$(SUITE)) $(if $(filter %.sh,$(1)),$(top_srcdir)/)$(1))

# $(run_only) TESTS='...' runs tests that are built already, and builds no others.
run_only = $(MAKE) $(AM_MAKEFLAGS) check-TESTS check_PROGRAMS= check_LIBRARIES= check_DATA= \
	look_up_revision=

.PHONY: quick suite suite-programs suite-list suite-record
quick:
	+@$(MAKE) $(AM_MAKEFLAGS) $(if $(filter -j%,$(MAKEFLAGS)),,-j "$$(nproc)") suite SUITE=quick
suite: suite-programs
	+@$(run_only) TESTS='$(suite_tests)'
# Not "all": its sub-make would build the same objects at the same time.
suite-programs: all-am $$(filter-out $$(SH_TESTS),$$(suite_tests)) $$(tools_$$(SUITE))
# scripts/test runs a suite that is built already, and keeps its results in the directory RESULTS.
suite-record:
	@test -n '$(TEST_ONLY)$(suite_tests)' || { echo 'suite $(SUITE) has no tests'; exit 1; }
	@$(AM_TESTS_ENVIRONMENT) \
	printf '%s\n' $(foreach test,$(suite_tests),'$(test) $(call command,$(test))') | \
		$(top_srcdir)/scripts/test-run '$(RESULTS)' suite $(SUITE)
suite-list:
	@printf '%s\n' $(suite_tests)
