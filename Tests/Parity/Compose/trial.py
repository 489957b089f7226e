"""Runs one project on one engine, and records facts about each service.

A probe runs until it is told to end, passes its health checks, and listens on all addresses. If another service waits
for its completion, it ends with 0. A project changes that under its top-level key `x-probe`:

    one_time: [SERVICE]             ends with 0 soon after its start
    fails: [SERVICE]                ends with 1 soon after its start
    healthy_after: {SERVICE: N}     fails its health checks for N seconds after each start
    on_hostname: [SERVICE]          listens for its published ports only on the address of $HOSTNAME
    exit: {SERVICE: STATUS}         its status when it is told to end; otherwise 0 or 1, by a checksum of its name
    run: [SERVICE]                  also gets a one-time command
    by_name: [SERVICE]              also gets `exec` and `logs` by its container_name
    again: {VARIABLE: VALUE}        a second deployment with these variables, after the image's tag has moved
    refused: KEY                    Martlet must refuse the project and name this key
"""
import contextlib
import os
import socket
import threading
import time
import zlib
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor

import outside
from process import Process
from project import HOOKS

# Each service adds its index, because services can share a network namespace.
PORTS = {"any": 23100, "hostname": 23200, "service-name": 23300}
PORTS_TRIED = 12
PATIENCE = 120
# Seconds for names and ports to follow their tasks on a busy node.
NETWORK_DELAY = 30


def wait_until(condition, seconds=PATIENCE):
    end = time.monotonic() + seconds
    while not condition() and time.monotonic() < end:
        time.sleep(0.2)


def greeting(client, address, port):
    """What the server at a published port says."""
    with client, contextlib.suppress(OSError):
        client.settimeout(4)
        client.connect((address, port))
        if client.type == socket.SOCK_DGRAM:
            client.send(b"?")
        return client.recv(512).decode(errors="replace") or "unreachable"
    return "unreachable"


