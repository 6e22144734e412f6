# shellcheck shell=sh
# The part of day.sh in which other systemd services use the mount.

# install_leader HOST: the unit of zkfs-recipes(7), with a daemon that keeps the file /run/leads.
install_leader () {
	root=/proc/$(cat "$hosts/$1/pid")/root &&
	recipe leader.service >"$root/etc/systemd/system/leader.service" &&
	printf '%s\n' '#!/bin/sh' "trap 'rm /run/leads; exit' TERM" 'touch /run/leads' \
		'sleep 600 & wait' >"$root/usr/bin/lead" &&
	at "$1" "chmod +x /usr/bin/lead && systemctl enable --now leader"
}

test_expect_success SYSTEMD 'a daemon moves when its node restarts, and when its unit stops' - <<\EOT
	at zk1 mkdir /zk/app && install_leader zk1 && wait_for 30 'at zk1 test -e /run/leads' &&
	install_leader zk2 && wait_for 30 'at zk2 grep ^waiting /zk/.zkfs/locks' &&
	at zk1 systemctl restart zkfs-node &&
	wait_for 30 'at zk2 test -e /run/leads' && at zk1 test ! -e /run/leads &&
	at zk2 systemctl disable --now leader && wait_for 60 'at zk1 test -e /run/leads' &&
	test_equal inactive "$(at zk2 systemctl is-active leader)" &&
	at zk1 "systemctl disable --now leader && rm -r /zk/app" &&
	all_is_well
EOT

# install_reader HOST: this service reads /zk once, keeps it open, and is not restarted if it fails.
# It needs its file without a quorum too. A node of 1.3.0 has no .zkfs/stale, but the option stale.
install_reader () {
	at "$1" "echo text >/zk/needed && cat >/etc/systemd/system/reader.service" <<-\END &&
		[Unit]
		RequiresMountsFor=/zk
		[Service]
		ExecStart=sh -c 'touch /run/started && { cd /zk/.zkfs/stale || cd /zk; } && grep text needed && exec sleep infinity <needed'
		ExecStop=cp /zk/needed /run/at-stop
		[Install]
		WantedBy=multi-user.target
	END
	at "$1" systemctl enable --now reader && reader_runs "$1"
}

reader_runs () {
	wait_for 60 "at $1 'cd /proc/\$(systemctl show -p MainPID --value reader) && stat -f fd/0 && grep text fd/0'"
}

# reader_follows_node HOST
reader_follows_node () {
	at "$1" "rm -f /run/started /run/at-stop && zkServer.sh stop && grep text /run/at-stop" &&
	test_fails_with Assertion at "$1" systemctl start reader &&
	at "$1" "test ! -e /run/started && ! pgrep zkfs && zkServer.sh start" && reader_runs "$1" &&
	at "$1" systemctl restart zkfs-node && reader_runs "$1" &&
	at "$1" 'kill -9 "$(cat /run/zkfs-node.pid)"' && reader_runs "$1" &&
	cut_power "$1" && boot "$1" && reader_runs "$1"
}

test_expect_success SYSTEMD 'a service that needs /zk runs whenever the node does, also after a boot' - <<\EOT
	install_reader zk1 && reader_follows_node zk1 &&
	all_is_well
EOT

test_expect_success SYSTEMD 'each key that needs /zk counts, also in drop-ins, templates and links' - <<\EOT
	at zk1 sh -e >out <<-\END &&
		cd /run/systemd/system
		unit () { printf '[Service]\nExecStart=true\n[Unit]\n%b\n' "$2" >"$1.service"; }
		unit near '#RequiresMountsFor=/zk\nRequiresMountsFor=/zk2 /srv/zk /'
		unit template@ 'RequiresMountsFor = /var \\\n "/zk/%i"'
		unit /lib/systemd/system/replaced RequiresMountsFor=/zk
		unit replaced ''
		unit wanting WantsMountsFor=/zk
		unit working '[Service]\nWorkingDirectory=/zk/app'
		unit extended ''
		mkdir extended.service.d
		printf '[Unit]\nRequiresMountsFor=/zk/\n' >extended.service.d/a.conf
		unit commented 'RequiresMountsFor=/var \\\n# /srv\n/zk'
		mkdir -p /run/app/lib/systemd/system
		unit /run/app/lib/systemd/system/elsewhere RequiresMountsFor=/zk
		ln -s /run/app/lib/systemd/system/elsewhere.service linked.service
		unit shared ''
		ln -s extended.service.d shared.service.d
		systemctl daemon-reload
		for name in near template@a replaced wanting working extended commented linked shared
		do
			! systemctl show -p After $name | grep -q zkfs-node || echo $name
		done
	END
	test_equal "template@a wanting working extended commented linked shared" "$(xargs <out)"
EOT

