# shellcheck shell=sh
# What the scripts here share. scripts/portability runs each on a host of its own (./host).
# They stop at the first command that fails, and leave their files and logs in /var/tmp/NAME there.
set -eu
. scripts/common.sh

srcdir=$PWD
# shellcheck disable=SC2034 # example reads it
page=zkfsd-operations.7
# shellcheck disable=SC2034 # the scripts read it
images=/var/tmp/images.tar
. t/lib/manual.sh

work=/var/tmp/${0##*/}
rm -rf "$work"
mkdir "$work"
cd "$work" || exit

# within SECONDS CONDITION: evaluates CONDITION until it is true.
within () {
	deadline=$(($(date +%s) + $1))
	until eval "$2" >waited 2>&1
	do
		test "$(date +%s)" -lt "$deadline" || die "waited $1 seconds in vain for: $2: $(tail waited)"
		sleep 0.5
	done
}

# start NAME COMMAND...: runs it in the background, with the log NAME.log.
start () {
	log=$1.log
	shift
	"$@" >>"$log" 2>&1 </dev/null &
}

# pid_of_mount DIR: the helpers of zkfs have the same command line, but are younger.
pid_of_mount () {
	pgrep --oldest --full "^zkfs .* $1\$"
}
