"""A stack's pgBackRest repository: on S3, on an SFTP server, or in the volume of its service `archive`."""
import functools
import json
import re
from dataclasses import asdict, dataclass, field
from typing import Any
from urllib.parse import urlsplit

import archive_server
import configuration
from common import RUN, VOLUME, Failure, execute, variable, write

RETENTION_DAYS = 7
REQUEST_SECONDS = 60


@dataclass
class End:
    """Up to this time and WAL position, the archive has all commits, except in the `gaps`: pairs of times."""
    time: float = 0
    lsn: int = 0
    gaps: list[list[float]] = field(default_factory=list)


class Repository:
    @staticmethod
    @functools.cache
    def own() -> "Repository":
        return Repository("own", variable("STACK"), variable("ARCHIVE_ID"))

    @staticmethod
    def source() -> "Repository":
        """The repository that this stack is restored from. Only `recovery` uses it, and only reads."""
        return Repository("source", variable("RESTORE_STACK"), variable("RESTORE_ARCHIVE_ID"))

    def __init__(self, name: str, stack: str, archive_id: str) -> None:
        # With the stack's name in the path, even a copy that has all variables writes somewhere else.
        directory = f"{stack}-{archive_id}"
        target = variable("ARCHIVE").rstrip("/")
        self.location = f"{target}/{directory}"
        if target == "volume":
            self.location = f"volume {stack}_archive"
            host = f"{stack}_archive"
            storage = sftp("postgres", host, archive_server.PORT, f"{VOLUME}/{directory}",
                           archive_server.private_key("client"),
                           f"[{host}]:{archive_server.PORT} {archive_server.public_key('server')}")
        elif match := re.fullmatch(r"sftp:(?://)?([^@/:]+)@([^:/]+)(?::(\d*))?/*(/.*)", target):
            storage = sftp(match[1], match[2], int(match[3] or 22), f"{match[4]}/{directory}",
                           required("archive_ssh_key"), required("archive_known_hosts"))
        elif re.fullmatch(r"s3:https://[^/@]+/.+", target):
            storage = s3(f"{target[3:]}/{directory}")
        else:
            raise Failure("the variable archive must be volume, s3:https://HOST/BUCKET/PATH or sftp:USER@HOST:/PATH")
        options = {f"repo1-{key}": value for key, value in storage.items()} | {
            "repo1-cipher-type": "aes-256-cbc", "repo1-cipher-pass": required("archive_passphrase"),
            "repo1-retention-full-type": "time", "repo1-retention-full": RETENTION_DAYS, "repo1-bundle": "y",
            "compress-type": "zst", "compress-level": 1, "start-fast": "y", "io-timeout": 15,
            # Above this, pgBackRest drops WAL and reports success. `archiver` notices the gap.
            "archive-push-queue-max": f"{configuration.wal_limit()}MiB",
            "lock-path": RUN / "locks", "log-level-file": "off",
            "log-level-console": "off", "log-level-stderr": "warn",
        }
        lines = "".join(f"{key}={value}\n" for key, value in options.items())
        self.command = ["pgbackrest", "--config=" + write(RUN / f"{name}.conf", "[global]\n" + lines)]

    def run(self, *arguments: object, text: str = "", timeout: float | None = REQUEST_SECONDS) -> str:
        return execute(*self.command, *arguments, text=text, timeout=timeout)

    def backups(self) -> dict[str, list[Any]]:
        """The backups of each stanza, oldest first."""
        stanzas = json.loads(self.run("info", "--output=json"))
        for stanza in stanzas:
            # `info` succeeds even if it cannot reach or decrypt the repository.
            for status in [repository["status"] for repository in stanza["repo"]] + [stanza["status"]]:
                if status["code"] == 99:
                    raise Failure("cannot read the archive: " + " ".join(status["message"].split()))
        return {stanza["name"]: stanza["backup"] for stanza in stanzas}

    def files(self, *directory: str) -> list[str]:
        return self.run("repo-ls", *directory).split()

    def read_end(self, stanza: str) -> End:
        if f"{stanza}.end" not in self.files():
            return End()
        return End(**json.loads(self.run("repo-get", "--raw", f"{stanza}.end")))

    def write_end(self, stanza: str, end: End) -> None:
        self.run("repo-put", "--raw", f"{stanza}.end", text=json.dumps(asdict(end)))


def required(name: str) -> str:
    if not variable(name.upper()):
        raise Failure(f"the archive needs the variable {name}. Set it with 'clusterctl stack env set'")
    return variable(name.upper())


def sftp(user: str, host: str, port: int, path: str, key: str, known_hosts: str) -> dict[str, object]:
    return {
        "type": "sftp", "path": path, "sftp-host": host, "sftp-host-port": port, "sftp-host-user": user,
        "sftp-host-key-hash-type": "sha256",
        "sftp-private-key-file": write(RUN / f"{host}.key", key + "\n"),
        "sftp-known-host": write(RUN / f"{host}.known", known_hosts + "\n"),
    }


def s3(address: str) -> dict[str, object]:
    url = urlsplit(address)
    bucket, _, path = url.path[1:].partition("/")
    options: dict[str, object] = {
        "type": "s3", "path": f"/{path}", "s3-bucket": bucket, "s3-endpoint": url.hostname, "s3-uri-style": "path",
        "storage-port": url.port or 443, "s3-region": required("archive_s3_region"),
        "s3-key": required("archive_s3_key"), "s3-key-secret": required("archive_s3_secret"),
    }
    if variable("ARCHIVE_CA"):
        options["storage-ca-file"] = write(RUN / "archive-ca.pem", variable("ARCHIVE_CA") + "\n")
    return options
