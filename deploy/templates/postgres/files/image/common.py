"""Paths, derived secrets and child programs."""
import datetime
import hmac
import os
import subprocess
import sys
from pathlib import Path

VOLUME = Path("/var/lib/postgresql/data")
DATA = VOLUME / "pg"
RUN = Path("/run/postgresql")
# The superuser of Patroni and of replication. `postgres` belongs to the administrator, who may change its password.
ROLE = "martlet"
MB = 1 << 20


class Failure(Exception):
    """An expected error, with a message for the administrator."""


def variable(name: str) -> str:
    return os.environ.get(name, "").strip()


def secret(purpose: str) -> str:
    """64 hexadecimal digits that all members, and the stacks that are restored from them, agree on."""
    return hmac.new(variable("CLUSTER_SECRET").encode(), purpose.encode(), "sha256").hexdigest()


def log(text: str) -> None:
    print(f"member: {text}", file=sys.stderr, flush=True)


def timestamp(seconds: float) -> str:
    return datetime.datetime.fromtimestamp(int(seconds), datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def parse_timestamp(text: str) -> float:
    return datetime.datetime.fromisoformat(text).timestamp()


def size(count: float) -> str:
    for unit in ("kB", "MB"):
        count /= 1024
        if count < 10_000:
            return f"{count:.0f} {unit}"
    return f"{count / 1024:.0f} GB"


def write(path: Path, text: str) -> str:
    path.write_text(text)
    return str(path)


def execute(*command: object, text: str = "", timeout: float | None = None) -> str:
    """Runs a program with `text` as its input, and returns its output."""
    try:
        result = subprocess.run(list(map(str, command)), input=text, capture_output=True, text=True, timeout=timeout)
    except subprocess.TimeoutExpired:
        raise Failure(f"{command[0]} did not finish within {timeout} seconds") from None
    if result.returncode:
        raise Failure(f"{command[0]} failed: {' '.join((result.stderr or result.stdout).split())[:1000]}")
    return result.stdout
