"""The commands by which a user runs a project with Docker Compose, and with Martlet."""
import contextlib
import ctypes
import http.client
import json
import socket
import threading
from concurrent.futures import ThreadPoolExecutor


class Engine:
    """A daemon on a test host, and its client."""

    def __init__(self, host, address, namespace, socket_path, client):
        self.host = host
        self.address = address
        self.namespace = namespace
        self.socket_path = socket_path
        self.client = [client, "--host", f"unix://{socket_path}"]
        self.claimed = set()
        self.load = 0
        self.released = threading.Condition()

    @contextlib.contextmanager
    def reserve(self, claims, size, capacity):
        """Waits until no other project has any of the claims, and there is room. A large project runs alone."""
        with self.released:
            self.released.wait_for(lambda: not claims & self.claimed and self.load + size <= max(capacity, size))
            self.claimed |= claims
            self.load += size
        try:
            yield
        finally:
            with self.released:
                self.claimed -= claims
                self.load -= size
                self.released.notify_all()

    def api(self, method, path, body=None):
        with contextlib.closing(http.client.HTTPConnection("localhost")) as connection:
            connection.sock = socket.socket(socket.AF_UNIX)
            connection.sock.settimeout(120)
            connection.sock.connect(self.socket_path)
            connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
            return json.loads(connection.getresponse().read() or "null")

    def local_socket(self, kind):
        """A socket in the host's network namespace."""
        def create():
            with open(f"/run/netns/{self.namespace}") as namespace:
                if ctypes.CDLL(None).setns(namespace.fileno(), 0):
                    raise RuntimeError(f"cannot enter {self.namespace}")
            return socket.socket(type=kind)
        with ThreadPoolExecutor(1) as thread:
            return thread.submit(create).result()

    @contextlib.contextmanager
    def externals(self, project):
        """Provides the networks and volumes that the project expects to exist."""
        wanted = [(kind, entry["name"]) for kind in ("networks", "volumes")
                  for entry in project.model.get(kind, {}).values() if entry.get("external")]
        for kind, name in wanted:
            self.api("POST", f"/{kind}/create", {"Name": name, **(self.network if kind == "networks" else {})})
        try:
            yield
        finally:
            for kind, name in wanted:
                self.api("DELETE", f"/{kind}/{name}")


class Docker(Engine):
    name = "docker"
    network = {"Driver": "bridge"}
    # Seconds after which a container that has ended counts as not restarted.
    restart_time = 4

    def compose(self, project, *arguments):
        return project.run(*self.client, "-p", project.name, *(f"--file={name}" for name in project.files), *arguments)

    def config(self, project):
        return self.compose(project, "config")

    def up(self, project):
        return self.compose(project, "up", "--detach", "--quiet-pull")

    def down(self, project):
        return self.compose(project, "down", "--volumes")

    def run(self, project, service, *command):
        return self.compose(project, "run", "--rm", service, *command)

    def exec(self, project, container, *command):
        return project.run("docker", *self.client[1:], "exec", container, *command)

    def logs(self, project, container):
        return project.run("docker", *self.client[1:], "logs", container)

    def containers(self, project, service):
        labels = {"com.docker.compose.project": project.name, "com.docker.compose.service": service}
        return [entry for entry in self.api("GET", "/containers/json") if labels.items() <= entry["Labels"].items()]

    def published(self, project, service):
        return {(port["PrivatePort"], port["Type"]): port["PublicPort"] for entry in self.containers(project, service)
                for port in entry["Ports"] if "." in port.get("IP", "")}


class Martlet(Engine):
    name = "martlet"
    network = {"Driver": "overlay", "Attachable": True}
    restart_time = 15

    def stack(self, project, *arguments):
        return project.run(*self.client, "stack", *arguments, *(f"--compose-file={name}" for name in project.files))

    def config(self, project):
        return self.stack(project, "config")

    def up(self, project):
        return self.stack(project, "deploy", project.name, "--timeout", "180s")

    def down(self, project):
        return project.run(*self.client, "stack", "rm", project.name, "--volumes", "--yes")

    def run(self, project, service, *command):
        files = "COMPOSE_FILE=" + ":".join(project.files)
        return project.run("env", files, *self.client, "stack", "run", project.name, service, "--", *command)

    def exec(self, project, container, *command):
        return project.run(*self.client, "exec", container, "--", *command)

    def logs(self, project, container):
        return project.run(*self.client, "logs", container)

    def published(self, project, service):
        ports = self.api("GET", f"/services/{project.name}_{service}").get("Endpoint", {}).get("Ports") or []
        return {(port["TargetPort"], port["Protocol"]): port.get("PublishedPort") for port in ports}
