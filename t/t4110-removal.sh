#!/bin/sh
test_description='containers and znodes with a time to live go when they are over, whoever leads'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without KAZOO

# Of zkfsd and Apache's server alike.
SERVER_JVMFLAGS=-Dznode.container.checkIntervalMs=200
export SERVER_JVMFLAGS

# only_what_is_over_goes NAME TOP: of all that is made below TOP on that server.
only_what_is_over_goes () {
	zk_at "$1" run "$2" <<-\END
		import time
		top = args[0] + "/"
		zk.create(args[0])
		begun = time.monotonic()
		create_ttl(top + "short", 1500)
		create_ttl(top + "long", 3600 * 1000)
		create_ttl(top + "short-with-child", 1000)
		zk.create(top + "short-with-child/child")
		create_container(top + "never-used")
		for name in "used", "in-use":
		    create_container(top + name)
		    zk.create(top + name + "/child")
		zk.create(top + "persistent/child", makepath=True)
		zk.delete(top + "persistent/child")
		zk.delete(top + "used/child")
		wait_for(20, lambda: not zk.exists(top + "short"))
		assert time.monotonic() - begun >= 1.5, "before its time"
		wait_for(20, lambda: not zk.exists(top + "used"))
		# Two checks more.
		for name in "first", "second":
		    zk.create(top + name + "/child", makepath=True)
		    create_container(top + name + "/child/container")
		    zk.create(top + name + "/child/container/child")
		    zk.delete(top + name + "/child/container/child")
		    wait_for(20, lambda: not zk.exists(top + name + "/child/container"))
		    zk.delete(top + name, recursive=True)
		left = sorted(zk.get_children(args[0]))
		assert left == ["in-use", "long", "never-used", "persistent", "short-with-child"], left
	END
}

# left_over_goes NAME TOP: what has lost its last child only now.
left_over_goes () {
	zk_at "$1" run "$2" <<-\END
		top = args[0] + "/"
		for name in "in-use", "short-with-child":
		    zk.delete(top + name + "/child")
		wait_for(20, lambda: sorted(zk.get_children(args[0])) == ["long", "never-used", "persistent"])
	END
}

test_expect_success 'a server alone removes what is over, and nothing else' '
	start_zkfsd server extendedTypesEnabled=true &&
	only_what_is_over_goes server /a
'

test_expect_success 'started again, it goes on with it' '
	stop_server server KILL &&
	start_zkfsd server &&
	left_over_goes server /a &&
	only_what_is_over_goes server /b
'

test_expect_success 'without extendedTypesEnabled containers go' '
	start_zkfsd plain &&
	zk run <<-\END
		create_container("/c")
		zk.create("/c/child")
		zk.delete("/c/child")
		wait_for(20, lambda: not zk.exists("/c"))
	END
'

test_expect_success APACHE 'those that came with the data of an Apache server go' '
	start_apache old extendedTypesEnabled=true &&
	zk run <<-\END &&
		create_container("/container")
		create_ttl("/ttl", 1000)
		for path in "/container/child", "/ttl/child":
		    zk.create(path)
	END
	stop_server old &&
	start_zkfsd old &&
	zk run <<-\END &&
		for path in "/container", "/ttl":
		    zk.delete(path + "/child")
		wait_for(20, lambda: zk.get_children("/") == ["zookeeper"])
	END
	stop_server old
'

# survives_without_key NAME: the server has /lease/child and /short/child below TTL znodes.
survives_without_key () {
	zk_at "$1" run <<-\END
		assert zk.exists("/lease").ephemeralOwner == 0
		zk.create("/lease/another")
		zk.delete("/short/child")
		wait_for(20, lambda: not zk.exists("/short"))
		assert sorted(zk.get_children("/lease")) == ["another", "child"]
		try:
		    create_ttl("/new", 1000)
		except Exception:
		    pass
		assert not zk.exists("/new")
	END
}

# make_ttl_znodes NAME
make_ttl_znodes () {
	zk_at "$1" run <<-\END
		for path, ttl_ms in ("/lease", 86400000), ("/short", 3000):
		    create_ttl(path, ttl_ms)
		    zk.create(path + "/child")
	END
}

for first in zkfsd apache
do
	test $first = zkfsd && needs= || needs=APACHE
	test_expect_success $needs "TTL znodes that $first wrote outlive a start without extendedTypesEnabled" '
		start_$first keyless-$first extendedTypesEnabled=true &&
		make_ttl_znodes keyless-$first &&
		stop_server keyless-$first &&
		sed -i /extendedTypesEnabled/d keyless-$first/zoo.cfg &&
		start_zkfsd keyless-$first &&
		survives_without_key keyless-$first &&
		stop_server keyless-$first
	'
done

test_expect_success 'they go from an ensemble, also when another leads' '
	stop_server server && stop_server plain &&
	make_ensemble 3 extendedTypesEnabled=true commitLogCount=1 &&
	start_member zkfsd 1 2 3 &&
	only_what_is_over_goes "$(a_follower)" /a &&
	stop_member "$(leader)" &&
	wait_for 30 "test -n \"\$(leader)\"" &&
	left_over_goes "$(leader)" /a
'

test_expect_success 'a server that got them by SNAP removes them once it leads' '
	start_member zkfsd $(for at in 1 2 3; do test -e $at/pid || echo $at; done) &&
	let_lead 3 &&
	only_what_is_over_goes 3 /b &&
	stop_member 2 &&
	rm -rf 2/data/zkfs-1 &&
	start_member zkfsd 2 &&
	test_grep "learner 2: at .* SNAP(" 3/log &&
	let_lead 2 &&
	left_over_goes 2 /b &&
	never_a_mismatch &&
	same_trees
'

test_expect_success 'a leader without extendedTypesEnabled keeps them until they are over' '
	make_ttl_znodes 2 &&
	stop_member 3 &&
	sed -i /extendedTypesEnabled/d 3/zoo.cfg &&
	start_member zkfsd 3 &&
	let_lead 3 &&
	survives_without_key 3 &&
	never_a_mismatch &&
	same_trees &&
	stop_ensemble
'

test_expect_success APACHE 'what was made while a zkfsd led goes while an Apache server leads' '
	mkdir alone && mv 1 2 3 alone &&
	make_ensemble 3 extendedTypesEnabled=true &&
	launch_member apache 2 &&
	start_member zkfsd 1 3 &&
	serves 2 &&
	let_lead 3 &&
	only_what_is_over_goes 2 /a &&
	let_lead 2 &&
	left_over_goes 1 /a
'

test_expect_success APACHE 'and the other way round' '
	only_what_is_over_goes 1 /b &&
	let_lead 3 &&
	left_over_goes 2 /b &&
	never_a_mismatch &&
	same_trees
'

test_done
