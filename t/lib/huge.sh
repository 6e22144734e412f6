# shellcheck shell=sh
# What the tests of huge directories share.

huge () {
	with_lib "$PYTHON" "$srcdir/t/lib/huge.py" "$@"
}

# fill PATH COUNT NAME_SIZE
fill () {
	huge fill "$server_port" "$@"
}

# largest_reply: prints the size of the largest reply that the server has sent.
largest_reply () {
	four_letter "$server_port" mntr | awk '$1 == "zk_max_client_response_size" { print $2 }'
}

# sent_mib: prints the size of all its replies.
sent_mib () {
	four_letter "$server_port" mntr | awk '$1 == "zk_response_bytes" { print int($2 / 1048576) }'
}
