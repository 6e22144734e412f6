#!/bin/sh
test_description='a silent OCSP responder delays neither look-ups, nor SASL between servers, nor a shutdown'
. "${srcdir:-$(dirname "$0")/..}/t/lib/names.sh"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without OWN_NAMES,OPENSSL

cat >jaas.conf <<\END
QuorumServer {
	org.apache.zookeeper.server.auth.DigestLoginModule required user_member="secret";
};
QuorumLearner {
	org.apache.zookeeper.server.auth.DigestLoginModule required username="member" password="secret";
};
END
export SERVER_JVMFLAGS="-Djava.security.auth.login.config=$TEST_WORK/jaas.conf"

# Each certificate is one question of 5 s. So many of them keep 16 threads busy for 30 s.
clients=96

cat >visit.py <<\END
import socket, ssl, sys
for number in range(1, int(sys.argv[2]) + 1):
    context = ssl.create_default_context(cafile="tls/ca.pem")
    context.load_cert_chain("tls/client-%d.crt" % number, "tls/client.key")
    plain = socket.create_connection(("127.0.0.1", int(sys.argv[1])), 10)
    try:
        context.wrap_socket(plain, server_hostname="localhost").recv(1)
    except (ssl.SSLError, ConnectionError):
        pass
END

cat >responder.py <<\END
import signal, socket, sys
listener = socket.create_server(("127.0.0.1", int(sys.argv[1])), backlog=500)
open("responder/ready", "w").close()
never_answered = listener.accept()
open("responder/asked", "w").close()
signal.pause()
END

test_expect_success 'many clients come whose responder never answers' '
	start_names &&
	make_authority && make_certificate server && make_certificate client &&
	free_port && mkdir responder &&
	launch responder "$PYTHON" responder.py "$ret_port" &&
	echo "authorityInfoAccess=OCSP;URI:http://127.0.0.1:$ret_port/" >tls/responder &&
	for number in $(seq $clients)
	do
		openssl x509 -req -in tls/client.csr -CA tls/ca.pem -CAkey tls/ca.key -days 2 \
			-set_serial $((1000 + number)) -extfile tls/responder \
			-out tls/client-$number.crt || return 1
	done &&
	make_ensemble 2 quorum.auth.enableSasl=true quorum.auth.learnerRequireSasl=true \
		quorum.auth.serverRequireSasl=true &&
	name_members && set_name zk1.test 127.0.0.1 && set_name zk2.test 127.0.0.1 &&
	free_port &&
	{ echo "secureClientPort=$ret_port" && echo ssl.ocsp=true && tls_lines; } >>2/zoo.cfg &&
	export no_proxy=127.0.0.1 &&
	wait_for 20 "test -e responder/ready" &&
	start_member zkfsd 1 2 &&
	"$PYTHON" visit.py "$ret_port" $clients &&
	wait_for 20 "test -e responder/asked"
'

test_expect_success 'a restarted member is called back, and the two serve' '
	stop_member 1 &&
	launch_member zkfsd 1 &&
	wait_for 15 "modes_are_good 1 2"
'

test_expect_success 'the server stops without asking the questions that still wait' '
	stop_ensemble &&
	test_grep "shut down cleanly" 2/log
'

test_done
