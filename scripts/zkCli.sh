#!/usr/bin/env bash
# zkCli.sh: the shell of ZooKeeper, as Apache's script of that name, with zkcli(1) as the shell.
# What people have set for clients is where Apache's script looks for it (zkEnv.sh): in CLIENT_JVMFLAGS
# and JVMFLAGS, also in the files beside the configuration.

here=$(dirname "$(readlink -f "$0")")
zoo_bin=$(dirname "$0")
zoo_name=
# shellcheck source=scripts/zkEnv.sh
. "$here/zkEnv.sh"
export CLIENT_JVMFLAGS="${CLIENT_JVMFLAGS-} ${JVMFLAGS-}"

# The program beside this script, or where programs are.
if test -z "${ZKCLI-}"
then
	ZKCLI=$here/zkcli
	test -x "$ZKCLI" || ZKCLI=zkcli
fi
exec "$ZKCLI" "$@"
