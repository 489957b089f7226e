"""changes.py SOCKET PID: measures the stream of changes of the daemon with this socket and process. See `changes`."""
import http.client
import json
import os
import socket
import statistics
import sys
import time

READERS, IDLE_SECONDS, ROUNDS = 50, 20, 9
path, pid = sys.argv[1:]


def call(method, target, body=None):
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.settimeout(120)
    connection.sock.connect(path)
    connection.request(method, target, body and json.dumps(body))
    response = connection.getresponse()
    if response.status >= 300:
        sys.exit(f"{target}: {response.read().decode()}")
    return response


def read_until(stream, text):
    """Returns the number of bytes up to the end of the line with the text."""
    size = 0
    while line := stream.readline():
        size += len(line)
        if text in line:
            return size
    sys.exit(f"the stream ended before {text.decode()}")


def snapshot():
    """Returns the open stream, and the milliseconds and KiB of its two parts."""
    start, stream, figures = time.monotonic(), call("GET", "/cluster/changes"), []
    for mark in (b'"Mark":"overview"', b'"Mark":"complete"'):
        size = read_until(stream, mark)
        figures += [(time.monotonic() - start) * 1000, size / 1024]
    return stream, figures


def delay(stream, number):
    """Milliseconds from sending a change of a service until the stream has it."""
    service = json.load(call("GET", "/services/bench1"))
    spec = dict(service["Spec"], Labels={"round": f"round-{number}"})
    time.sleep(0.3)
    start = time.monotonic()
    call("POST", f"/services/bench1/update?version={service['Version']['Index']}", spec)
    read_until(stream, f"round-{number}".encode())
    return (time.monotonic() - start) * 1000


def idle_share():
    """Percent of a core that the daemon uses."""
    def seconds():
        with open(f"/proc/{pid}/stat") as file:
            return sum(map(int, file.read().rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")

    before = seconds()
    time.sleep(IDLE_SECONDS)
    return (seconds() - before) / IDLE_SECONDS * 100


def row(name, value):
    print(f"{name:<60}{value:10.1f}", flush=True)


row("idle manager, % of a core", idle_share())
names = ["nodes, services and releases, ms", "their size, KiB", "with all tasks, ms", "size of the tasks, KiB"]
for name, values in zip(names, zip(*(snapshot()[1] for _ in range(ROUNDS)))):
    row(name, statistics.median(values))
streams = [snapshot()[0]]
row("from a write to its line, ms", statistics.median(delay(streams[0], number) for number in range(ROUNDS)))
streams += [snapshot()[0] for _ in range(READERS - 1)]
row(f"idle manager with {READERS} readers, % of a core", idle_share())
