# Tests. All of them, cmocka programs and shell scripts alike, speak TAP to the
# one driver, and make check counts their points together.

AM_TESTS_ENVIRONMENT = \
	CMOCKA_MESSAGE_OUTPUT=TAP; export CMOCKA_MESSAGE_OUTPUT; \
	srcdir='$(abs_top_srcdir)'; export srcdir; \
	builddir='$(abs_top_builddir)'; export builddir; \
	ASAN_OPTIONS='detect_leaks=1:abort_on_error=0'; export ASAN_OPTIONS; \
	UBSAN_OPTIONS='print_stacktrace=1'; export UBSAN_OPTIONS; \
	TSAN_OPTIONS='die_after_fork=0'; export TSAN_OPTIONS;

TEST_EXTENSIONS = .sh
LOG_DRIVER = env AM_TAP_AWK='$(AWK)' $(SHELL) $(top_srcdir)/build-aux/tap-driver.sh
LOG_COMPILER = $(top_srcdir)/%D%/lib/cmocka-tap.sh
SH_LOG_DRIVER = $(LOG_DRIVER)
# A shell test that ends early has no plan or says so; its status counts nothing twice.
AM_SH_LOG_DRIVER_FLAGS = --ignore-exit

# $(call catalog,CONDITION) is the lines of t/catalog for which that condition of awk holds, the
# slowest first: the path of a script, or a pattern for a folder of programs.
catalog = $(shell sort -k 3,3nr $(top_srcdir)/%D%/catalog | $(AWK) '{ level = $$2; flags = $$4 } \
	/^[a-z]/ && ($(1)) { print "t/" $$1 (/^t[0-9]/ ? ".sh" : "/%") }')
# configure defines SH_TESTS as this list.
catalog_scripts := $(call catalog,/^t[0-9]/)

include t/sim/local.mk
TESTS += $(SH_TESTS)
EXTRA_DIST += %D%/catalog $(SH_TESTS) \
	%D%/life/__init__.py \
	%D%/life/__main__.py \
	%D%/life/clients.py \
	%D%/life/config.py \
	%D%/life/ensemble.py \
	%D%/life/expect.py \
	%D%/life/life.py \
	%D%/life/model.py \
	%D%/life/server.py \
	%D%/life/steps/__init__.py \
	%D%/life/steps/backups.py \
	%D%/life/steps/crashes.py \
	%D%/life/steps/members.py \
	%D%/life/steps/mistakes.py \
	%D%/life/steps/programs.py \
	%D%/life/steps/restores.py \
	%D%/life/steps/step.py

# Each release in scripts/releases has an archive of its data.
EXTRA_DIST += %D%/stored/make.sh \
	$(shell $(AWK) '/^[0-9]/ { print "t/stored/" $$1 ".tar.xz" }' $(top_srcdir)/scripts/releases)

include t/lib/local.mk

# A test program links the LDADD of its folder: the pattern with the longest folder applies. It
# depends on those libraries alone, so a change relinks only the programs that it can affect.
%D%/%: LDADD = t/unit/lib/libshared.a $(zkfsd_LDADD) $(FUSE_LIBS)
tree_libs = replica/tree/libtree.a src/zk/libzk.a src/base/libbase.a $(DEFLATE_LIBS) $(CRYPTO_LIBS)
.SECONDEXPANSION:
$(check_PROGRAMS): $$(filter %.a,$$(LDADD))

# What failed or killed tests left; a mount among it is not entered.
clean-local: clean-trash
.PHONY: clean-trash
clean-trash:
	-rm -rf --one-file-system $(builddir)/t/trash.*

include t/unit/local.mk
include t/fuzz/local.mk
include t/model/local.mk
include t/bench/local.mk
include t/suites.mk
