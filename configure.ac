AC_PREREQ([2.69])
AC_INIT([zkfs], [1.3.0], [], [zkfs])
AC_CONFIG_SRCDIR([src/base/buf.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_HEADERS([config.h])
# The rules of the tests (t/local.mk) need GNU make.
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects -Wall -Wno-override -Wno-portability dist-xz no-dist-gzip])
AC_REQUIRE_AUX_FILE([tap-driver.sh])
AM_SILENT_RULES([yes])

# This option changes defaults, so it comes before the checks that use them.
AC_ARG_ENABLE([developer],
  [AS_HELP_STRING([--enable-developer],
    [build for a fast loop of editing and testing: -O1 -Werror, no link-time optimization, and no
     commit in the version])],
  [], [enable_developer=no])
AS_IF([test "$enable_developer" = yes], [: "${CFLAGS=-g -O1}" "${enable_werror=yes}" "${enable_lto=no}"])
AM_CONDITIONAL([DEVELOPER], [test "$enable_developer" = yes])

AC_PROG_CC
AC_USE_SYSTEM_EXTENSIONS

# The distributions' own compilers build the packages and the image, so this asks for the language
# and not for a version. Makefile.am passes the flag.
AC_MSG_CHECKING([whether $CC compiles C23])
saved_CFLAGS=$CFLAGS
CFLAGS="-std=gnu23 $CFLAGS"
AC_COMPILE_IFELSE([AC_LANG_SOURCE([[#include <stdckdint.h>
static_assert(true);]])], [AC_MSG_RESULT([yes])], [
  AC_MSG_RESULT([no])
  AC_MSG_ERROR([zkfs needs a compiler for C23, such as GCC 16 or Clang 22. Name it with CC=.])])
CFLAGS=$saved_CFLAGS

AC_SYS_LARGEFILE
AM_PROG_AR
AC_PROG_RANLIB
AS_VAR_IF([ARFLAGS], [], [ARFLAGS=cr])
AC_SUBST([ARFLAGS])
AC_PROG_AWK
AC_PROG_LN_S
AC_PROG_MKDIR_P

PKG_PROG_PKG_CONFIG([0.29])
AC_SEARCH_LIBS([pthread_create], [pthread])
# what src/io is made of: sockets, and TLS on them
PKG_CHECK_MODULES([UV], [libuv >= 1.40 libssl >= 3.0 libcrypto >= 3.0])
PKG_CHECK_MODULES([SQLITE], [sqlite3 >= 3.34])
PKG_CHECK_MODULES([CRYPTO], [libcrypto >= 3.0])
# zlib and snappy read files that Apache's server compressed, piece by piece. Some distributions
# ship libdeflate or snappy without a file for pkg-config.
PKG_CHECK_MODULES([DEFLATE], [libdeflate zlib snappy], [], [
  AC_CHECK_LIB([deflate], [libdeflate_crc32], [:], [AC_MSG_ERROR([libdeflate is missing])])
  AC_CHECK_LIB([z], [inflate], [:], [AC_MSG_ERROR([zlib is missing])])
  AC_CHECK_LIB([snappy], [snappy_uncompress], [:], [AC_MSG_ERROR([Snappy is missing])])
  DEFLATE_LIBS='-ldeflate -lz -lsnappy'])

# ISA-L only makes checksums faster (replica/crc/crc.h), so the build goes on without it.
AC_ARG_WITH([isal], [AS_HELP_STRING([--without-isal], [do not use ISA-L for faster checksums])],
  [], [with_isal=check])
AS_IF([test "$with_isal" != no], [
  PKG_CHECK_MODULES([ISAL], [libisal], [
    with_isal=yes
    AC_DEFINE([HAVE_ISAL], [1], [Define to 1 to compute long checksums with ISA-L.])
    DEFLATE_CFLAGS="$DEFLATE_CFLAGS $ISAL_CFLAGS"
    DEFLATE_LIBS="$DEFLATE_LIBS $ISAL_LIBS"], [
    AS_IF([test "$with_isal" = yes], [AC_MSG_ERROR([ISA-L is missing])])
    with_isal=no])])

# ZKFS_PART(OPTION, VARIABLE, MODULES, WHAT): a part that is built unless --without-OPTION is given.
# A missing library is an error, so that no build lacks a part by accident.
AC_DEFUN([ZKFS_PART], [
  AC_ARG_WITH([$1], [AS_HELP_STRING([--without-$1], [leave out $4])], [], [with_$1=yes])
  AS_IF([test "$with_$1" != no], [
    PKG_CHECK_MODULES([$2], [$3], [with_$1=yes], [AC_MSG_ERROR([$$2_PKG_ERRORS

Install $3, or pass --without-$1 to leave out $4.])])])
  AM_CONDITIONAL([HAVE_$2], [test "$with_$1" = yes])])

