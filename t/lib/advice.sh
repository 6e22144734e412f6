# shellcheck shell=sh
# These functions act on the advice in the last status, which is in the file out. They take server
# IDs and commands from its text. They need ensemble.sh, status.sh and manual.sh.

# advice: the last status in one line.
advice () {
	tr -s '\n ' ' ' <out
}

# named BEFORE AFTER: sets named to the IDs in "server 3" or "servers 1, 2 and 3" between two patterns.
named () {
	named=$(advice | sed -n "s/.*$1[Ss]ervers\{0,1\} \([0-9]\(, [0-9]\| and [0-9]\)*\)$2.*/\1/p" |
		tr -cs 0-9 ' ' | xargs) &&
	test -n "$named"
}

# for_named COMMAND...: runs it with each of these IDs as its last argument.
for_named () {
	for named_at in $named
	do
		"$@" "$named_at" || return 1
	done
}

# run_advised BEGINNING N [SED]: runs the quoted command that begins so, for member N. The sed script
# fills in its placeholders. The output goes to the file result.
run_advised () {
	advised=$(advice | grep -o "\"$1[^\"]*\"" | head -n 1 | tr -d '"' | grep .) &&
	advised=$(echo "$advised" | sed -e "s,zoo.cfg,$2/zoo.cfg," -e "${3-}" \
		-e "s/^zkcli/& -q -server ${advised_servers:-$(address_of "$2")}/") &&
	PATH=$builddir:$PATH timeout 60 sh -xc "$advised" >result
}

# follow_section NUMBER N: runs that example of the section that the advice cites, on member N.
follow_section () {
	section=$(advice | sed -n 's/.*[Rr]ead "\([^"]*\)" in zkfsd-operations(7) before you.*/\1/p') &&
	page=zkfsd-operations.7 && example "$section" "$1" >commands &&
	sed -i -e 's/^zk[0-9]# //' -e "s,/var/lib/zkfs,$2/data,g" -e '$!s/$/ \&\&/' \
		-e "s/zkServer.sh stop/stop_member $2/; s/zkServer.sh start/launch_member zkfsd $2/" commands &&
	. ./commands
}