test_expect_success SYSTEMD 'the generator works without /etc/zkfs, and zkfs-install warns if it does not run' - <<\EOT
	at zk1 sh -e <<-\END &&
		mv /etc/zkfs /etc/hidden && systemctl daemon-reload && mv /etc/hidden /etc/zkfs
		systemctl show -p After reader | grep zkfs-node
		mkdir /run/systemd/system-generators
		ln -s /dev/null /run/systemd/system-generators/zkfs-generator
		zkfs-install --repair 2>&1 | grep 'does not run zkfs-generator'
		rm /run/systemd/system-generators/zkfs-generator
	END
	at zk1 zkfs-install --repair >out 2>&1 && ! grep zkfs-generator out
EOT

# runs_are TEXT: how often each of the services below has started, once systemd is idle.
runs_are () {
	expected=$1 &&
	wait_for 60 'test -z "$(at zk1 systemctl list-jobs --no-legend)" &&
		test_equal "$expected" "$(at zk1 "sort /run/runs | uniq -c" | xargs)"'
}

test_expect_success SYSTEMD 'a node brings back exactly the services that were running' - <<\EOT
	at zk1 sh -e <<-\END &&
		cd /run/systemd/system
		unit () {
			printf '[Service]\nExecStartPre=sh -c "echo %%p >>/run/runs"\n%b\n' "$2" >"$1.service"
			printf '[Install]\nWantedBy=multi-user.target\n' >>"$1.service"
		}
		needs='\n[Unit]\nRequiresMountsFor=/zk' daemon='ExecStart=sleep infinity'
		unit above "$daemon\n[Unit]\nRequires=manual@a\\\\x2db.service"
		unit fragile 'WorkingDirectory=/zk\nExecStart=sh -ec "while :; do stat -f . >/dev/null; done"'
		unit manual@ "$daemon$needs"
		unit once "Type=oneshot\nRemainAfterExit=yes\nExecStart=true$needs"
		unit stopped "$daemon$needs"
		systemctl enable --now once stopped
		systemctl start above fragile
		systemctl stop stopped
	END
	at zk1 zkfs-install --repair && runs_are "1 above 1 fragile 1 manual 1 once 1 stopped" &&
	at zk1 "zkServer.sh stop && zkServer.sh start" && runs_are "1 above 2 fragile 2 manual 1 once 1 stopped" &&
	at zk1 'kill -9 "$(cat /run/zkfs-node.pid)"' && runs_are "1 above 3 fragile 3 manual 1 once 1 stopped" &&
	at zk1 "systemctl stop fragile && systemctl restart zkfs-node" &&
	runs_are "1 above 3 fragile 4 manual 1 once 1 stopped" &&
	at zk1 "systemctl is-active above && systemctl disable once stopped"
EOT

test_expect_success SYSTEMD 'a trigger survives a stop of the node, and an unclean stop of a service is final' - <<\EOT
	at zk1 sh -e <<-\END &&
		cd /run/systemd/system
		unit () { printf '[Unit]\nRequiresMountsFor=/zk\n[Service]\n%b\n' "$2" >"$1.service"; }
		unit triggered 'ExecStart=cat /run/trigger'
		printf '[Socket]\nListenFIFO=/run/trigger\n' >triggered.socket
		unit unclean 'ExecStart=sleep infinity\nExecStop=false'
		systemctl daemon-reload
		systemctl start triggered.socket unclean
		systemctl stop unclean
		systemctl stop zkfs-node
		echo >/run/trigger
	END
	wait_for 30 'at zk1 systemctl is-failed triggered.socket' &&
	at zk1 systemctl start zkfs-node && reader_runs zk1 &&
	wait_for 30 'at zk1 systemctl is-active triggered.socket' &&
	at zk1 systemctl is-failed unclean
EOT

test_expect_success SYSTEMD 'a boot survives services that precede the node, and a first start that fails' - <<\EOT
	at zk1 sh -e <<-\END &&
		cd /etc/systemd/system
		unit () {
			printf '[Service]\nExecStart=true\n[Unit]\nRequiresMountsFor=/zk\n%b\n' "$3" >"early-$1.service"
			systemctl add-wants "$2.target" "early-$1.service"
		}
		unit a sysinit 'DefaultDependencies=no\nBefore=sysinit.target'
		unit b multi-user Before=network-online.target
		unit c multi-user Before=early-b.service
		unit d network-online ''
		unit e multi-user ''
		ln -s ../system/early-e.service early-alias.service
		printf '[Unit]\nAfter=early-alias.service\n' >>early-c.service
		unit late network-online 'After=network-online.target multi-user.target'
		mkdir zkfs-node.service.d
		printf '[Service]\nExecStartPre=sh -c "! mkdir /run/tried"\n' >zkfs-node.service.d/early-failure.conf
	END
	cut_power zk1 && boot zk1 && come_back zk1 && reader_runs zk1 &&
	wait_for 20 'at zk1 journalctl -b >out && test_equal 5 "$(grep -c "echo.*early-.*does not wait" out)"' &&
	! grep "ordering cycle" out &&
	at zk1 "find /etc/systemd/system -name 'early-*' -delete && systemctl daemon-reload" &&
	all_is_well
EOT
