# shellcheck shell=sh
# What the tests of the callers of writes share (src/zk/caller.h).
. "$srcdir/t/lib/past.sh"

host=$(uname -n)

# callers ARGUMENT...: the operation, user and program of each change in that log, oldest first.
callers () {
	as super log --json "$@" >json &&
	"$PYTHON" -c 'import json, sys
for change in reversed(list(map(json.loads, open("json")))):
    assert change["host"] == (change["user"] and sys.argv[1]), change
    print(change["operation"], change["user"], change["program"])' "$host"
}

# has_callers PATH LINE...: those of the znode are these.
has_callers () {
	callers "$1" >actual && shift && lines "$@" >expected && test_cmp expected actual
}

# start_tap PORT: a proxy at tap_addr, which appends all requests to the file tap/requests. It ends
# the connection instead of forwarding the first write that has the text cut-here.
start_tap () {
	mkdir -p tap && : >tap/requests && free_port && tap_addr=127.0.0.1:$ret_port &&
	launch tap env PYTHONPATH="$srcdir/t/lib" "$PYTHON" -c 'import sys, proxy
cuts = [True]
def requests(source):
    for frame in proxy.frames(source):
        with open("tap/requests", "ab") as file:
            file.write(frame)
        if b"cut-here" in frame and proxy.opcode_of(frame) in (5, 14, 15) and cuts and cuts.pop():
            proxy.hang_up(source)
            return
        yield frame
listener = proxy.listen(int(sys.argv[1]))
print("listening", flush=True)
proxy.serve(listener, int(sys.argv[2]), requests)' "$ret_port" "$1" &&
	test_when_finished "stop_server tap && rm tap/log" &&
	wait_for 10 "grep listening tap/log"
}
