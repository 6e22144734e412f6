# shellcheck shell=sh
# Runs the examples of the manual pages. A test sets page to the name of one, such as zkfsd.8, and
# defines localize, a filter that puts the test's paths and addresses into a command of member $host.

# example HEADING [NUMBER]: prints that example of the section or subsection, with long lines joined.
example () {
	awk -v heading="$1" -v wanted="${2:-1}" '
		/^\.S[sh] / { is_inside = substr($0, 5) == heading }
		is_inside && /^\.Bd/ { is_shown = ++number == wanted; next }
		/^\.Ed/ { is_shown = 0 }
		is_shown { if (sub(/\\e$/, "")) printf "%s", $0; else print }
	' "$srcdir/src/man/$page" | sed 's/\\e/\\/g' | grep .
}

# run_example HEADING [NUMBER]: runs an example for any machine in one shell. If the example has
# prompts, the lines without one are output.
run_example () {
	example "$@" >example.txt &&
	if grep -q '^\$ ' example.txt
	then
		sed -n 's/^\$ //p' example.txt
	else
		cat example.txt
	fi | localize >example.sh &&
	PATH=$PWD/bin:$builddir:$PATH timeout 60 sh -ex example.sh </dev/null
}

# on N COMMAND: runs it on the machine of member N, whose installed programs are in N/bin.
on () {
	PATH=$PWD/$1/bin:$PATH ZOOCFGDIR=$PWD/$1 ZOO_LOG_DIR=$PWD/$1 ZOO_LOG_FILE=log \
		timeout 60 sh -ec "$2" </dev/null
}

# each COMMAND N...: runs it on each of these members.
each () {
	each_command=$1
	shift
	for each_at
	do
		on "$each_at" "$each_command" || return 1
	done
}

# follow HEADING [NUMBER]: runs each command of the example on the member that its prompt names.
follow () {
	example "$@" >commands &&
	while read -r prompt command
	do
		host=${prompt#zk} && host=${host%#} &&
		on "$host" "$(printf '%s\n' "$command" | localize)" || return 1
	done <commands
}

# install ZKFSD N...: installs that server, zkcli and the scripts on these members.
install () {
	install_program=$1
	shift
	for install_at
	do
		mkdir -p "$install_at/bin" &&
		cp "$srcdir/scripts/zkServer.sh" "$srcdir/scripts/zkEnv.sh" "$install_at/bin" &&
		ln -sf "$install_program" "$install_at/bin/zkfsd" &&
		ln -sf "$builddir/zkcli" "$install_at/bin/zkcli" || return 1
	done
}
