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


def last() -> dict[str, Any] | None:
    return json.loads(peers.read_key(KEY) or "null")


def run_if_due() -> None:
    previous = last()
    if previous:
        pause = INTERVAL_SECONDS if previous["passed"] else RETRY_SECONDS
        if time.time() < parse_timestamp(previous["time"]) + pause:
            return
    result: dict[str, Any] = {"passed": True}
    try:
        with recovery.restored(recovery.plan(Repository.own(), ""), DIRECTORY):
            execute("pg_dumpall", "--host", recovery.SOCKETS, "--username", ROLE, "--no-sync", "--file=/dev/null")
    except (Failure, OSError) as error:
        result = {"passed": False, "error": str(error)[:300]}
    finally:
        clear(DIRECTORY)
    log("the drill passed" if result["passed"] else f"the drill failed: {result['error']}")
    peers.key_request("PUT", KEY, result | {"time": timestamp(time.time())})
