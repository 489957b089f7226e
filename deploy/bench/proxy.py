#!/usr/bin/python3
"""proxy.py SOCKET ROUNDS ADDRESS...: changes the service `bench`, and prints the milliseconds from each call until all proxies follow.

A round adds a route, and then removes all tasks. The lines are `route MILLISECONDS` and `task MILLISECONDS`.
"""
import http.client
import json
import socket
import sys
import time


def call(method: str, path: str, body: dict | None = None) -> dict:
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(sys.argv[1])
    connection.request(method, path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
    answer = connection.getresponse()
    if answer.status != 200:
        sys.exit(f"{path}: {answer.status} {answer.read()!r}")
    return json.load(answer)


def status(address: str, host: str) -> int:
    connection = http.client.HTTPConnection(address, timeout=60)
    connection.request("GET", "/", headers={"Host": host})
    return connection.getresponse().status


def change(host: str, replicas: int, expected: int) -> float:
    """Gives the service this host and so many tasks. Returns the milliseconds until all proxies answer with the expected status."""
    time.sleep(1)
    service = call("GET", "/services/bench")
    service["Spec"]["Labels"]["martlet.route"] = f"bench.test:8000,{host}:8000"
    service["Spec"]["Mode"]["Replicated"]["Replicas"] = replicas
    start = time.monotonic()
    call("POST", f"/services/bench/update?version={service['Version']['Index']}", service["Spec"])
    for address in sys.argv[3:]:
        while status(address, host) != expected:
            if time.monotonic() > start + 60:
                sys.exit(f"{address} does not answer {host} with {expected}")
            time.sleep(0.002)
    return (time.monotonic() - start) * 1000


for _ in range(int(sys.argv[2])):
    name = f"n{time.time_ns()}.test"
    print(f"route {change(name, 3, 200):.0f}")
    print(f"task {change(name, 0, 503):.0f}")
    change(name, 3, 200)
