"""Compares a cluster of test hosts with what Tests/Long/chaos has asked of it, and prints what is wrong.

It finds tasks by their processes, and sends its requests from inside their networks.
"""
import argparse
import ctypes
import glob
import http.client
import json
import os
import socket
import struct
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

CLONE_NEWNET = 0x40000000
SERVICES = [f"s{number}" for number in range(5)]
FIRST_PORT = 8000
PATIENCE = 4
LIBC = ctypes.CDLL(None)


@dataclass
class Wanted:
    """A line of the folder `services`."""
    replicas: str
    version: str
    network: str


@dataclass
class Task:
    id: str
    service: str
    version: str
    host: str
    pid: str
    address: str = ""

    def __str__(self):
        return f"{self.service}@{self.host}"

    @property
    def namespace(self):
        return f"/proc/{self.pid}/ns/net"


def read(path):
    try:
        with open(path, errors="replace") as file:
            return file.read()
    except OSError:
        return ""


def resolve(name):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    question = struct.pack(">6H", 1, 256, 1, 0, 0, 0) + labels + b"\0\0\1\0\1"
    with socket.socket(type=socket.SOCK_DGRAM) as resolver:
        resolver.settimeout(PATIENCE)
        resolver.sendto(question, ("127.0.0.11", 53))
        records = resolver.recv(4096)[len(question):].split(b"\0\1\0\1")[1:]
    return sorted(socket.inet_ntoa(record[6:10]) for record in records)


def fetch(address, port=80, host="chaos"):
    """The ID of the task that sends its whole page, or else the status."""
    connection = http.client.HTTPConnection(address, port, timeout=PATIENCE)
    try:
        connection.request("GET", "/", headers={"Host": host})
        response = connection.getresponse()
        page = response.read()
    finally:
        connection.close()
    return page.split(b"\n")[0].decode() if response.status == 200 and len(page) > 60000 else response.status


def fetch_by_name(name):
    return fetch(resolve(name)[0])


def answers_fragments(address):
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as echo:
        echo.settimeout(PATIENCE)
        echo.connect((address, 0))
        echo.send(b"\x08\0\xf7\xff" + bytes(4000))
        return any(echo.recv(9000)[20] == 0 for _ in range(50))


def is_closed(address, port):
    with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET) as client:
        client.settimeout(2)
        return client.connect_ex((address, port)) != 0


def idle_connection_works(task):
    word = str(time.time())
    pipe = os.open(f"/proc/{task.pid}/root/in", os.O_WRONLY | os.O_NONBLOCK)
    os.write(pipe, word.encode() + b"\n")
    os.close(pipe)
    return any(word in read(f"/proc/{task.pid}/root/out") or time.sleep(0.1) for _ in range(10 * PATIENCE))


