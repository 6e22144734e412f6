# shellcheck shell=sh
# What quickstart and test share: saying what is done, stopping with a sentence,
# and Debian packages.

# To build, and to mount what was built.
BUILD_PACKAGES="gcc libc6-dev make autoconf automake pkgconf libfuse3-dev fuse3 libuv1-dev
	libsqlite3-dev libdeflate-dev libisal-dev zlib1g-dev libsnappy-dev libssl-dev libedit-dev
	libsasl2-dev libsasl2-modules libkrb5-dev libsasl2-modules-gssapi-mit libmicrohttpd-dev"
# For the tour of scripts/quickstart.
# shellcheck disable=SC2034 # scripts/quickstart reads it
TOUR_PACKAGES="inotify-tools"
# The same two lists where the package manager is dnf (on RHEL, with CRB and EPEL) or apk.
DNF_PACKAGES="gcc make autoconf automake pkgconf-pkg-config fuse3 fuse3-devel libuv-devel sqlite-devel
	libdeflate-devel zlib-devel snappy-devel openssl-devel libedit-devel cyrus-sasl-devel
	cyrus-sasl-md5 cyrus-sasl-gssapi krb5-devel libmicrohttpd-devel inotify-tools"
APK_PACKAGES="build-base linux-headers autoconf automake pkgconf bash fuse3 fuse3-dev libuv-dev
	sqlite-dev libdeflate-dev zlib-dev snappy-dev openssl-dev libedit-dev cyrus-sasl-dev
	cyrus-sasl-digestmd5 cyrus-sasl-gssapiv2 krb5-dev libmicrohttpd-dev inotify-tools"
# To build and run the tests: the servers and clients of Apache ZooKeeper that we test against,
# and the tools that must work on a mount.
# shellcheck disable=SC2034 # scripts/test reads it
TEST_PACKAGES="$BUILD_PACKAGES libcmocka-dev binutils
	zookeeper zookeeper-bin libzookeeper-mt-dev libcurator-recipes-java default-jre-headless
	krb5-kdc krb5-admin-server krb5-user openssl
	inotify-tools attr curl ca-certificates git openssh-client libfaketime
	busybox zsh
	rsync strace tini vim-tiny borgbackup sqlite3 xz-utils procps iproute2 e2fsprogs chromium prometheus"
# To build and check the Debian package.
DEB_PACKAGES="build-essential debhelper fakeroot lintian xz-utils"
# For scripts/lint.
# shellcheck disable=SC2034 # scripts/test reads it
LINT_PACKAGES="clang-22 clang-format clang-tidy-22 shellcheck mandoc"
# For the tests of the package and of other programs in scripts/test --all.
# shellcheck disable=SC2034 # scripts/test reads it
ALL_PACKAGES="$DEB_PACKAGES debootstrap clickhouse-server emacs-nox haproxy nginx redis-server
	openssh-server"
# For libFuzzer in scripts/test --explore; llvm puts function names into its reports.
# shellcheck disable=SC2034 # scripts/test reads it
FUZZ_PACKAGES="clang-22 libclang-rt-22-dev llvm-22"

say () {
	printf '==> %s\n' "$*"
}

die () {
	printf '%s: %s\n' "${0##*/}" "$*" >&2
	exit 1
}

# free_mib: the free space of the current directory's file system.
free_mib () {
	df -Pk . | awk 'NR == 2 { print int($4 / 1024) }'
}

describe_machine () {
	echo "kernel $(uname -sr), $(nproc) cores, load $(cut -d ' ' -f 1-3 /proc/loadavg)," \
		"$(free_mib) MiB of free disk space"
}

as_root () {
	if test "$(id -u)" = 0
	then
		"$@"
	elif command -v sudo >/dev/null
	then
		sudo "$@"
	else
		die "'$*' needs root, and there is no sudo"
	fi
}

has_apt () {
	command -v apt-get >/dev/null && command -v dpkg-query >/dev/null
}

# name_other_packages: the commands that install what the build needs, on systems without apt.
# shellcheck disable=SC2086 # one word a package
name_other_packages () {
	echo "    dnf install" $DNF_PACKAGES
	echo "    apk add" $APK_PACKAGES
}

# missing_packages PACKAGE...: those that are not installed.
missing_packages () {
	for package
	do
		dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null |
			grep -qx installed || echo "$package"
	done
}

# install_packages PACKAGE...: installs what is missing; tries a second time, for networks fail.
install_packages () {
	has_apt || {
		say "there is no apt, so nothing is installed; on Debian this needs: $*"
		return 0
	}
	# shellcheck disable=SC2046 # one word a package
	set -- $(missing_packages "$@")
	test $# -gt 0 || return 0
	say "installing $*"
	apt_install "$@" || { say "that failed; once more"; apt_install "$@"; } ||
		die "apt-get could not install: $(missing_packages "$@" | tr '\n' ' ')"
}

apt_install () {
	as_root apt-get -q update &&
	as_root env DEBIAN_FRONTEND=noninteractive \
		apt-get -q -y --no-install-recommends install "$@"
}

# make_configure: the configure script, in the source tree.
make_configure () {
	test -x configure -a configure -nt configure.ac || autoreconf -fi
}
