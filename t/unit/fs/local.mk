# Tests of fs.
unit_tests += \
	%D%/test-fs-attrs \
	%D%/test-fs-cache-step \
	%D%/test-fs-change \
	%D%/test-fs-change-own \
	%D%/test-fs-commit \
	%D%/test-fs-commit-failures \
	%D%/test-fs-commit-names \
	%D%/test-fs-commit-outages \
	%D%/test-fs-commit-random \
	%D%/test-fs-content \
	%D%/test-fs-holder \
	%D%/test-fs-home \
	%D%/test-fs-inject \
	%D%/test-fs-journal \
	%D%/test-fs-messages \
	%D%/test-fs-name \
	%D%/test-fs-node \
	%D%/test-fs-opener \
	%D%/test-fs-overflow \
	%D%/test-fs-path-ring \
	%D%/test-fs-policy \
	%D%/test-fs-predecessor \
	%D%/test-fs-rename \
	%D%/test-fs-retry \
	%D%/test-fs-znode

%D%/%: LDADD = $(zkfs_LDADD) $(CMOCKA_LIBS)

# These tests replace modules of the product with fakes.
fake_mount = %D%/fake-fresh.c %D%/fake-mount.c %D%/fake-mount.h %D%/fake-znodes.c %D%/fake-znodes.h
change_fixture = %D%/change-fixture.c %D%/change-fixture.h $(fake_mount)
t_unit_fs_test_fs_change_SOURCES = %D%/test-fs-change.c $(change_fixture)
t_unit_fs_test_fs_change_own_SOURCES = %D%/test-fs-change-own.c $(change_fixture)
t_unit_fs_test_fs_rename_SOURCES = %D%/test-fs-rename.c $(fake_mount)

commit_fixture = %D%/commit-fixture.c %D%/commit-fixture.h
t_unit_fs_test_fs_commit_SOURCES = %D%/test-fs-commit.c $(commit_fixture)
t_unit_fs_test_fs_commit_failures_SOURCES = %D%/test-fs-commit-failures.c $(commit_fixture)
t_unit_fs_test_fs_commit_names_SOURCES = %D%/test-fs-commit-names.c $(commit_fixture)
t_unit_fs_test_fs_commit_outages_SOURCES = %D%/test-fs-commit-outages.c $(commit_fixture)
t_unit_fs_test_fs_commit_random_SOURCES = %D%/test-fs-commit-random.c $(commit_fixture)

t_unit_fs_test_fs_inject_SOURCES = %D%/test-fs-inject.c %D%/fake-fresh.c
t_unit_fs_test_fs_znode_SOURCES = %D%/test-fs-znode.c %D%/znode-fixture.c %D%/znode-fixture.h
