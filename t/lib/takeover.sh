# shellcheck shell=sh
# For tests in which data goes from one kind of server to the other.

# In another charset Java computes other digests of paths that are not ASCII.
JAVA_TOOL_OPTIONS=-Dfile.encoding=UTF-8
export JAVA_TOOL_OPTIONS

# whole_tree make|show|hold HOST:PORT...: see the program.
whole_tree () {
	"$PYTHON" "$srcdir/t/lib/whole-tree.py" "$@"
}

# apache_data COMMAND...: writes files in the formats of Apache's server; see t/lib/apache-data.py.
apache_data () {
	"$PYTHON" "$srcdir/t/lib/apache-data.py" "$@"
}

# refuses NAME TEXT: that server exits with status 2 at its start, and its message contains TEXT.
refuses () {
	test_status 2 timeout 30 "$builddir/zkfsd" -f "$1/zoo.cfg" 2>"$1/refusal" &&
	test_grep "$2" "$1/refusal"
}
