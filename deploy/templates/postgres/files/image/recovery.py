"""Restores a database from a repository, for a new stack or for a drill. It only reads the repository."""
import contextlib
import re
import shutil
import signal
import subprocess
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from common import MB, RUN, VOLUME, Failure, parse_timestamp, size, timestamp
from data_directory import clear, sync
from database import query
from repository import Repository
from wal import PAGE_HEADER

SOCKETS = RUN / "recovery"
SCRATCH = VOLUME / "recovery"
# Free space that a restore leaves for the WAL, and for the member that runs beside a drill.
RESERVE = 512 * MB
# The archive of a running primary is at most a minute behind.
ARCHIVE_DELAY = 90


class RestoreFailure(Failure):
    """A failure after the download has begun."""


class OutOfRange(Failure):
    """The archive does not cover the target. That may change within `seconds`."""

    def __init__(self, text: str, seconds: float) -> None:
        super().__init__(text)
        self.seconds = seconds


@dataclass
class Plan:
    repository: Repository
    stanza: str
    backup: dict[str, Any]
    # None means the end of the archive.
    target: float | None
    # The archive is known to be complete up to this WAL position.
    end_lsn: int


def plan(repository: Repository, target_text: str) -> Plan:
    """Chooses the newest backup before the target, which is a time or empty."""
    target = parse_timestamp(target_text) if target_text else None
    backups = [(stanza, backup) for stanza, own in sorted(repository.backups().items()) for backup in own]
    if not backups:
        raise OutOfRange(f"the archive at {repository.location} has no backup", 0)
    earlier = [entry for entry in backups if target is None or entry[1]["timestamp"]["stop"] < target]
    if not earlier:
        begin = timestamp(backups[0][1]["timestamp"]["stop"] + 1)
        raise OutOfRange(f"the archive begins at {begin}. Choose a later time", 0)
    stanza, backup = earlier[-1]
    end = repository.read_end(stanza)
    until = end.time or backup["timestamp"]["stop"]
    if target is not None and until < target:
        raise OutOfRange(f"the archive ends at {timestamp(until)}. If it does not advance, choose an earlier time",
                         target + ARCHIVE_DELAY - time.time())
    return Plan(repository, stanza, backup, target, end.lsn)


@contextlib.contextmanager
def restored(plan: Plan, directory: Path) -> Iterator[None]:
    """Restores into the directory. Within the block, the database accepts connections at `SOCKETS`."""
    clear(directory)
    clear(SCRATCH)
    needed, free = plan.backup["info"]["size"] + RESERVE, shutil.disk_usage(VOLUME).free
    if free < needed:
        raise Failure(f"a restore needs {size(needed)} of free space, and the node has {size(free)}")
    SCRATCH.mkdir()
    SOCKETS.mkdir(exist_ok=True)
    try:
        with contextlib.ExitStack() as servers:
            recover(plan, directory, servers)
            yield
    except Failure as error:
        clear(directory)
        raise RestoreFailure(f"the restore failed: {error}") from None
    finally:
        shutil.rmtree(SCRATCH, ignore_errors=True)


def recover(plan: Plan, directory: Path, servers: contextlib.ExitStack) -> None:
    options = [f"--stanza={plan.stanza}", f"--pg1-path={directory}", f"--lock-path={SCRATCH}", "--process-max=2"]
    plan.repository.run(*options, f"--set={plan.backup['label']}", "restore", timeout=None)
    # Patroni leaves empty recovery targets in the file, and PostgreSQL counts them as further targets.
    file = directory / "postgresql.conf"
    file.write_text(re.sub(r"(?m)^recovery_target.*\n", "", file.read_text()))
    sync(file)
    fetch = [*plan.repository.command, *options, "--archive-async", f"--spool-path={SCRATCH}", "archive-get %f %p"]
    settings = {"restore_command": " ".join(fetch)}
    if plan.target is not None:
        target = {"recovery_target_time": timestamp(plan.target).replace("Z", "+00")}
        error = replay(directory, settings | target, servers)
        if error and "before configured recovery target" not in error:
            raise Failure(error)
    # PostgreSQL stops at the first commit after the target. If the database was idle since, there is none.
    if plan.target is None or error:
        if error := replay(directory, settings, servers):
            raise Failure(error)
        lsn, last_commit = query("SELECT pg_last_wal_replay_lsn() - '0/0', "
                                 "extract(epoch FROM pg_last_xact_replay_timestamp())", host=SOCKETS)[0]
        if lsn + PAGE_HEADER < plan.end_lsn:
            reached = timestamp(last_commit or plan.backup["timestamp"]["stop"])
            raise Failure(f"the WAL after {reached} is missing or corrupt, or the archive became unreachable")
        if plan.target is not None and (last_commit or 0) > plan.target:
            raise Failure("the archive changed meanwhile")
    query("ALTER SYSTEM RESET restore_command", host=SOCKETS)


def replay(directory: Path, settings: dict[str, str], servers: contextlib.ExitStack) -> str | None:
    """Starts a server that cannot archive or reach other servers. Returns its error, or None when it is promoted."""
    settings = settings | {
        "archive_mode": "off", "listen_addresses": "", "unix_socket_directories": str(SOCKETS), "hot_standby": "off",
        "hba_file": f"{directory}/pg_hba.conf", "ident_file": f"{directory}/pg_ident.conf", "lc_messages": "C",
        "synchronous_standby_names": "", "max_logical_replication_workers": "0", "shared_preload_libraries": "",
        "shared_buffers": "64MB", "max_wal_size": "256MB", "wal_keep_size": "0", "autovacuum": "off",
        "logging_collector": "off", "log_destination": "stderr", "recovery_target_action": "promote",
    }
    log = SCRATCH / "log"
    with log.open("w") as output:
        server = subprocess.Popen(
            ["postgres", "-D", str(directory), *(f"--{name}={value}" for name, value in settings.items())],
            stdout=output, stderr=output)
    servers.callback(server.wait)
    servers.callback(server.send_signal, signal.SIGINT)
    while server.poll() is None:
        if "ready to accept connections" in log.read_text(errors="replace"):
            return None
        time.sleep(1)
    return "; ".join(re.findall(r"(?:FATAL|PANIC): +(.*)", log.read_text(errors="replace"))[-2:]) or "PostgreSQL exited"
