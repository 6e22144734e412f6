# Run from the source tree; scripts/test and scripts/quickstart are not installed.
EXTRA_DIST += %D%/common.sh %D%/test %D%/quickstart .ci/run

dist_bin_SCRIPTS += %D%/zkCli.sh %D%/zkServer.sh %D%/zkServer-initialize.sh %D%/zkEnv.sh

# The Debian package is built from a release, too.
EXTRA_DIST += %D%/package \
	%D%/debian/control \
	%D%/debian/copyright \
	%D%/debian/rules \
	%D%/debian/source/format \
	%D%/debian/zkfs.README.Debian \
	%D%/debian/zkfs.install \
	%D%/debian/zkfs.links \
	%D%/debian/zkfs.lintian-overrides \
	%D%/debian/zkfs.postinst \
	%D%/debian/zkfs.postrm \
	%D%/debian/zkfs.prerm \
	%D%/debian/posix.conf \
	%D%/debian/zkfs.srv-zk.mount \
	%D%/debian/zkfs.zkfsd.service \
	%D%/debian/zoo.cfg
