"""The test hosts: their commands, their API and their power."""

import http.client
import json
import os
import socket
import subprocess
from pathlib import Path

HERE = Path(__file__).resolve().parent
# A command that takes longer counts as one that never ends.
COMMAND_SECONDS = 120


class Cluster:
    def __init__(self, nodes):
        self.nodes = nodes
        self.directory = Path(os.environ["DEMO_DIR"])
        # Each host has its own directory at this path.
        self.srv = self.directory / "srv"
        self.off = set()
        self._mounts = {}

    def address(self, host):
        return f"{os.environ['DEMO_SUBNET']}.{host.removeprefix('host')}"

    def on_host1(self, path):
        """The path at which this process sees a path of host1 below `srv`."""
        return self.directory / "host1/srv" / path.relative_to(self.srv)

    def start(self, function, *arguments):
        """Starts a function of Tests/testbed/hosts or lib-hosts."""
        script = f'. "{HERE.parent}/hosts"; . "{HERE}/lib-hosts"; "$@"'
        command = ["bash", "-c", script, "careless", function, *arguments]
        return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)

    def call(self, function, *arguments):
        process = self.start(function, *arguments)
        output, _ = process.communicate()
        if process.returncode:
            raise OSError(f"{function} {' '.join(arguments)} has failed")
        return output.strip()

    def power_off(self, node):
        self.call("power_off", node)
        self.off.add(node)
        self._mounts.pop(node, None)

    def power_on(self, node):
        self.call("power_on", node)
        self.off.remove(node)

    def reinstall(self):
        """All nodes come back with empty disks."""
        self.call("reinstall", *self.nodes)
        self.off.clear()
        self._mounts.clear()

    def execute(self, words, node, directory):
        """Runs clusterctl or docker in a directory of host1. Returns its status (None if it hangs) and output."""
        if "host1" not in self._mounts:
            self._mounts["host1"] = self.call("mount_namespace", "host1")
        program = {"clusterctl": Path(os.environ["BIN"]) / "clusterctl", "docker": "docker"}[words[0]]
        command = ["nsenter", self._mounts["host1"], "--", "env", "-C", directory,
                   f"DOCKER_CONFIG={self.directory}/docker",
                   program, "--host", f"unix://{self._socket(node)}", *words[1:]]
        try:
            result = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                    stderr=subprocess.STDOUT, timeout=COMMAND_SECONDS)
        except subprocess.TimeoutExpired as expiry:
            return None, (expiry.output or b"").decode(errors="replace")
        return result.returncode, result.stdout.decode(errors="replace")

    def get(self, path, node="host1"):
        """The JSON of a response. Raises OSError for any failure."""
        connection = http.client.HTTPConnection("localhost")
        with socket.socket(socket.AF_UNIX) as connection.sock:
            connection.sock.settimeout(30)
            connection.sock.connect(self._socket(node))
            connection.request("GET", path)
            response = connection.getresponse()
            body = response.read()
        if response.status != 200:
            raise OSError(f"GET {path} on {node}: {response.status} {body.decode(errors='replace')}")
        return json.loads(body)

    def services(self):
        return {service["Spec"]["Name"]: service["Spec"] for service in self.get("/services")}

    def members(self):
        """The nodes that are up, by their host names."""
        ready = [node for node in self.get("/nodes") if node["Status"]["State"] == "ready"]
        return {node["Description"]["Hostname"]: node for node in ready}

    def is_listed(self, node):
        return any(each["Description"]["Hostname"] == node for each in self.get("/nodes"))

    def is_manager(self, node):
        return self.get("/info", node)["Swarm"]["ControlAvailable"]

    def backups(self):
        return self.get("/cluster/backups")["Backups"]

    def is_whole(self):
        """Whether all nodes are up and accept tasks."""
        active = [node for node in self.members().values() if node["Spec"]["Availability"] == "active"]
        return not self.off and len(active) == len(self.nodes)

    def operations(self):
        return [each for each in self.get("/cluster/volume-operations") if each["Phase"] not in ("done", "failed")]

    def container_of(self, server):
        return next((container for container in self.get("/containers/json?all=1", server.node)
                     if container["Labels"].get("com.docker.swarm.task.id") == server.task), None)

    def locate(self, server):
        """Fills in the names of a server's places."""
        try:
            container = self.container_of(server)
        except (OSError, http.client.HTTPException):
            return
        mounts = [mount for mount in container["Mounts"] if mount["RW"]] if container else []
        for mount in sorted(mounts, key=lambda mount: -len(mount["Destination"])):
            names = {mount.get("Name") or mount["Source"]}
            if len(mount.get("Name") or "") == 64:
                names |= {mount["Name"][:12], f"{server.service}.{server.slot}:{mount['Destination']}"}
            if not server.place and Path(server.directory).is_relative_to(mount["Destination"]):
                server.place = names
            else:
                server.other_places |= names

    def _socket(self, node):
        return f"{self.directory}/{node}/run/clusterd.sock"
