# shellcheck shell=sh
# Plays server 3 as a zkfsd of an unsupported release.

old='zkfs 1.2.0-70270c1'

# peer N PORT [ARG...]: runs Python from stdin after t/lib/peer.py; PORT is quorum or election.
peer () {
	peer_at=$1 peer_port=$(cat "$1/$2_port")
	shift 2
	cat "$srcdir/t/lib/peer.py" - | timeout 120 "$PYTHON" - "$peer_port" "$peer_at/log" "$@"
}

# votes_at N: server 3 supports whomever N votes for, until the file done appears.
votes_at () {
	peer "$1" election "$old" <<-\EOF
		import os
		claim = b"zkfs" + struct.pack(">iiiiqi", 0, 0, 1, 1, 0, 0) + bytes(24 + 32)
		claim += string(args[0].encode()) + struct.pack(">q", 77)
		s = dial()
		s.sendall(initiation(3))
		while not os.path.exists("done"):
		    s.settimeout(0.1)
		    try:
		        frame = receive(s, struct.unpack(">i", receive(s, 4))[0])
		    except TimeoutError:
		        vote = notification(leader=3)
		    else:
		        vote = frame[:40] + string(b"")
		    s.sendall(string(vote + claim))
	EOF
}
