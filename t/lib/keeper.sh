# shellcheck shell=sh

# keeper PORT [ARG...]: runs Python from stdin with the names of keeper.py. zk is a Client of that port.
keeper () {
	{
		echo 'import sys; from keeper import *; port, *args = sys.argv[1:]; zk = Client(port)' &&
		cat
	} | PYTHONPATH=$srcdir/t/lib timeout 120 "$PYTHON" -B - "$@"
}

# keeper_model PORT SEED ROUNDS
keeper_model () {
	"$PYTHON" -B "$srcdir/t/lib/keeper-model.py" "$@"
}

port_of () {
	cat "$1/port"
}
