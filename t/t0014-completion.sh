#!/bin/sh
test_description='the bash completions offer exactly what --help describes'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

prereq_BASH () { needs_program bash; }
prereq_MOUNT_PROGRAMS () {
	test -x "$builddir/zkfs" || { echo 'configured without the mount'; return 1; }
}
test_skip_file_without BASH
export LC_ALL=C

# offers LINE: prints the sorted choices at the end of LINE, or FILES. With an empty PATH, a
# completion can't run a program that waits for a server.
offers () {
	bash -uc '
		PATH=
		compopt () { [[ $* != "-o default" ]] || echo FILES; }
		. "$0/scripts/completion/${1%% *}"
		read -r _ _ function _ < <(complete -p "${1%% *}")
		COMP_LINE=$1 COMP_POINT=${#1} before=${1% *}
		"$function" "${1%% *}" "${1##*[ =:]}" "${before##*[ =:]}"
		printf "%s\n" "${COMPREPLY[@]}"' "$srcdir" "$1" 2>&1 | sorted
}

sorted () {
	grep . | sort -u | paste -s -d ' '
}

# Prints the first column of each line that describes an option.
first_column () {
	sed -n 's/^  \([^ ]\)/\1/p' | sed 's/  .*//'
}

flags () {
	tr ' ,[]|' '\n' | grep -E -e '^--?[A-Za-z]'
}

test_expect_success 'the options and commands of zkcli' - <<\EOT
	"$builddir/zkcli" --help >help &&
	sed -n '/^Commands:/,$s/^    \([^ ]*\).*/\1/p' help >commands &&
	test_equal "$({ first_column <help | flags; cat commands; } | sorted)" "$(offers 'zkcli ')" &&
	test_equal "$(sorted <commands)" "$(offers 'zkcli help ')"
EOT

test_expect_success 'the options of each command of zkcli' - <<\EOT
	for name in $(cat commands)
	do
		"$builddir/zkcli" help "$name" >help &&
		test_equal "$name $({ head -n 1 help; first_column <help | grep ^-; } | flags | sorted)" \
			"$name $(offers "zkcli $name -")" || return 1
	done
EOT

test_expect_success 'zkcli finds the command after the values of options' - <<\EOT
	test_equal '-R -s -w' "$(offers 'zkcli -server get:2181 -q -timeout 5 ls -')" &&
	test_equal 'stat status' "$(offers 'zkcli -authfile get sta')" &&
	test_equal FILES "$(offers 'zkcli -authfile ')" &&
	test_equal FILES "$(offers 'zkcli get /a > ')" &&
	test_equal '' "$(offers 'zkcli -server ')$(offers 'zkcli stat ')"
EOT

test_expect_success MOUNT_PROGRAMS 'the subcommands and options of zkrun' - <<\EOT
	"$builddir/zkrun" --help >help &&
	first_column <help | grep -v ^- >commands &&
	test_equal "--help $(sorted <commands)" "$(offers 'zkrun ')" &&
	for name in $(cat commands)
	do
		awk -v own="$name:" '/^[a-z]*:$/ { is_other = $1 != own } !is_other' help >own &&
		test_equal "$(first_column <own | flags | sorted)" "$(offers "zkrun $name -")" &&
		for option in $(first_column <own | sed -n 's/ [A-Z]*$//p')
		do
			test_equal '' "$(offers "zkrun $name $option ")" || return 1
		done || return 1
	done
EOT

test_expect_success 'zkrun has no options after its path' - <<\EOT
	test_equal --keep "$(offers 'zkrun lock --once a:b --k')" &&
	test_equal FILES "$(offers 'zkrun lock -n ')" &&
	test_equal FILES "$(offers 'zkrun lock file ls -')"
EOT

test_expect_success MOUNT_PROGRAMS 'the flags and mount options of zkfs' - <<\EOT
	"$builddir/zkfs" --help >help &&
	test_equal "$(first_column <help | grep ^- | flags | sorted)" "$(offers 'zkfs -')" &&
	sed -n '/^Mount options/,$p' help | first_column | tr -s ', ' '\n' |
		sed -e 's/^\(.*\)\[=.*/\1\n\1=/' -e 's/=[A-Z].*/=/' |
		awk -F '[=|]' '{ for (i = 2; i <= NF; i++) print $1 "=" $i } NF == 1' >described &&
	test_equal "$(sorted <described)" \
		"$(offers 'zkfs -o ' | tr ' ' '\n' | sed 's/^loglevel=.*/loglevel=/' | sorted)"
EOT

test_expect_success 'zkfs completes the last of several mount options' - <<\EOT
	test_equal ro,public "$(offers 'zkfs -o ro,pub')" &&
	test_equal 5,public "$(offers 'zkfs -o timeout=5,pub')" &&
	test_equal 'auto nodes tree' "$(offers 'zkfs -o ro,watch=')" &&
	test_equal FILES "$(offers 'zkfs -o tls,ca=')" &&
	test_equal FILES "$(offers 'zkfs -o ro host:2181 ')"
EOT

test_done
