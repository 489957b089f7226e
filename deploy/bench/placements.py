#!/usr/bin/python3
"""The client of deploy/bench/placements.

placements.py martlet SOCKET SERVICES REPLICAS    creates services, and prints the placements a second
placements.py nomad ADDRESS SERVICES REPLICAS     the same for jobs of Nomad
placements.py register ADDRESS FOLDER NODES       registers nodes with Nomad; FOLDER has the certificates
"""
import http.client
import json
import socket
import ssl
import sys
import time
import urllib.parse
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Any

CLIENTS = 8
LIMIT_SECONDS = 120
POLL_SECONDS = 0.05
# The first byte of a connection to Nomad's RPC port names its protocol.
NOMAD_TLS, NOMAD_RPC = b"\x04", b"\x01"


def call(connection: http.client.HTTPConnection, path: str, body: Any = None) -> Any:
    connection.request("POST" if body else "GET", path, body and json.dumps(body), {"Content-Type": "application/json"})
    response = connection.getresponse()
    answer = response.read()
    connection.close()
    if response.status >= 300:
        sys.exit(f"{path}: {response.status} {answer[:300]!r}")
    return json.loads(answer)


class Martlet:
    def __init__(self, path: str) -> None:
        self.path = path

    def call(self, path: str, body: Any = None) -> Any:
        connection = http.client.HTTPConnection("localhost")
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(LIMIT_SECONDS)
        connection.sock.connect(self.path)
        return call(connection, "/v1.41/" + path, body)

    def create(self, name: str, replicas: int) -> None:
        resources = {"Reservations": {"NanoCPUs": 10_000_000, "MemoryBytes": 32 << 20}}
        template = {"ContainerSpec": {"Image": "bench:1"}, "Resources": resources}
        self.call("services/create", {
            "Name": name, "TaskTemplate": template, "Mode": {"Replicated": {"Replicas": replicas}}})

    def seems_done(self, names: list[str], replicas: int) -> bool:
        """Looks at the last service only, because no cheap call counts the assigned tasks of all."""
        return self.placed("?filters=" + urllib.parse.quote(json.dumps({"service": names[-1:]}))) == replicas

    def placed(self, query: str = "") -> int:
        return sum(bool(task.get("NodeID")) for task in self.call("tasks" + query))


class Nomad:
    def __init__(self, address: str) -> None:
        self.address = address

    def call(self, path: str, body: Any = None) -> Any:
        return call(http.client.HTTPConnection(self.address, 4646, timeout=LIMIT_SECONDS), "/v1/" + path, body)

    def create(self, name: str, replicas: int) -> None:
        task = {"Name": "bench", "Driver": "docker", "Config": {"image": "bench:1"},
                "Resources": {"CPU": 10, "MemoryMB": 32}}
        group = {"Name": "bench", "Count": replicas, "Update": {"MaxParallel": 0}, "Tasks": [task]}
        self.call("jobs", {"Job": {"ID": name, "Type": "service", "TaskGroups": [group]}})

    def seems_done(self, names: list[str], replicas: int) -> bool:
        starting = sum(job["JobSummary"]["Summary"]["bench"]["Starting"] for job in self.call("jobs"))
        return bool(starting == len(names) * replicas)

    def placed(self) -> int:
        return sum(bool(allocation["NodeID"]) for allocation in self.call("allocations?task_states=false"))


def measure(system: Martlet | Nomad, services: int, replicas: int) -> float:
    """Returns the placements a second. The time ends where the reading of the first complete list begins."""
    names = [f"bench{number}" for number in range(services)]
    start = time.monotonic()
    with ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(lambda name: system.create(name, replicas), names))
    while time.monotonic() - start < LIMIT_SECONDS:
        if system.seems_done(names, replicas):
            seconds = time.monotonic() - start
            if system.placed() == services * replicas:
                return services * replicas / seconds
        time.sleep(POLL_SECONDS)
    sys.exit(f"only {system.placed()} replicas were placed in {LIMIT_SECONDS} s")


def register(address: str, folder: str, numbers: range) -> None:
    """Registers nodes by the call that Nomad's clients use. Its HTTP API has none for that."""
    import msgpack

    context = ssl.create_default_context(cafile=f"{folder}/nomad-agent-ca.pem")
    context.load_cert_chain(f"{folder}/global-server-nomad.pem", f"{folder}/global-server-nomad-key.pem")
    plain = socket.create_connection((address, 4647), LIMIT_SECONDS)
    plain.sendall(NOMAD_TLS)
    with context.wrap_socket(plain, server_hostname="server.global.nomad") as stream:
        stream.sendall(NOMAD_RPC)
        answers = msgpack.Unpacker(stream.makefile("rb", buffering=0), raw=True)
        for number in numbers:
            node = {
                "ID": str(uuid.uuid4()), "SecretID": str(uuid.uuid4()), "Name": f"agent{number}", "Status": "ready",
                "Datacenter": "dc1", "NodePool": "default", "Attributes": {"kernel.name": "linux"},
                "Drivers": {"docker": {"Detected": True, "Healthy": True}},
                "NodeResources": {
                    "Cpu": {"CpuShares": 64_000, "TotalCpuCores": 4, "ReservableCpuCores": [0, 1, 2, 3]},
                    "Memory": {"MemoryMB": 256 << 10}, "Disk": {"DiskMB": 1 << 20},
                    "Networks": [{"Mode": "host", "Device": "eth0"}]},
            }
            stream.sendall(msgpack.packb({"ServiceMethod": "Node.Register", "Seq": number})
                           + msgpack.packb({"Node": node, "Region": "global"}))
            error = next(answers)[b"Error"]
            if error:
                sys.exit(f"Nomad refused a node: {error.decode()}")
            next(answers)


def main(mode: str, place: str, first: str, second: str) -> None:
    if mode == "register":
        with ThreadPoolExecutor(CLIENTS) as pool:
            list(pool.map(lambda client: register(place, first, range(client, int(second), CLIENTS)), range(CLIENTS)))
    else:
        print(f"{measure(Martlet(place) if mode == 'martlet' else Nomad(place), int(first), int(second)):.0f}")


if __name__ == "__main__":
    main(*sys.argv[1:])
