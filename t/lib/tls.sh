# shellcheck shell=sh
# Certificates for servers and clients of tests: tls/ca.pem is their authority's, and tls/NAME.pem has
# a key and its certificate.

prereq_OPENSSL () { needs_program openssl; }

# Without TLS Apache's server does without these parts of Netty.
: "${APACHE_CLASSPATH=/usr/share/java/zookeeper.jar:/usr/share/java/netty-codec.jar:/usr/share/java/netty-handler.jar}"

# make_authority: everything else begins with it.
make_authority () {
	mkdir -p tls &&
	: >tls/index && echo 01 >tls/serial && echo 01 >tls/crlnumber &&
	cat >tls/ca.cnf <<-END &&
		[ca]
		default_ca = authority
		[authority]
		database = $TEST_WORK/tls/index
		serial = $TEST_WORK/tls/serial
		crlnumber = $TEST_WORK/tls/crlnumber
		new_certs_dir = $TEST_WORK/tls
		certificate = $TEST_WORK/tls/ca.pem
		private_key = $TEST_WORK/tls/ca.key
		default_md = sha256
		default_days = 20
		default_crl_days = 7
		unique_subject = no
		copy_extensions = copy
		policy = policy
		[policy]
		organizationName = optional
		commonName = supplied
	END
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \
		-addext keyUsage=critical,keyCertSign,cRLSign \
		-subj /CN=authority -keyout tls/ca.key -out tls/ca.pem
}

# make_certificate NAME [HOSTS [OPTION-OF-OPENSSL-CA...]]: for HOSTS (this one), and $subject
# (/O=Example/CN=NAME).
make_certificate () {
	cert_name=$1
	cert_hosts=${2:-DNS:localhost,IP:127.0.0.1}
	shift
	test $# = 0 || shift
	openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		-subj "${subject-/O=Example/CN=$cert_name}" -addext "subjectAltName=$cert_hosts" \
		-keyout "tls/$cert_name.key" -out "tls/$cert_name.csr" &&
	openssl ca -config tls/ca.cnf -batch -notext -in "tls/$cert_name.csr" \
		-out "tls/$cert_name.crt" "$@" &&
	cat "tls/$cert_name.key" "tls/$cert_name.crt" >"tls/$cert_name.new" &&
	mv "tls/$cert_name.new" "tls/$cert_name.pem"
}

# The times of certificates that count no more, and not yet.
expired='-startdate 20200101000000Z -enddate 20210101000000Z'
coming='-startdate 20480101000000Z -enddate 20490101000000Z'

# tls_lines [PREFIX [NAME]]: a configuration's lines on its certificates; PREFIX is ssl. or ssl.quorum.
tls_lines () {
	echo "${1:-ssl.}keyStore.location=$TEST_WORK/tls/${2:-server}.pem"
	echo "${1:-ssl.}trustStore.location=$TEST_WORK/tls/ca.pem"
}

# as NAME COMMAND...: what clients of Python it starts speak TLS, and show that certificate.
as () {
	as_name=$1
	shift
	(
		export TEST_TLS="$TEST_WORK/tls/$as_name.pem"
		"$@"
	)
}

# tls_word PORT WORD [NAME]: what the server on that port answers to a four-letter word of somebody
# with NAME's certificate, or none. Fails if it ends the connection instead.
tls_word () {
	timeout 20 "$PYTHON" - "$@" <<-END
		import socket, ssl, sys
		port, word, *names = sys.argv[1:]
		context = ssl.create_default_context(cafile="tls/ca.pem")
		for name in names:
		    context.load_cert_chain("tls/%s.pem" % name)
		with socket.create_connection(("127.0.0.1", int(port)), 10) as plain:
		    with context.wrap_socket(plain, server_hostname="localhost") as client:
		        client.sendall(word.encode())
		        answer = client.recv(65536)
		print(answer.decode())
		sys.exit(not answer)
	END
}
