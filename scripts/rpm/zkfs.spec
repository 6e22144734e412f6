# For Fedora, and for RHEL 10 and later with CRB and EPEL. From the archive of make dist:
#
#	dnf builddep scripts/rpm/zkfs.spec && rpmbuild -tb zkfs-VERSION.tar.xz
Name:           zkfs
Version:        1.3.0
Release:        1%{?dist}
Summary:        ZooKeeper-compatible coordination service, as a mounted directory tree
License:        MIT
Source0:        zkfs-%{version}.tar.xz

BuildRequires:  gcc >= 14 make systemd-rpm-macros
BuildRequires:  cyrus-sasl-devel krb5-devel libdeflate-devel libedit-devel snappy-devel zlib-devel
BuildRequires:  fuse3-devel >= 3.10
BuildRequires:  libmicrohttpd-devel >= 0.9.72
BuildRequires:  libuv-devel >= 1.40
BuildRequires:  openssl-devel >= 3.0
BuildRequires:  sqlite-devel >= 3.34
Requires:       fuse3 openssl
Requires(pre):  shadow-utils
Provides:       user(zkfs) group(zkfs)
Recommends:     attr cyrus-sasl-md5 e2fsprogs

%description
zkfs mounts the namespace of any Apache ZooKeeper ensemble: znodes are files and
directories, and inotify is the watch. zkfsd is a ZooKeeper server that keeps
its data in SQLite; it runs alone or in an ensemble, also with Apache's servers.
zkcli is ZooKeeper's shell.

%prep
%autosetup

%build
%configure --with-mount-helper-dir=%{_sbindir}
%make_build

%install
%make_install
ln -sfr %{buildroot}%{_bindir}/zkfs %{buildroot}%{_sbindir}/mount.zkfs
# An upgrade replaces an unchanged zoo.cfg and must keep its access, so only a first installation
# gets the lines of clientGroup.
install -D -m 0644 scripts/debian/zoo.cfg %{buildroot}%{_datadir}/zkfs/zoo.cfg
sed /clientGroup/d scripts/debian/zoo.cfg |
	install -D -m 0644 /dev/stdin %{buildroot}%{_sysconfdir}/zkfs/zoo.cfg
install -m 0644 NEWS README %{buildroot}%{_docdir}/zkfs
install -D scripts/after-upgrade %{buildroot}%{_datadir}/zkfs/after-upgrade
install -d %{buildroot}%{_unitdir} %{buildroot}%{_sharedstatedir}/zkfs
sed 's,/etc/default/,%{_sysconfdir}/sysconfig/,' scripts/debian/zkfs.zkfsd.service \
	>%{buildroot}%{_unitdir}/zkfsd.service

%pre
# Before rpm 4.18, the last script of a transaction cannot tell an upgrade from an installation.
test "$1" -lt 2 || touch /run/zkfs-upgrading
getent group zkfs >/dev/null || groupadd --system zkfs
getent passwd zkfs >/dev/null || useradd --system --gid zkfs --comment 'zkfs server' \
	--home-dir %{_sharedstatedir}/zkfs --shell /sbin/nologin zkfs

%post
if test "$1" = 1 &&
	test "$(cat %{_sysconfdir}/zkfs/zoo.cfg)" = "$(sed /clientGroup/d %{_datadir}/zkfs/zoo.cfg)"
then
	cp %{_datadir}/zkfs/zoo.cfg %{_sysconfdir}/zkfs/zoo.cfg
fi
%systemd_post zkfsd.service zkfs-backup.timer

%posttrans
if test -e /run/zkfs-upgrading
then
	rm /run/zkfs-upgrading
	%{_datadir}/zkfs/after-upgrade
fi

%preun
%systemd_preun zkfsd.service zkfs-backup.timer

%postun
%systemd_postun zkfsd.service
if test "$1" = 0
then
	# An installed node has protected its mount point against writes.
	mount=$(sed -n 's,^exec [^ ]*zkfs .* ,,p' /etc/zkfs/start 2>/dev/null) || :
	if test -n "$mount" && mount=$(realpath -eq "$mount")
	then
		test "$(findmnt -no SOURCE -M "$mount")" != zkfs-is-stopped || umount -l "$mount" || :
		chattr -i "$mount" 2>/dev/null || :
	fi
fi

%files
%license LICENSE
%{_docdir}/zkfs/
%{_bindir}/zk*
%{_sbindir}/mount.zkfs
%{_datadir}/zkfs/
%dir %{_datadir}/bash-completion
%dir %{_datadir}/bash-completion/completions
%{_datadir}/bash-completion/completions/zk*
%{_mandir}/man[1578]/*
%{_unitdir}/zkfsd.service
%{_unitdir}/zkfs-backup.*
%{_prefix}/lib/systemd/system-generators/zkfs-generator
%dir %{_sysconfdir}/zkfs
%config(noreplace) %{_sysconfdir}/zkfs/zoo.cfg
%config %{_sysconfdir}/zkfs/zoo_sample.cfg
%dir %attr(0750, zkfs, zkfs) %{_sharedstatedir}/zkfs

%changelog
* Tue Jan 05 2027 the zkfs authors <nobody@zkfs.invalid> - 1.3.0-1
- New release; see NEWS.

* Sat Jan 02 2027 the zkfs authors <nobody@zkfs.invalid> - 1.2.0-1
- New release; see NEWS.

* Thu Dec 31 2026 the zkfs authors <nobody@zkfs.invalid> - 1.1.0-1
- New release; see NEWS.

* Sat Dec 26 2026 the zkfs authors <nobody@zkfs.invalid> - 1.0.0-1
- First RPM package.
