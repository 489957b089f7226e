"""The weekly restore test: restores the end of the archive beside the member's data, and reads every table."""
import json
import time
from typing import Any

import peers
import recovery
from common import ROLE, VOLUME, Failure, execute, log, parse_timestamp, timestamp
from data_directory import clear
from repository import Repository

KEY = "drill"
DIRECTORY = VOLUME / "drill"
INTERVAL_SECONDS = 7 * 86_400
RETRY_SECONDS = 3600
SECOND_ATTEMPT_SECONDS = 60


def last() -> dict[str, Any] | None:
    return json.loads(peers.read_key(KEY) or "null")


def run_if_due() -> None:
    previous = last()
    if previous:
        pause = INTERVAL_SECONDS if previous["passed"] else RETRY_SECONDS
        if time.time() < parse_timestamp(previous["time"]) + pause:
            return
    error = attempt()
    # A restart of the archive's server must not raise an alert.
    if error and (not previous or previous["passed"]):
        log(f"the drill failed, and is repeated: {error}")
        time.sleep(SECOND_ATTEMPT_SECONDS)
        error = attempt()
    log(f"the drill failed: {error}" if error else "the drill passed")
    result: dict[str, Any] = {"passed": False, "error": error[:300]} if error else {"passed": True}
    peers.key_request("PUT", KEY, {**result, "time": timestamp(time.time())})


def attempt() -> str | None:
    """Returns the error, or None if the drill passes."""
    try:
        with recovery.restored(recovery.plan(Repository.own(), ""), DIRECTORY):
            execute("pg_dumpall", "--host", recovery.SOCKETS, "--username", ROLE, "--no-sync", "--file=/dev/null")
        return None
    except (Failure, OSError) as error:
        return str(error)
    finally:
        clear(DIRECTORY)