class Trial:
    def __init__(self, project, engine, expected):
        """`expected` has Docker's facts, if they are known."""
        self.expected = expected
        self.project = project
        self.engine = engine
        self.services = project.services
        self.script = defaultdict(dict, project.script)
        self.facts = defaultdict(dict)
        # The main processes of each service, in the order of their starts.
        self.starts = {name: [] for name in self.services}
        self.one_time = {*self.script["one_time"], *self.script["fails"]} | {
            name for service in self.services.values() for name, wanted in service.get("depends_on", {}).items()
            if wanted["condition"] == "service_completed_successfully"}

    def record(self):
        path = self.project.root / "probe/socket"
        with socket.create_server(str(path), family=socket.AF_UNIX) as server, self.engine.externals(self.project):
            path.chmod(0o666)
            threading.Thread(target=self.accept, args=[server], daemon=True).start()
            try:
                up = self.engine.up(self.project)
                if up.returncode == 0:
                    self.observe()
                last = self.first_replicas()
            finally:
                down = self.engine.down(self.project)
                wait_until(lambda: not self.first_replicas())
                server.shutdown(socket.SHUT_RDWR)
        for name, process in last.items():
            self.facts[name]["stop signal"] = process.signal
        self.facts["(project)"]["removed"] = down.returncode == 0 or down.stderr
        return {"outcome": "failed" if up.returncode else "ran", "has_started": any(self.starts.values()),
                "output": up.stdout + up.stderr, "facts": self.facts}

    def running(self, name):
        return [process for process in self.starts[name] if not process.has_ended]

    def first_replicas(self):
        return {name: process for name in self.services.keys() - self.one_time for process in self.running(name)[:1]}

    def port(self, name, kind="any"):
        return PORTS[kind] + sorted(self.services).index(name)

    def check_of(self, name):
        """The command of the service's health check, or an empty list."""
        check = self.services[name].get("healthcheck", {})
        kind, *words = ["NONE"] if check.get("disable") else check.get("test", ["NONE"])
        return (["/bin/sh", "-c"] if kind == "CMD-SHELL" else []) + [word.replace("$$", "$") for word in words]

    # Processes that start

    def accept(self, server):
        with contextlib.suppress(OSError):
            while True:
                connection, _ = server.accept()
                # A process can be killed at any time. Its facts are then missing, which is a difference.
                with contextlib.suppress(OSError):
                    self.admit(Process(connection))

    def admit(self, process):
        if process.service not in self.services:
            return
        main = next((main for main in self.running(process.service)
                     if main.namespaces["mnt"] == process.namespaces["mnt"]), None)
        role = "".join(process.command[1:2])
        if role in HOOKS + ["by-run", "by-exec"]:
            threading.Thread(target=self.answer, args=[process, role.replace("pre_stop", "stop hook"), 0]).start()
        elif main or process.command == self.check_of(process.service):
            passes = main and time.monotonic() - main.started >= self.script["healthy_after"].get(main.service, 0)
            if passes:
                main.is_healthy = True
            threading.Thread(target=self.answer, args=[process, "health-check", 0 if passes else 1]).start()
        else:
            self.starts[process.service].append(process)
            threading.Thread(target=self.start, args=[process]).start()

    def answer(self, process, role, status):
        with contextlib.suppress(OSError):
            if process.service not in self.one_time or role != "health-check":
                self.facts[process.service].setdefault(role, process.invocation())
        process.ask("exit", status)

    def start(self, process):
        name = process.service
        facts = {**dict(self.dependencies(process)), **dict(self.listen(process))}
        with contextlib.suppress(OSError):
            facts.update(process.facts(self.services[name]))
        if process is self.starts[name][0]:
            self.facts[name].update(facts)
        if name in self.one_time:
            time.sleep(1)
            process.ask("exit", int(name in self.script["fails"]))
        process.is_ready = True

    def dependencies(self, process):
        """Whether the conditions of `depends_on` hold at the start of a process."""
        for name, wanted in self.services[process.service].get("depends_on", {}).items():
            starts = self.starts.get(name, [])
            yield f"starts-after {name}", {
                "service_started": bool(starts),
                "service_healthy": any(other.is_healthy for other in starts),
                "service_completed_successfully": any(other.has_ended for other in starts)}[wanted["condition"]]
            if name not in self.one_time:
                yield f"resolves-at-start {name}", process.ask("resolve", name) != "unknown"

    def listen(self, process):
        name = process.service
        hosts = {"any": "0.0.0.0", "hostname": process.variables.get("HOSTNAME") or "unset"}
        for target, protocol in {(port["target"], port["protocol"]) for port in self.ports(name)}:
            host = hosts["hostname" if name in self.script["on_hostname"] else "any"]
            yield f"listens {target}/{protocol}", process.ask("listen", host, target, protocol)
        for kind in hosts:
            yield f"listens-on-{kind}", process.ask("listen", hosts[kind], self.port(name, kind), "tcp")

    def ports(self, name):
        return self.services[name].get("ports", [])[:PORTS_TRIED]

    def replicas(self, name):
        return self.services[name].get("scale", self.services[name].get("deploy", {}).get("replicas", 1))

    # The running project

    def is_settled(self):
        return all((self.services[name].get("profiles") or len(starts) >= self.replicas(name))
                   and all(process.is_ready and (process.is_healthy or not self.check_of(name))
                           for process in self.running(name)) for name, starts in self.starts.items())

    def observe(self):
        wait_until(self.is_settled)
        processes = self.first_replicas()
        # Not at the start: until a task is ready, Martlet resolves the name of its service differently.
        for name, process in processes.items():
            if self.replicas(name) == 1:
                port = self.port(name, "service-name")
                self.facts[name]["listens-on-service-name"] = process.ask("listen", name, port, "tcp")
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(lambda process: self.observe_service(process, processes), processes.values()))
        for name in self.services.keys() - self.one_time:
            self.facts[name]["starts"] = len(self.starts[name])
        self.run_commands()
        if self.script["again"]:
            self.deploy_again()
        self.end_processes()
        for name in self.one_time & self.services.keys():
            self.facts[name]["repeats"] = len(self.starts[name]) > self.replicas(name)

    def observe_service(self, process, others):
        facts = self.facts[process.service]
        expected = self.expected.get(process.service, {})

        def is_connected():
            found = {**dict(self.names(process, others)), **dict(self.published(process.service))}
            facts.update(found)
            return all(value == expected[fact] for fact, value in found.items() if expected.get(fact) in others)
        wait_until(is_connected, NETWORK_DELAY)
        facts["way-out"] = process.ask("connect", self.project.outside.address, outside.PORT)
        facts["outside-name"] = process.ask("resolve", outside.NAME)
        host = {"net": f"net:[{os.stat('/run/netns/' + self.engine.namespace).st_ino}]",
                "pid": os.readlink("/proc/self/ns/pid"), "ipc": os.readlink("/proc/self/ns/ipc")}
        for kind in host:
            own = process.namespaces[kind]
            facts[f"shares-{kind}"] = "host" if own == host[kind] else sorted(
                name for name, other in others.items() if other.namespaces[kind] == own)
        for target, source in process.storage.items():
            facts[f"mount-shared {target}"] = sorted(
                name for name, other in others.items() if source in other.storage.values())

    def names(self, process, others):
        """Which service answers at each name that the project has."""
        own = self.services[process.service]
        extra_hosts = dict(entry.split("=", 1) for entry in own.get("extra_hosts", []))
        for host, wanted in extra_hosts.items():
            address = process.ask("resolve", host)
            yield f"extra-host {host}", address != "unknown" if wanted == "host-gateway" else address
        for name in others:
            service = self.services[name]
            linking = {key for key, other in self.services.items()
                       if name in (link.split(":")[0] for link in other.get("links", []))}
            is_foreign = service.get("container_name") and linking and process.service not in linking
            generated = "name-of-foreign-link" if is_foreign else "generated-name"
            hosts = {f"{self.project.name}-{name}-1": generated, service.get("hostname"): "hostname",
                     service.get("container_name"): "container-name"}
            for network in filter(None, service.get("networks", {}).values()):
                hosts.update(dict.fromkeys(network.get("aliases", []), "alias"))
                hosts[network.get("ipv4_address")] = "fixed-address"
            hosts.update({link.split(":")[-1]: "link" for link in own.get("links", []) if link.split(":")[0] == name})
            hosts[name] = "service"
            for host, kind in hosts.items():
                if host and host not in extra_hosts:
                    yield f"reaches-{kind} {host}", process.ask("connect", host, self.port(name)).split()[0]
            # On several networks, it is not defined which address the name has.
            if len(service.get("networks", {})) == 1 and self.replicas(name) == 1 and name not in extra_hosts:
                for kind in ("hostname", "service-name"):
                    answer = process.ask("connect", name, self.port(name, kind))
                    yield f"reaches-server-on-{kind} {name}", answer.split()[0]

    def published(self, name):
        for port in self.ports(name):
            wanted = port.get("published", "0")
            label = f"{wanted}:{port['target']}/{port['protocol']}"
            number = int(wanted) if wanted.isdigit() else 0
            number = number or self.engine.published(self.project, name).get((port["target"], port["protocol"]))
            if not number:
                continue
            kind = socket.SOCK_DGRAM if port["protocol"] == "udp" else socket.SOCK_STREAM
            server, _, client = greeting(socket.socket(type=kind), self.engine.address, number).partition(" from ")
            yield f"port-from-outside {label}", server
            yield f"sees-client-address {label}", client == self.project.outside.address
            yield f"port-from-host {label}", greeting(self.engine.local_socket(kind), "127.0.0.1", number).split()[0]

    def run_commands(self):
        for name in self.script["run"]:
            self.facts[name]["run"] = self.engine.run(self.project, name, "by-run").returncode
        for name in self.script["by_name"]:
            container = self.services[name]["container_name"]
            self.facts[name]["exec"] = self.engine.exec(self.project, container, "/probe", "by-exec").returncode
            self.facts[name]["logs"] = f"probe of {name}" in self.engine.logs(self.project, container).stdout

    def deploy_again(self):
        before = self.first_replicas()
        self.project.variables.update(self.script["again"])
        self.project.publish_image(build=2)
        self.facts["(project)"]["again-status"] = self.engine.up(self.project).returncode
        wait_until(lambda: all(map(self.running, before)) and self.is_settled())
        for name, process in self.first_replicas().items():
            self.facts[name]["again-restarted"] = process is not before.get(name)
            self.facts[name]["again-build"] = process.variables["PROBE_BUILD"]

    def end_processes(self):
        """Ends one process of each service, except of those whose namespaces others have joined."""
        joined = {service.get(key, "").partition(":")[2]
                  for service in self.services.values() for key in ("network_mode", "pid", "ipc")}
        ending = [process for name, process in self.first_replicas().items()
                  if not {name, self.services[name].get("container_name")} & joined]
        with ThreadPoolExecutor(64) as pool:
            list(pool.map(self.end, ending))

    def end(self, process):
        name = process.service
        service = self.services[name]
        policy = service.get("deploy", {}).get("restart_policy", {}).get("condition") or service.get("restart", "unset")
        status = self.script["exit"].get(name, zlib.crc32(f"{self.project.name} {name}".encode()) % 2)
        count = len(self.starts[name])
        process.ask("exit", status)
        is_due = policy in ("always", "unless-stopped", "any") or (policy.startswith("on-failure") and status)
        wait_until(lambda: self.starts[name][count:], PATIENCE if is_due else self.engine.restart_time)
        self.facts[name][f"restarts policy={policy} status={status}"] = len(self.starts[name]) > count
        for successor in self.starts[name][count:count + 1]:
            wait_until(lambda: successor.is_ready)
            for target, source in process.storage.items():
                self.facts[name][f"restart-keeps {target}"] = successor.storage.get(target) == source