class Judge:
    def __init__(self, options):
        self.options = options
        # By host: the network namespace of a visitor, and the address that it calls.
        self.doors = {host: rest for host, *rest in (door.split(",") for door in options.doors)}
        self.wanted = {name: Wanted(*read(f"{options.model}/services/{name}").split())
                       for name in self.listed("services")}
        self.faults = []
        self.probes = []
        self.tasks = {}
        for host in self.doors:
            self.find_tasks(host)

    def listed(self, folder):
        return os.listdir(f"{self.options.model}/{folder}")

    def tasks_of(self, service):
        return [task for task in self.tasks.values() if task.service == service]

    def find_tasks(self, host):
        engine = read(f"{self.options.hosts}/{host}/data/engine-id").strip()
        groups = [group for top in ("", "pids/")
                  for group in glob.glob(f"/sys/fs/cgroup/{top}martlet/{engine}/**/cgroup.procs", recursive=True)]
        for pid in (pid for group in groups for pid in read(group).split()):
            variables = dict(entry.split("=", 1) for entry in read(f"/proc/{pid}/environ").split("\0") if "=" in entry)
            if "TASK" in variables and "\t1\nNSpgid" in read(f"/proc/{pid}/status"):
                task = Task(variables["TASK"], variables["SERVICE"], variables["VERSION"], host, pid)
                if task.id in self.tasks:
                    self.faults.append(f"{task} runs twice")
                self.tasks[task.id] = task

    def ask(self, path):
        connection = http.client.HTTPConnection("localhost")
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(10)
        connection.sock.connect(f"{self.options.hosts}/{self.options.manager}/run/clusterd.sock")
        connection.request("GET", path)
        response = connection.getresponse()
        if response.status != 200:
            sys.exit(f"{self.options.manager} {path}: {response.read()[:200]}")
        return json.load(response)

    def check_nodes(self):
        managers = self.listed("managers")
        seen = sorted((node["Description"]["Hostname"], node["Status"]["State"],
                       node.get("ManagerStatus", {}).get("Reachability")) for node in self.ask("/nodes"))
        if seen != sorted((host, "ready", "reachable" if host in managers else None) for host in self.doors):
            self.faults.append(f"nodes: {seen}")

    def check_tasks(self):
        drained = self.listed("drained")
        listed = {task["ID"]: task for task in self.ask("/tasks") if task["Status"]["State"] == "running"}
        self.faults += [f"{id} is listed, and does not run" for id in listed.keys() - self.tasks.keys()]
        for name, wanted in self.wanted.items():
            count = len(self.doors) - len(drained) if wanted.replicas == "global" else int(wanted.replicas)
            if len(self.tasks_of(name)) != count:
                self.faults.append(f"{name} runs {len(self.tasks_of(name))} tasks, not {count}")
        for task in self.tasks.values():
            wanted = self.wanted.get(task.service)
            if task.id not in listed or task.host in drained or not wanted or wanted.version != task.version:
                self.faults.append(f"{task} of version {task.version} should not run")
                continue
            task.address = next(place["Addresses"][0].split("/")[0] for place in listed[task.id]["NetworksAttachments"]
                                if place["Network"]["Spec"]["Name"] == wanted.network)

    def expect(self, what, namespace, right, function, *arguments):
        self.probes.append((what, namespace, right, function, arguments))

    def expect_neighbours(self, task):
        for name in SERVICES:
            is_near = name in self.wanted and self.wanted[name].network == self.wanted[task.service].network
            peers = self.tasks_of(name) if is_near else []
            addresses = sorted(peer.address for peer in peers)
            self.expect(f"{task} resolves tasks.{name}", task.namespace, [addresses], resolve, f"tasks.{name}")
            for peer in peers:
                self.expect(f"{task} calls {name}", task.namespace, [each.id for each in peers], fetch_by_name, name)
                self.expect(f"{task} calls {peer}", task.namespace, [peer.id], fetch, peer.address)
                self.expect(f"{task} sends fragments to {peer}", task.namespace, [True], answers_fragments,
                            peer.address)
        peer = self.tasks.get(read(f"/proc/{task.pid}/root/out").split("\n")[0])
        if peer:
            self.expect(f"the idle connection from {task} to {peer}", task.namespace, [True], idle_connection_works,
                        task)

    def expect_visitors(self, host, namespace, address):
        for number, name in enumerate(SERVICES):
            ids = [task.id for task in self.tasks_of(name)]
            for _ in ids or [None]:
                self.expect(f"the port of {name} on {host}", namespace, ids or [True], fetch if ids else is_closed,
                            address, FIRST_PORT + number)
                self.expect(f"the route of {name} on {host}", namespace, ids or [404], fetch, address, 80,
                            f"{name}.test")
        if self.options.floating:
            self.expect(f"the floating address beside {host}", namespace, [task.id for task in self.tasks_of("s0")],
                        fetch, self.options.floating, 80, "s0.test")

    def check_floating_address(self):
        holders = [host for host in self.doors if f" {self.options.floating}/"
                   in subprocess.getoutput(f"ip -n {self.options.prefix}-{host} -o -4 addr")]
        if self.options.floating and len(holders) != 1:
            self.faults.append(f"holders of the floating address: {holders}")

    def probe(self, what, namespace, right, function, arguments):
        if len(self.faults) > 30:
            return
        try:
            with open(namespace) as file:
                if LIBC.setns(file.fileno(), CLONE_NEWNET):
                    raise OSError("setns")
            seen = function(*arguments)
        except (OSError, IndexError, http.client.HTTPException) as error:
            seen = repr(error)
        if seen not in right:
            self.faults.append(f"{what}: {seen}, not {right}")

    def run_probes(self):
        with ThreadPoolExecutor(12) as pool:
            list(pool.map(lambda probe: self.probe(*probe), self.probes))

    def judge_all(self):
        self.check_nodes()
        self.check_tasks()
        if self.faults:
            return
        self.check_floating_address()
        for task in self.tasks.values():
            self.expect_neighbours(task)
        for host, door in self.doors.items():
            self.expect_visitors(host, *door)
        self.run_probes()

    def judge_calls(self):
        """Only what a user of s0, which runs on every node, would feel. It needs no manager."""
        for task in self.tasks_of("s0"):
            for _ in self.doors:
                self.expect(f"{task} calls s0", task.namespace, self.tasks, fetch_by_name, "s0")
        for host, (namespace, address) in self.doors.items():
            self.expect(f"the port of s0 on {host}", namespace, self.tasks, fetch, address, FIRST_PORT)
            self.expect(f"the route of s0 on {host}", namespace, self.tasks, fetch, address, 80, "s0.test")
        self.run_probes()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("hosts", "prefix", "model", "manager", "floating"):
        parser.add_argument(f"--{name}", required=True)
    parser.add_argument("--calls", action="store_true", help="check only the calls of s0")
    parser.add_argument("doors", nargs="+", metavar="HOST,NAMESPACE,ADDRESS")
    judge = Judge(parser.parse_args())
    if judge.options.calls:
        judge.judge_calls()
    else:
        judge.judge_all()
    print("\n".join(sorted(set(judge.faults))) or f"{len(judge.tasks)} tasks, {len(judge.probes)} probes")
    sys.exit(bool(judge.faults))


main()
