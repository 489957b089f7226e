"""A copy of a project for one engine, with an override file that puts the probe in and keeps this machine out.

The project's own files stay as they are, so each engine reads them by its own rules.
"""
import json
import os
import re
import resource
import shutil
import stat
import subprocess
from pathlib import Path

import yaml

FILE_NAMES = ["compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml"]
HOOKS = ["post_start", "pre_stop"]
# Other paths of the host become folders.
HOST_FILES = re.compile(r"(\.sock|/localtime|/timezone|^/etc/(passwd|group|machine-id|hosts|resolv\.conf))$")
# Docker starts two processes for each published port.
MOST_PORTS = 200


class Rejected(Exception):
    """The engine does not accept the project."""


class NotRun(Exception):
    """The test cannot run the project within its own folder and hosts."""


class Replace(list):
    """A list that replaces that of the project."""


class Reset:
    """Removes a key of the project."""


yaml.SafeDumper.add_representer(Replace, lambda dumper, items: dumper.represent_sequence("!override", items))
yaml.SafeDumper.add_representer(Reset, lambda dumper, _: dumper.represent_sequence("!reset", []))


class Project:
    """`model` is the project as Docker Compose has resolved it, with each `$` doubled."""

    def __init__(self, source, root, outside):
        self.name = re.sub("[^a-z0-9]+", "-", source.name.removesuffix(".yaml").lower())[:24].strip("-")
        self.root = root
        self.folder = root / self.name
        self.outside = outside
        self.variables = {"PATH": os.environ["PATH"], "HOME": str(root / "home"), "PWD": str(self.folder)}
        self.programs = {"sh"}
        self.accounts = set()
        for folder in (self.folder, root / "home", root / "probe"):
            folder.mkdir(parents=True)
        if source.is_dir():
            shutil.copytree(source, self.folder, dirs_exist_ok=True,
                            ignore=lambda folder, names: [name for name in names if Path(folder, name).is_symlink()])
        else:
            shutil.copy(source, self.folder / FILE_NAMES[0])
        self.files = [name for name in FILE_NAMES if (self.folder / name).exists()][:1]
        if not self.files:
            raise NotRun("it has no Compose file")
        self.files += [path.name for path in self.folder.glob(self.files[0].replace(".", ".override."))]

    def run(self, *command):
        """Runs a client in the project's folder, without the variables of the test."""
        try:
            return subprocess.run(command, cwd=self.folder, env=self.variables, stdin=subprocess.DEVNULL,
                                  capture_output=True, text=True, errors="replace", timeout=400)
        except subprocess.TimeoutExpired:
            return subprocess.CompletedProcess(command, 1, "", "the command did not end")

    def prepare(self, docker):
        """Reads the project and writes the override file."""
        config = docker.compose(self, "--profile", "*", "config", "--format", "json", "--no-env-resolution")
        if config.returncode:
            raise Rejected(config.stderr)
        self.model = json.loads(config.stdout)
        self.services = self.model.get("services", {})
        self.script = self.model.get("x-probe", {})
        override = {"services": {name: self.service_override(name) for name in self.services}}
        image = self.publish_image(build=1)
        for service in override["services"].values():
            service["image"] = image
        for name, volume in self.model.get("volumes", {}).items():
            options = volume.get("driver_opts", {})
            if "device" in options and options.get("type") != "tmpfs":
                device = self.redirect(options["device"])
                device.mkdir(parents=True, exist_ok=True)
                override.setdefault("volumes", {})[name] = {
                    "driver_opts": {"type": "none", "o": "bind", "device": str(device)}}
        for kind in ("secrets", "configs"):
            for name, entry in self.model.get(kind, {}).items():
                if "file" in entry and not self.owns(entry["file"]):
                    override.setdefault(kind, {})[name] = {"file": str(self.stand_in(entry["file"], stat.S_IFREG))}
        (self.root / "probe.yaml").write_text(yaml.safe_dump(override, width=1 << 20))
        self.files.append(str(self.root / "probe.yaml"))

    def publish_image(self, build):
        return self.outside.publish(f"probe/{self.root.name}", self.programs, self.accounts, build)

    def service_override(self, name):
        service = self.services[name]
        for key in ("provider", "models", "use_api_socket", "cgroup_parent", "pre_start"):
            if service.get(key):
                raise NotRun(f"the test has no stand-in for {key}")
        if len(service.get("ports", [])) > MOST_PORTS:
            raise NotRun(f"it publishes more than {MOST_PORTS} ports")
        if not all(self.owns(entry["path"]) for entry in service.get("env_file", [])):
            raise NotRun("an env_file is outside of the project")
        users = [part.get("user", "") for part in [service] + [hook for key in HOOKS for hook in service.get(key, [])]]
        self.accounts.update(re.findall(r"[A-Za-z_][\w.-]*", " ".join(users + service.get("group_add", []))))
        result = {"environment": {"PROBE_SERVICE": name}, **self.commands(service), **self.paths(service)}
        for key, limit in service.get("ulimits", {}).items():
            # Not even root may raise a hard limit on some test machines.
            most = resource.getrlimit(getattr(resource, f"RLIMIT_{key.upper()}", resource.RLIMIT_CPU))[1]
            values = {end: limit.get(end, 0) if isinstance(limit, dict) else limit for end in ("soft", "hard")}
            allowed = {end: value if 0 <= value <= most else most for end, value in values.items()}
            if most != resource.RLIM_INFINITY and allowed != values:
                result.setdefault("ulimits", {})[key] = allowed if isinstance(limit, dict) else most
        if "build" in service:
            result["build"] = Reset()
        if service.get("pull_policy") in ("never", "build"):
            result["pull_policy"] = "missing"
        if "dns" in service:
            result["dns"] = Replace([self.outside.address])
        if service.get("logging", {}).get("driver", "none") not in ("json-file", "local", "none"):
            result["logging"] = Reset()
        return result

    def commands(self, service):
        """Makes each command of the service start the probe."""
        result = {}
        key = "command" if service.get("entrypoint") == [] else "entrypoint"
        if service.get(key) and not self.adopt(service[key][0]):
            result[key] = ["/probe"] + service[key]
        test = service.get("healthcheck", {}).get("test", ["NONE"])
        if test[0] != "NONE" and not service["healthcheck"].get("disable"):
            result["healthcheck"] = {"interval": "4s", "timeout": "60s"}
            if test[0] == "CMD" and not self.adopt(test[1]):
                test.insert(1, "/probe")
                result["healthcheck"]["test"] = test
        for key in HOOKS:
            if key in service:
                result[key] = Replace({**hook, "command": ["/probe", key] + hook["command"]} for hook in service[key])
        return result

    def adopt(self, program):
        """Adds the program to the image. False for other places than /usr/bin, which a mount may cover."""
        match = re.fullmatch(r"(/bin/|/usr/bin/)?(\w[\w.-]*)", program)
        if match:
            self.programs.add(match[2])
        return bool(match)

    def paths(self, service):
        """Mounts the test's socket, and replaces the host's paths and devices."""
        result = {"volumes": [f"{self.root}/probe:/.probe:ro"]}
        for mount in service.get("volumes", []):
            if mount["type"] == "bind" and not self.owns(mount["source"]):
                is_file = HOST_FILES.search(mount["source"])
                source = self.stand_in(mount["source"], stat.S_IFREG) if is_file else self.redirect(mount["source"])
                if "bind" not in mount or "propagation" in mount["bind"]:
                    os.makedirs(source.parent if is_file else source, exist_ok=True)
                bind = {"create_host_path": True, **mount.get("bind", {})}
                result["volumes"].append({**mount, "source": str(source), "bind": bind})
        if "devices" in service:
            result["devices"] = Replace(
                {**device, "source": str(self.stand_in(device["source"], stat.S_IFCHR))}
                for device in service["devices"])
        return result

    def owns(self, path):
        return (self.folder / path).resolve().is_relative_to(self.root)

    def redirect(self, path, below="host"):
        """The place of a path of the host in the test's folder."""
        path = os.path.normpath("/" + path.removeprefix(str(self.root.parent)))
        return self.root / below / path.lstrip("/")

    def stand_in(self, path, kind):
        """An empty file, or a device like /dev/null."""
        place = self.redirect(path, "devices" if kind == stat.S_IFCHR else "host")
        place.parent.mkdir(parents=True, exist_ok=True)
        if not place.exists():
            os.mknod(place, kind | 0o644, os.makedev(1, 3))
        return place

    def check_confined(self, config):
        """Raises NotRun if an engine's merged files still have a path of this machine, or a real image."""
        if config.returncode:
            raise Rejected(config.stderr)
        model = yaml.load(config.stdout, yaml.CBaseLoader)
        paths = [entry.get("file") or entry.get("driver_opts", {}).get("device", ".")
                 for kind in ("volumes", "secrets", "configs") for entry in (model.get(kind) or {}).values()
                 if isinstance(entry, dict)]
        for name, service in model["services"].items():
            if service.get("build") or not service["image"].startswith(self.outside.address):
                raise NotRun(f"the override did not replace the image of {name}")
            paths += [entry.get("source", ".") for key in ("volumes", "devices") for entry in service.get(key) or []]
        for path in paths:
            if not self.owns(path):
                raise NotRun(f"the override did not replace {path}")

    def claims(self):
        """Names and ports that only one project at a time can have on a host."""
        result = {self.name}
        for kind in ("networks", "volumes"):
            for entry in self.model.get(kind, {}).values():
                result.add(entry["name"])
                if entry.get("ipam") or entry.get("driver_opts", {}).get("parent"):
                    result.add("own subnets")
        for service in self.services.values():
            result.add(service.get("container_name"))
            result.update(port.get("published") for port in service.get("ports", []))
            if service.get("network_mode") == "host":
                result.add("the host's network")
            if "traefik." in json.dumps([service.get("labels"), service.get("deploy")]):
                result.update(["80", "443"])
        return result - {None}
