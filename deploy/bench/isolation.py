"""The timed parts of deploy/bench/isolation."""
import http.client
import json
import socket
import statistics
import subprocess
import sys
import time
from typing import Any


def call(daemon: str, method: str, path: str, body: Any = None) -> Any:
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(daemon)
    connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
    response = connection.getresponse()
    answer = response.read()
    if response.status >= 300:
        sys.exit(f"{path}: {answer.decode()}")
    return json.loads(answer or "null")


def starts(daemon: str, count: str, folder: str) -> None:
    """Creates and starts containers with and without a user namespace, in turns."""
    times: dict[str, list[float]] = {"host": [], "auto": []}
    sizes = {}
    for mode in list(times) * int(count):
        begin = time.monotonic()
        made = call(daemon, "POST", "/containers/create", {"Image": "bench:1", "HostConfig": {"UsernsMode": mode}})
        call(daemon, "POST", f"/containers/{made['Id']}/start")
        times[mode].append(time.monotonic() - begin)
        sizes[mode] = int(subprocess.check_output(["du", "-skx", f"{folder}/{made['Id']}"]).split()[0])
        call(daemon, "DELETE", f"/containers/{made['Id']}?force=1")
    for mode, seconds in times.items():
        print(f"  userns={mode}: started in {statistics.median(seconds) * 1000:.1f} ms, {sizes[mode]} KiB on disk")


def source(_folder: str) -> None:
    listener, block = socket.create_server(("", 81)), bytes(1 << 20)
    while True:
        with listener.accept()[0] as connection:
            try:
                while True:
                    connection.sendall(block)
            except OSError:
                pass


def sink(address: str, seconds: str) -> None:
    """Prints the megabytes that arrive from `source` in a second."""
    connection, buffer = socket.create_connection((address, 81)), bytearray(1 << 20)
    total, end = 0, time.monotonic() + float(seconds)
    while time.monotonic() < end:
        total += connection.recv_into(buffer)
    print(int(total / float(seconds) / 1e6))


def is_open(address: str) -> bool:
    with socket.socket() as client:
        return client.connect_ex((address, 80)) == 0


def changes(daemon: str, address: str, count: str) -> None:
    """Closes and opens a port. One node is enough to close it, and both are needed to open it."""
    times: dict[bool, list[float]] = {False: [], True: []}
    for opens in list(times) * int(count):
        service = call(daemon, "GET", "/services/policies-server")
        service["Spec"]["Labels"]["martlet.allow.from"] = "policies-client:80" if opens else "none"
        begin = time.monotonic()
        call(daemon, "POST", f"/services/policies-server/update?version={service['Version']['Index']}", service["Spec"])
        while is_open(address) != opens:
            if time.monotonic() - begin > 30:
                sys.exit("the policy did not change")
            time.sleep(0.002)
        times[opens].append((time.monotonic() - begin) * 1000)
        time.sleep(0.3)
    for opens, values in times.items():
        nodes = "both nodes allow" if opens else "the first node denies"
        print(f"  until {nodes}: median {statistics.median(values):.0f} ms, longest {max(values):.0f} ms")


globals()[sys.argv[1]](*sys.argv[2:])