ZKFS_PART([fuse], [FUSE], [fuse3 >= 3.10], [the mount (the program zkfs)])
# libedit has a BSD licence, as readline has not
ZKFS_PART([edit], [EDIT], [libedit >= 3.1], [line editing and history in zkcli])
ZKFS_PART([sasl], [SASL], [libsasl2 >= 2.1.27 krb5-gssapi], [SASL and Kerberos])
ZKFS_PART([http], [HTTP], [libmicrohttpd >= 0.9.72], [the HTTP port of zkfsd])

# musl gives a thread 128 KiB of stack, unless the program asks for more.
AC_CHECK_DECL([__GLIBC__], [], [LIBC_LDFLAGS=-Wl,-z,stack-size=8388608], [[#include <limits.h>]])
AC_SUBST([LIBC_LDFLAGS])

PKG_CHECK_MODULES([CMOCKA], [cmocka >= 1.1.5], [have_cmocka=yes], [have_cmocka=no])
AM_CONDITIONAL([HAVE_CMOCKA], [test "$have_cmocka" = yes])

# The simulator of the mount needs coroutines, which musl lacks.
AC_CHECK_TOOL([OBJCOPY], [objcopy])
AC_CHECK_FUNC([makecontext])
AM_CONDITIONAL([HAVE_MOUNTSIM], [test "$with_fuse,$ac_cv_func_makecontext,${OBJCOPY:+yes}" = yes,yes,yes])

AC_ARG_ENABLE([werror],
  [AS_HELP_STRING([--enable-werror], [treat compiler warnings as errors])],
  [], [enable_werror=no])
AC_ARG_ENABLE([sanitizers],
  [AS_HELP_STRING([--enable-sanitizers@<:@=thread@:>@],
    [build with AddressSanitizer and UndefinedBehaviorSanitizer, or with ThreadSanitizer])],
  [], [enable_sanitizers=no])
AC_ARG_ENABLE([hardening],
  [AS_HELP_STRING([--disable-hardening],
    [do not add the stack protector, _FORTIFY_SOURCE, RELRO and BIND_NOW])],
  [], [enable_hardening=yes])
AC_ARG_ENABLE([lto],
  [AS_HELP_STRING([--disable-lto], [do not optimize zkfsd and zkfs across source files])],
  [], [enable_lto=yes])
AC_ARG_ENABLE([fuzzers],
  [AS_HELP_STRING([--enable-fuzzers], [build the fuzzers with libFuzzer (needs CC=clang)])],
  [], [enable_fuzzers=no])
AM_CONDITIONAL([FUZZERS], [test "$enable_fuzzers" = yes])

WARN_CFLAGS="-Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith -Wvla -Wno-unused-parameter"
AS_IF([test "$enable_werror" = yes], [WARN_CFLAGS="$WARN_CFLAGS -Werror"])
AS_CASE([$enable_sanitizers],
  [yes], [SAN_CFLAGS="-fsanitize=address,undefined -fno-sanitize-recover=all -fno-omit-frame-pointer"],
  [thread], [SAN_CFLAGS="-fsanitize=thread"],
  [no], [],
  [AC_MSG_ERROR([--enable-sanitizers takes yes, no or thread, not $enable_sanitizers])])
AS_IF([test "$enable_fuzzers" = yes], [SAN_CFLAGS="$SAN_CFLAGS -fsanitize=fuzzer-no-link"])
AC_SUBST([WARN_CFLAGS])
AC_SUBST([SAN_CFLAGS])

# ZKFS_ADD_FLAG(VARIABLE, FLAG): appends FLAG to VARIABLE if a program builds with it, without a warning.
AC_DEFUN([ZKFS_ADD_FLAG], [
  AC_MSG_CHECKING([whether $CC accepts $2])
  saved_CFLAGS=$CFLAGS
  CFLAGS="$CFLAGS -Werror $2"
  AC_LINK_IFELSE([AC_LANG_PROGRAM([[#include <string.h>]])], [accepted=yes], [accepted=no])
  CFLAGS=$saved_CFLAGS
  AC_MSG_RESULT([$accepted])
  AS_IF([test $accepted = yes], [$1="$$1 $2"])])

# A change to a library relinks dozens of test programs, and gold is the faster linker.
AS_IF([test "$enable_developer" = yes], [ZKFS_ADD_FLAG([LINKER_LDFLAGS], [-fuse-ld=gold])])
AC_SUBST([LINKER_LDFLAGS])

# The user's CFLAGS and LDFLAGS come after these flags, and so override them.
AS_IF([test "$enable_hardening" != no], [
  ZKFS_ADD_FLAG([HARDEN_CFLAGS], [-fstack-protector-strong])
  ZKFS_ADD_FLAG([HARDEN_CFLAGS], [-fstack-clash-protection])
  ZKFS_ADD_FLAG([HARDEN_LDFLAGS], [-Wl,-z,relro])
  ZKFS_ADD_FLAG([HARDEN_LDFLAGS], [-Wl,-z,now])
  # _FORTIFY_SOURCE needs the optimizer, and hides calls of libc from the sanitizers. A level that
  # the user or the compiler has set stays as it is.
  AS_IF([test "$enable_sanitizers" = no],
    [AC_COMPILE_IFELSE([AC_LANG_SOURCE([[
#if !defined __OPTIMIZE__ || defined _FORTIFY_SOURCE
#error
#endif
]])], [ZKFS_ADD_FLAG([HARDEN_CFLAGS], [-D_FORTIFY_SOURCE=2])])])])
AC_SUBST([HARDEN_CFLAGS])
AC_SUBST([HARDEN_LDFLAGS])
AC_SUBST([enable_hardening])

# A request passes through hundreds of small functions in many files, so the daemons gain from link-time
# optimization. The objects hold machine code too, so that the other programs link quickly without it.
# Clang's objects would need another linker and archiver. A choice in the user's CFLAGS stands.
AC_COMPILE_IFELSE([AC_LANG_SOURCE([[
#if !defined __OPTIMIZE__ || defined __clang__
#error
#endif
]])], [], [enable_lto=no])
AS_CASE([$CFLAGS], [*-flto*|*-fno-lto*], [enable_lto='as in CFLAGS'])
AS_IF([test "$enable_lto" = yes && test "$enable_sanitizers" = no],
  [ZKFS_ADD_FLAG([SPEED_CFLAGS], [-flto=auto -ffat-lto-objects])])
# Across files, GCC warns about fields that are only set and read under the same condition.
AS_IF([test -n "$SPEED_CFLAGS"], [NO_LTO_LDFLAGS=-fno-lto LTO_LDFLAGS=-Wno-maybe-uninitialized],
  [test "$enable_lto" = yes], [enable_lto=no])
# Even without -flto, GCC would optimize the objects of an earlier configuration at every link.
AS_IF([test "$enable_lto" = no], [NO_LTO_LDFLAGS=-fno-lto LTO_LDFLAGS=-fno-lto])
# With -O3's limit for inlining, a busy server needs 2 % less CPU time, for a tenth more code.
AS_CASE(["$SPEED_CFLAGS $CFLAGS"], [*-fno-lto*], [],
  [*-flto*], [ZKFS_ADD_FLAG([SPEED_CFLAGS], [--param=max-inline-insns-auto=30])])
# On x86, GCC clears a small struct with "rep stos", which takes longer to start than plain stores take.
ZKFS_ADD_FLAG([SPEED_CFLAGS], [-mmemset-strategy=vector_loop:256:noalign,libcall:-1:noalign])
ZKFS_ADD_FLAG([SPEED_CFLAGS], [-fno-plt])
AC_SUBST([SPEED_CFLAGS])
AC_SUBST([NO_LTO_LDFLAGS])
AC_SUBST([LTO_LDFLAGS])

# mount(8) looks for its helpers in /sbin only, whatever the prefix.
AC_ARG_WITH([mount-helper-dir],
  [AS_HELP_STRING([--with-mount-helper-dir=DIR], [where mount.zkfs is installed (default /sbin; "no" leaves it out)])],
  [mounthelperdir=$withval], [mounthelperdir=/sbin])
AS_IF([test "$mounthelperdir" = yes], [mounthelperdir=/sbin])
AS_IF([test "$mounthelperdir" = no || test "$with_fuse" = no], [mounthelperdir=])
AC_SUBST([mounthelperdir])
AM_CONDITIONAL([MOUNT_HELPER], [test -n "$mounthelperdir"])

# make reads the test scripts from t/catalog. This hides the call from automake, which would take
# each of its words for a test.
AC_SUBST([SH_TESTS], ['$(catalog_scripts)'])

AC_CONFIG_FILES([Makefile])
AC_OUTPUT

AS_ECHO(["
$PACKAGE_STRING is configured:

  prefix                   $prefix
  compiler                 $CC $CFLAGS
  mount (zkfs)             $with_fuse
  mount.zkfs               ${mounthelperdir:-no}
  line editing in zkcli    $with_edit
  SASL and Kerberos        $with_sasl
  HTTP                     $with_http
  faster checksums (ISA-L) $with_isal
  hardening                $enable_hardening
  link-time optimization   $enable_lto
  sanitizers               $enable_sanitizers
  unit tests (cmocka)      $have_cmocka
"]) >&AS_MESSAGE_FD
