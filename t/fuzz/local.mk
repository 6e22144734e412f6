# Fuzzers. In make check each is a test that runs over the corpus; configured
# with --enable-fuzzers CC=clang-22 they are libFuzzer's, which make check builds,
# with the corpus, and does not run:
#
#	make check TESTS= && t/fuzz/fuzz-txn t/fuzz/corpus/txn
fuzzers = \
	%D%/fuzz-request \
	%D%/fuzz-response \
	%D%/fuzz-txn \
	%D%/fuzz-apply \
	%D%/fuzz-snapshot \
	%D%/fuzz-server \
	%D%/fuzz-replica \
	%D%/fuzz-text \
	%D%/fuzz-config \
	%D%/fuzz-client \
	%D%/fuzz-packet \
	%D%/fuzz-members \
	%D%/fuzz-reconfig \
	%D%/fuzz-notification \
	%D%/fuzz-election \
	%D%/fuzz-ensemble \
	%D%/fuzz-apache \
	%D%/fuzz-takeover \
	%D%/fuzz-backup \
	%D%/fuzz-jaas \
	%D%/fuzz-attrs \
	%D%/fuzz-grants \
	%D%/fuzz-jks \
	%D%/fuzz-load \
	%D%/fuzz-past \
	%D%/fuzz-history \
	%D%/fuzz-admin \
	%D%/fuzz-cli

check_PROGRAMS += $(fuzzers) %D%/make-corpus
check_DATA += %D%/corpus.stamp

check_LIBRARIES += %D%/libdriver.a
t_fuzz_libdriver_a_SOURCES = %D%/driver.c %D%/fuzz.h
%D%/%: LDADD = t/fuzz/libdriver.a t/unit/lib/libshared.a src/cli/libcli.a $(zkfsd_LDADD) $(EDIT_LIBS)

scratch_server = %D%/scratch-server.c %D%/scratch-server.h
t_fuzz_fuzz_attrs_SOURCES = %D%/fuzz-attrs.c fs/base/attrs.c
t_fuzz_fuzz_takeover_SOURCES = %D%/fuzz-takeover.c $(scratch_server)
t_fuzz_fuzz_backup_SOURCES = %D%/fuzz-backup.c $(scratch_server)
t_fuzz_make_corpus_SOURCES = %D%/make-corpus.c %D%/corpus-folders.c %D%/corpus-folders.h \
	%D%/corpus-keeper.c

if FUZZERS
$(fuzzers): private AM_LDFLAGS += -fsanitize=fuzzer
else
# Their main is that of driver.c, in libdriver.a.
TESTS += $(fuzzers)
endif

%D%/corpus.stamp: %D%/make-corpus$(EXEEXT) t/unit/lib/vectors-client.txt t/unit/lib/vectors-log.txt \
		t/unit/lib/vectors-snapshot.txt t/unit/lib/vectors-quorum.txt t/unit/lib/vectors-election.txt
	$(AM_V_GEN)rm -rf %D%/corpus && \
	srcdir='$(abs_top_srcdir)' %D%/make-corpus$(EXEEXT) %D%/corpus && \
	: >$@

CLEANFILES += %D%/corpus.stamp
clean-local: clean-corpus
.PHONY: clean-corpus
clean-corpus:
	-rm -rf %D%/corpus

# Inputs that once broke one.
EXTRA_DIST += %D%/regressions/txn/time-before-all-dates %D%/regressions/jks/made-by-keytool \
	%D%/regressions/jks/pkcs12-in-the-clear \
	%D%/regressions/reconfig/host-with-a-backslash
