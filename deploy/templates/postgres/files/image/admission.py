"""Decides when a member may start Patroni, and which member creates the database.

Patroni's keys say which members have all commits. Without the keys, Patroni would accept any member as the primary,
even an empty one. So then all members must be present, and the one with the newest data starts first.
"""
import time
from collections.abc import Callable

import data_directory
import peers
import recovery
from common import VOLUME, Failure, log, variable, write
from repository import Repository

# Unlike Patroni's keys, this one is in the cluster's backups.
CREATED_KEY = "created"
# A release fails with the third failure of a task.
QUICK_RESTORES = 3
RESTORE_PAUSE_SECONDS = 3600


def admit(set_note: Callable[[str], None]) -> None:
    """Returns if Patroni may start. Otherwise it raises a `Failure` that says what the member waits for."""
    name = peers.own_name()
    if leader := peers.leader():
        if data_directory.exists() and leader != name and peers.state(leader)["stanza"] != data_directory.stanza():
            raise Failure("its volume has another database than the primary. Remove it with 'clusterctl volume rm'")
        return
    # The key `initialize` is not enough: Patroni sets it before it elects a primary.
    is_initialized = bool(peers.synchronous_state().get("leader"))
    if is_initialized and data_directory.exists():
        return

    states = {}
    for member in peers.all_names():
        try:
            states[member] = peers.state(member)
        except Failure:
            raise Failure(f"it waits for {member}, which may have newer data. Each member needs a node") from None
    holders = [(state["stanza"], state["progress"], member) for member, state in states.items() if state["stanza"]]
    if any(state["started"] for state in states.values() if state["stanza"]):
        raise Failure("it waits for the other members to elect a primary")
    first = max(holders)[2] if holders else min(states)
    if first != name:
        raise Failure(f"it waits for {first} to become the primary")
    if not holders:
        create_or_restore(is_initialized, set_note)


def create_or_restore(is_initialized: bool, set_note: Callable[[str], None]) -> None:
    """Runs in one member, when all volumes are empty."""
    stack = variable("STACK")
    # After `backup recover`, the original cluster may still be writing to this archive.
    if any(Repository.own().backups().values()):
        raise Failure(f"all volumes are empty, and the archive has a backup. Run 'clusterctl app restore {stack} "
                      f"--as NEW', then 'clusterctl app switch {stack} NEW'")
    if is_initialized or peers.read_key(CREATED_KEY):
        raise Failure("all volumes are empty, and the archive has no backup of the database. To start with an "
                      f"empty one, run 'clusterctl kv rm --recurse {variable('MARTLET_KEY_PREFIX')}'")
    if variable("RESTORE_STACK"):
        restore(set_note)
    else:
        data_directory.create()


def restore(set_note: Callable[[str], None]) -> None:
    """Each failure ends the task. Since every attempt downloads the database, later tasks wait before they try."""
    plan = recovery.plan(Repository.source(), variable("RESTORE_TIME"))
    # The messages of the last failed restores, one per line. A repeated `app restore` starts a new file.
    file = VOLUME / f"restore-failures{variable('RESTORE_ATTEMPT')}"
    failures = file.read_text().splitlines() if file.exists() else []
    if len(failures) >= QUICK_RESTORES and time.time() < file.stat().st_mtime + RESTORE_PAUSE_SECONDS:
        raise Failure(failures[-1])
    set_note("restoring from the archive")
    try:
        with recovery.restored(plan, data_directory.NEW):
            log("the restore is complete")
    except recovery.RestoreFailure as error:
        write(file, "\n".join([*failures, str(error)][-QUICK_RESTORES:]))
        raise
    data_directory.adopt_as_new_database()
