"""One running probe: requests to it, and the facts that /proc has about it."""
import contextlib
import os
import queue
import re
import socket
import stat
import struct
import threading
import time
import zlib
from pathlib import Path

STATUS = ["Uid", "Gid", "Groups", "Umask", "CapEff", "CapBnd", "NoNewPrivs", "Seccomp", "Cpus_allowed_list"]
# Of both versions of control groups.
LIMITS = """memory.limit_in_bytes memory.soft_limit_in_bytes memory.memsw.limit_in_bytes memory.swappiness cpu.shares
    cpu.cfs_quota_us cpu.cfs_period_us pids.max memory.max memory.low memory.swap.max cpu.max cpu.weight""".split()
SYSCTLS = ["kernel.domainname", "net.ipv4.ip_unprivileged_port_start", "net.ipv4.ping_group_range"]
# Every container has these mounts. Tests/Long/parity compares the masked paths.
ENGINE_MOUNTS = re.compile(r"/(proc|sys)(/.*)?|/dev(/pts|/mqueue|/console)?|/\.probe|.*/docker-init|/dev/init")
NAME_FILES = ["/etc/hosts", "/etc/hostname", "/etc/resolv.conf"]


class Process:
    def __init__(self, connection):
        self.connection = connection
        pid, _, _ = struct.unpack("3i", connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
        self.proc = Path(f"/proc/{pid}")
        self.started = time.monotonic()
        self.command = self.read("cmdline").split("\0")[:-1]
        self.variables = dict(entry.partition("=")[::2] for entry in self.read("environ").split("\0")[:-1])
        self.service = self.variables.get("PROBE_SERVICE")
        self.status = {key: " ".join(value.split()) for key, value in re.findall(r"(\w+):(.*)", self.read("status"))}
        self.namespaces = {kind: os.readlink(self.proc / "ns" / kind) for kind in ("mnt", "net", "pid", "ipc")}
        # The storage behind each mount, to compare it with that of other containers.
        self.storage = {}
        self.signal = None
        self.is_ready = self.is_healthy = self.has_ended = False
        self.answers = queue.Queue()
        self.lock = threading.Lock()
        threading.Thread(target=self.receive, daemon=True).start()

    def receive(self):
        with contextlib.suppress(OSError), self.connection, self.connection.makefile(errors="replace") as lines:
            for line in lines:
                if line.startswith("signal "):
                    self.signal = int(line.split()[1])
                else:
                    self.answers.put(line.rstrip("\n"))
        self.has_ended = True
        self.answers.put("ended")

    def ask(self, *request):
        """See probe.c."""
        with self.lock, contextlib.suppress(OSError):
            self.connection.sendall(" ".join(map(str, request)).encode() + b"\n")
            return self.answers.get(timeout=120)
        return "ended"

    def read(self, name):
        return (self.proc / name).read_bytes().decode(errors="backslashreplace")

    def invocation(self):
        """The facts that health checks and hooks have too."""
        return {"command": self.command, "folder": os.readlink(self.proc / "cwd"), "user": self.status["Uid"]}

    def facts(self, service):
        result = self.invocation()
        result["hostname"] = self.ask("read", "/proc/sys/kernel/hostname")
        result["is-first-process"] = self.status["NSpid"].split()[-1] == "1"
        result["terminal"] = "/pts/" in os.readlink(self.proc / "fd/1")
        result["open-input"] = (self.proc / "fd/0").stat().st_rdev != os.makedev(1, 3)
        result["oom-score"] = self.read("oom_score_adj").strip()
        result.update({f"variable {name}": value for name, value in self.variables.items()})
        result.update({f"status {key}": self.status[key] for key in STATUS})
        for name in SYSCTLS + list(service.get("sysctls", {})):
            result[f"sysctl {name}"] = self.ask("read", "/proc/sys/" + name.replace(".", "/"))
        for device in service.get("devices", []):
            result[f"device {device['target']}"] = self.ask("access", device["target"])
        for key in ("search", "options"):
            lines = re.findall(rf"^{key} (.*)", self.read("root/etc/resolv.conf"), re.M)
            result[f"resolver {key}"] = sorted(" ".join(lines).split())
        # Compose copies some secrets and configs into the container, and mounts others.
        files = [os.path.join(folder, entry.get("target", entry["source"]))
                 for key, folder in (("secrets", "/run/secrets"), ("configs", "/")) for entry in service.get(key, [])]
        for target in files:
            result.update(self.file("secret-or-config", target))
        return {**result, **dict(self.limits()), **dict(self.mounts(skipped=files))}

    def limits(self):
        for name, soft, hard in re.findall(r"Max (.+?)  +(\w+) +(\w+)", self.read("limits")):
            yield f"ulimit {name}", f"{soft}:{hard}"
        for controller, group in re.findall(r"^\d+:(.*?):/(.*)", self.read("cgroup"), re.M):
            for name in LIMITS:
                with contextlib.suppress(FileNotFoundError):
                    yield f"limit {name}", Path("/sys/fs/cgroup", controller, group, name).read_text().strip()

    def mounts(self, skipped):
        for line in self.read("mountinfo").splitlines():
            fields = [field.replace("\\040", " ") for field in line.split(" ")]
            source, target, flags = fields[3:6]
            kind, _, options = fields[-3:]
            path = self.proc / "root" / target[1:]
            if ENGINE_MOUNTS.fullmatch(target) or target in skipped or not path.exists():
                continue
            if target == "/":
                self.storage[target] = re.findall("upperdir=([^,]*)", options)
            if target in ["/"] + NAME_FILES:
                yield f"mount-access {target}", self.ask("access", target)
                continue
            yield from self.file("mount", target)
            if path.is_dir():
                yield f"mount-flags {target}", sorted({"ro", "noexec", "nosuid", "nodev"} & set(flags.split(",")))
                yield f"mount-has-image-files {target}", (path / "seed").exists()
                if kind == "tmpfs" and source == "/":
                    yield f"mount-source {target}", " ".join(["tmpfs"] + re.findall(r"size=\w+", options))
                else:
                    self.storage[target] = source
                    volume = re.search("/volumes/([^/]+)/_?data(.*)", source.partition("/data")[2])
                    yield f"mount-source {target}", f"volume {volume[1]}{volume[2]}" if volume else source

    def file(self, kind, target):
        """The facts of a mount, a secret or a config."""
        path = self.proc / "root" / target[1:]
        yield f"{kind}-access {target}", self.ask("access", target)
        if path.exists():
            found = path.stat()
            yield f"{kind}-owner {target}", f"{found.st_uid}:{found.st_gid} {stat.filemode(found.st_mode)}"
        if path.is_file():
            yield f"{kind}-content {target}", zlib.crc32(path.read_bytes())
