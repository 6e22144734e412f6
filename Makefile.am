# One convenience library a folder; each folder's own list is its local.mk.
# The order here is the order of the layers: who may include whom is checked
# by t/t0001-layers.sh.

# The search for built-in rules would take more than half of the time that make needs to start.
GNUMAKEFLAGS = --no-builtin-rules

# config.h comes first everywhere: it says which extensions of libc are seen.
AM_CPPFLAGS = -include config.h -I$(top_builddir) -I$(top_srcdir)
AM_CFLAGS = -std=gnu23 $(WARN_CFLAGS) $(HARDEN_CFLAGS) $(SPEED_CFLAGS) $(SAN_CFLAGS) $(UV_CFLAGS) \
	$(SQLITE_CFLAGS) $(DEFLATE_CFLAGS) $(CRYPTO_CFLAGS) $(SASL_CFLAGS) $(EDIT_CFLAGS) $(FUSE_CFLAGS) \
	$(HTTP_CFLAGS) $(CMOCKA_CFLAGS)
common_ldflags = $(LINKER_LDFLAGS) $(LIBC_LDFLAGS) $(HARDEN_LDFLAGS) $(SAN_CFLAGS) -Wl,--as-needed
AM_LDFLAGS = $(common_ldflags) $(NO_LTO_LDFLAGS)

# What is installed stays inside the prefix there.
AM_DISTCHECK_CONFIGURE_FLAGS = --without-mount-helper-dir

noinst_LIBRARIES =
bin_PROGRAMS =
bin_SCRIPTS =
dist_bin_SCRIPTS =
dist_man_MANS =
check_LIBRARIES =
check_PROGRAMS =
TESTS =
EXTRA_DIST = CONTRIBUTING LICENSE README src/README t/README t/bench/README .clang-format
CLEANFILES =
DISTCLEANFILES =

include src/base/local.mk
include src/zk/local.mk
include src/io/local.mk
include src/tls/local.mk
include src/client/local.mk
include src/sasl/local.mk
include src/cli/local.mk
include src/run/local.mk
include src/man/local.mk
include replica/crc/local.mk
include replica/metrics/local.mk
include replica/quorum/local.mk
include replica/zab/local.mk
include replica/tree/local.mk
include replica/server/local.mk
include replica/admin/local.mk
include replica/sqlite/local.mk
include replica/store/local.mk
include replica/history/local.mk
include replica/peers/local.mk
include replica/apache/local.mk
include replica/config/local.mk
include replica/system/local.mk
include replica/data/local.mk
include replica/http/local.mk
include replica/driver/local.mk
include replica/zkfsd/local.mk
include fs/local.mk
include scripts/local.mk
include t/local.mk
