# shellcheck shell=sh
# Runs the programs that use cluster.py.

test_skip_file_without FUSE,ROOT,MOUNT_NAMESPACE,VETH,IP_RULES

cluster_count=0

# in_cluster PROGRAM ARGUMENT...: runs t/lib/PROGRAM in a new directory and new namespaces. A shell is
# their process 1, and reaps the orphans.
in_cluster () {
	cluster_count=$((cluster_count + 1))
	cluster_program=$srcdir/t/lib/$1
	shift
	mkdir "cluster$cluster_count" &&
	env -C "cluster$cluster_count" PATH="$builddir:$PATH" \
		unshare --net --pid --mount-proc --kill-child \
		sh -c '"$@"; exit' sh "$PYTHON" "$cluster_program" "$@"
}
