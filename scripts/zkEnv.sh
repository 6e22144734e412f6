#!/usr/bin/env bash
# shellcheck shell=bash disable=SC2034,SC2154 # the scripts that read it give and take them
# zkEnv.sh: what the zk*.sh scripts share, and zkfs when it starts a server of a zoo.cfg; they read
# it from where they are. It finds the configuration, and reads the options that people have set for
# the server in the files beside it, as Apache's zkEnv.sh does.
#
# Before:	zoo_bin		the folder that the script was called in; it may be one of links
#		here		the folder of the programs, for value_of
#		zoo_name	the configuration that was asked for, or nothing
#		ZOOCFGDIR	the folder of the configuration, if somebody named one
# After:	config		the configuration, with its whole path
#		zoo_prefix	X, where the configuration is X/conf/..., as Apache is unpacked; or nothing
#		SERVER_JVMFLAGS	exported, with all that is set for the server
#
# Files are X/conf/zookeeper-env.sh, X/conf/java.env, and for Debian's package
# /etc/zookeeper/conf/environment and /etc/default/zookeeper. They are written for bash.

# zoo_is_marked FILE: it has Windows' line ends or a byte-order mark, which no shell takes.
zoo_is_marked () {
	case $(head -c 2 "$1" | od -A n -t x1 | tr -d ' \n') in
	fffe | feff | efbb) return 0 ;;
	esac
	test "$(tr -d '\r' <"$1" | wc -c)" != "$(wc -c <"$1")"
}

# zoo_text FILE: it, with the line ends and in the encoding of this system.
zoo_text () {
	case $(head -c 2 "$1" | od -A n -t x1 | tr -d ' \n') in
	fffe | feff) iconv -f UTF-16 -t UTF-8 "$1" ;;
	efbb) tail -c +4 "$1" ;;
	*) cat "$1" ;;
	esac | sed 's/\r$//' | tr '\r' '\n'
}

# zoo_find_folder NAME: sets zoo_conf, where the configuration and its options are, and zoo_prefix.
zoo_find_folder () {
	zoo_prefix=
	zoo_conf=${ZOOCFGDIR-}
	test -z "$zoo_conf" || return 0
	for zoo_conf in "$zoo_bin/../conf" "$zoo_bin/../etc/zookeeper"
	do
		case $1 in
		*/*) test -d "$zoo_conf" || continue ;;
		*) test -e "$zoo_conf/$1" || continue ;;
		esac
		zoo_conf=$(cd "$zoo_conf" && pwd)
		zoo_prefix=$(cd "$zoo_bin/.." && pwd)
		return 0
	done
	case $1 in
	*/*)
		zoo_conf=${1%/*}
		zoo_conf=${zoo_conf:-/}
		return 0
		;;
	esac
	for zoo_conf in ./conf /etc/zkfs /etc/zookeeper/conf /usr/local/etc/zkfs
	do
		test ! -e "$zoo_conf/$1" || return 0
	done
	zoo_conf=/etc/zkfs
}

# zoo_find_config NAME: sets config. The server changes its directory, so it has the whole path.
zoo_find_config () {
	case $1 in
	*/*) config=$1 ;;
	*) config=${ZOOCFGDIR:-$zoo_conf}/$1 ;;
	esac
	case $config in
	/*) ;;
	*) config=$PWD/${config#./} ;;
	esac
}

# value_of KEY: what the configuration says.
value_of () {
	PATH=$here:$PATH "${ZKFSD:-zkfsd}" --get "$1" -- "$config"
}

# What Apache's script does: a log beside the configuration's folder. Elsewhere the server chooses.
find_log_dir () {
	test -z "$zoo_prefix" || ZOO_LOG_DIR=${ZOO_LOG_DIR:-$zoo_prefix/logs}
	export ZOO_LOG_DIR ZOO_LOG_FILE
}

zoo_find_folder "${zoo_name:-${ZOOCFG:-zoo.cfg}}"
zoo_debian=
case $zoo_conf in
*/etc/zookeeper/conf) zoo_debian=${zoo_conf%/zookeeper/conf}/default/zookeeper ;;
esac
# Not in a function: what a file declares would be the function's own.
for zoo_file in "$zoo_conf/environment" "$zoo_debian" "$zoo_conf/zookeeper-env.sh" "$zoo_conf/java.env"
do
	test -f "$zoo_file" || continue
	if zoo_is_marked "$zoo_file"
	then
		eval "$(zoo_text "$zoo_file")"
	else
		# shellcheck source=/dev/null
		. "$zoo_file"
	fi
done
zoo_find_config "${zoo_name:-${ZOOCFG:-zoo.cfg}}"

SERVER_JVMFLAGS="${SERVER_JVMFLAGS-} ${JVMFLAGS-}"
# Others than Debian's server have options in a variable of that name, too.
test ! -f "$zoo_conf/environment" || SERVER_JVMFLAGS="$SERVER_JVMFLAGS ${JAVA_OPTS-}"
test -z "${JMXPORT-}" ||
	SERVER_JVMFLAGS="$SERVER_JVMFLAGS -Dcom.sun.management.jmxremote.port=$JMXPORT"
test -z "${ZOO_DATADIR_AUTOCREATE_DISABLE-}" ||
	SERVER_JVMFLAGS="-Dzookeeper.datadir.autocreate=false $SERVER_JVMFLAGS"
export SERVER_JVMFLAGS
