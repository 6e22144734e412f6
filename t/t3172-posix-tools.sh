#!/bin/sh
test_description='the tools of a system administrator work on two mounts'
test -z "${TEST_LONG-}" || : "${TEST_TIMEOUT:=900}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
test_on_both_servers
test_skip_file_without FUSE,ROOT

PATH=$PATH:/usr/sbin
prereq_GIT () { needs_program git; }
prereq_SSH () { needs_program ssh-keygen; }
prereq_SSHD () { needs_program sshd && needs_program unshare; }
prereq_NGINX () { needs_program nginx; }
prereq_ANSIBLE () { needs_program ansible-playbook; }

test_expect_success 'two mounts, and a tree with links, modes, owners and times' - <<\EOT
	start_both &&
	make_sample sample &&
	describe sample >expected
EOT

test_expect_success RSYNC 'a second rsync -a, to the other mount, finds only the times of directories' - <<\EOT
	rsync -a sample/ a/rsync && sync b &&
	test_equal '' "$(rsync -aiO sample/ b/rsync)" &&
	grep -v ' d 755 0:0' expected >stored &&
	describe b/rsync | grep -v ' d 755 0:0' | test_cmp stored - &&
	cp -a sample changed && echo other >changed/etc/readonly && ln -sfn bin changed/to-dir &&
	touch -d @1000 changed &&
	rsync -a changed/ b/rsync && sync a &&
	test_equal '' "$(rsync -aiO changed/ a/rsync)"
EOT

test_expect_success 'tar --compare is silent, and cp -a copies everything' - <<\EOT
	tar --format=pax -cf sample.tar sample &&
	tar -C a -xf sample.tar && cp -a a/sample a/copy && sync b &&
	test_equal '' "$(tar -C b --compare -f sample.tar 2>&1)" &&
	describe b/sample | test_cmp expected - &&
	describe b/copy | test_cmp expected -
EOT

test_expect_success GIT 'a git clone with links and executable files is clean on both mounts' - <<\EOT
	export GIT_CONFIG_NOSYSTEM=1 GIT_CONFIG_GLOBAL=/dev/null &&
	cp -R sample origin && git -C origin init -q && git -C origin add . &&
	git -C origin -c user.name=n -c user.email=n@invalid commit -qm first &&
	git clone -q --template= origin a/clone && sync b &&
	test_equal true "$(git -C b/clone config core.filemode)" &&
	test_equal '' "$(git -C a/clone status --porcelain 2>&1)$(git -C b/clone status --porcelain 2>&1)" &&
	test -L b/clone/etc/relative &&
	test_equal ran "$(b/clone/etc/relative)"
EOT

test_expect_success 'run-parts runs the executable scripts and the links to them' - <<\EOT
	mkdir a/parts &&
	install -m 755 sample/bin/run a/parts/on && install -m 644 sample/bin/run a/parts/off &&
	ln -s on a/parts/linked && sync b &&
	test_equal 'ran ran' "$(echo $(run-parts b/parts))"
EOT

test_expect_success SSH 'ssh-keygen takes its key on the other mount, unless others can read it' - <<\EOT
	mkdir -m 700 a/ssh &&
	for key in host user loose
	do
		ssh-keygen -q -t ed25519 -N '' -f a/ssh/$key || return 1
	done &&
	chmod 644 a/ssh/loose && sync b &&
	test_equal "$(cat a/ssh/user.pub)" "$(ssh-keygen -y -f b/ssh/user)" &&
	! ssh-keygen -y -P '' -f b/ssh/loose
EOT

# StrictModes checks every directory above the file, so sshd gets the mount in a /run of its own.
test_expect_success LONG,SSH,SSHD 'sshd with StrictModes takes authorized_keys, unless others can write it' - <<\EOT
	cp a/ssh/user.pub a/ssh/authorized_keys && sync b &&
	free_port && mkdir sshd &&
	cat >sshd/config <<-END &&
		ListenAddress 127.0.0.1:$ret_port
		HostKey /run/zk/ssh/host
		AuthorizedKeysFile /run/zk/ssh/authorized_keys
		StrictModes yes
		PidFile none
		UsePAM yes
	END
	launch sshd unshare -m sh -c 'mount -t tmpfs -o mode=755 none /run && mkdir /run/sshd /run/zk &&
		mount --bind b /run/zk && exec "$0" -D -e -f sshd/config' "$(command -v sshd)" &&
	test_when_finished 'stop_server sshd' &&
	wait_for 20 'grep listening sshd/log' &&
	login="ssh -F none -p $ret_port -i b/ssh/user -o BatchMode=yes -o IdentitiesOnly=yes
		-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null root@127.0.0.1 true" &&
	$login &&
	chmod 666 a/ssh/authorized_keys && sync b &&
	! $login &&
	test_grep 'bad ownership or modes' sshd/log
EOT

test_expect_success LONG,NGINX 'nginx serves the sites that are linked in sites-enabled' - <<\EOT
	free_port && mkdir -p nginx a/nginx/sites-available a/nginx/sites-enabled a/nginx/www &&
	cat >a/nginx/nginx.conf <<-END &&
		daemon off; pid $PWD/nginx/nginx.pid; error_log stderr; events {}
		http {
			access_log off; client_body_temp_path .; proxy_temp_path .;
			fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
			include sites-enabled/*;
		}
	END
	echo "server { listen 127.0.0.1:$ret_port; root $PWD/b/nginx/www; }" >a/nginx/sites-available/site &&
	echo 'not a configuration' >a/nginx/sites-available/disabled &&
	ln -s ../sites-available/site a/nginx/sites-enabled/ &&
	echo hello >a/nginx/www/index.html && sync b &&
	launch nginx nginx -e stderr -p "$PWD/nginx" -c "$PWD/b/nginx/nginx.conf" &&
	test_when_finished 'stop_server nginx' &&
	get='import sys, http.client as h; c = h.HTTPConnection(sys.argv[1]); c.request("GET", "/"); print(c.getresponse().read())' &&
	wait_for 20 '"$PYTHON" -c "$get" "127.0.0.1:$ret_port" | grep hello'
EOT

test_expect_success LONG,ANSIBLE 'a second run of Ansible, on the other mount, changes nothing' - <<\EOT
	echo 'port = {{ 80 + 1 }}' >conf.j2 &&
	cat >play.yml <<-\END &&
		[{hosts: localhost, connection: local, gather_facts: false, tasks: [
		  {file: {path: "{{ top }}", state: directory, mode: "0750", owner: "1234", group: "4000"}},
		  {copy: {content: secret, dest: "{{ top }}/key", mode: "0600", owner: "1234"}},
		  {template: {src: conf.j2, dest: "{{ top }}/conf", mode: "0640", group: "4000"}},
		  {file: {path: "{{ top }}/link", src: conf, state: link}}]}]
	END
	play="env HOME=$PWD ANSIBLE_REMOTE_TEMP=$PWD/tmp LC_ALL=C.UTF-8 ansible-playbook -i localhost,
		-e ansible_python_interpreter=$PYTHON play.yml" &&
	$play -e "top=$PWD/a/managed" >first 2>&1 </dev/null && sync b &&
	$play -e "top=$PWD/b/managed" >second 2>&1 </dev/null &&
	test_grep 'ok=4 .*changed=4 ' first &&
	test_grep 'ok=4 .*changed=0 ' second &&
	both_show '600 1234' '%a %u' managed/key
EOT

test_done
