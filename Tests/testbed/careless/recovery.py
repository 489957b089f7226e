"""The end of a seed: each backup that is listed as ok is recovered."""

import re

from shell import parse_time, wait_until
from user import OPERATION_SECONDS
from witness import now


def recoverable(user):
    """The backups that are listed as ok, newest first."""
    cluster = user.cluster
    wait_until(lambda: all(each["Phase"] != "running" for each in cluster.backups()), OPERATION_SECONDS)
    user.shell.note_backups()
    return [each for each in reversed(cluster.backups())
            if each["Phase"] == "done" and not (each["Failures"] or each.get("LeftOut") or each.get("Damage"))]


def recover(target, backup, may_keep_disks, user):
    """Recovers a backup on wiped hosts. A single host may leave its cluster and keep its disks instead."""
    cluster, project = user.cluster, user.project
    if may_keep_disks and len(cluster.nodes) == 1 and user.random.random() < 1 / 3:
        user.once("clusterctl leave --force")
    else:
        user.shell.note("wipe all hosts")
        cluster.reinstall()
    user.check()

    # A backup of one volume has nothing that the other services need.
    servers = [server for server in user.witness.servers if server.is_first]
    volume = re.fullmatch(r"the (?:volume|folder|directory) (.*)", backup.get("Only") or "")
    ledgers = {server.ledger for server in servers if not volume or volume[1] in server.place}
    user.judge.ignored = {server.ledger for server in servers} - ledgers
    project.return_to(user.shell.deployed[backup["ID"]], ledgers)
    project.write()

    command = f"clusterctl backup recover {target} --backup {backup['ID']} --advertise-addr {{manager}}"
    # The backup has warned that a database has no command to load its dump.
    if any("after a restore" in warning for warning in backup.get("Warnings") or []):
        command += " --as-is"
    result = user.once(command)
    is_partial = result.status == 1 and lacks_only_others(result.output, backup, servers, volume and volume[1])
    if is_partial:
        user.shell.accept(result)
    if not (result or is_partial) or re.search(r"could not|damaged|corrupt", result.output):
        user.judge.fault(f"the backup is listed as ok, and recover says: {result.error.strip()[-600:]}",
                         "it is recovered", now())
    if not cluster.is_manager("host1"):
        return False
    user.tidy_up()
    if not wait_until(lambda: not cluster.operations() and not unrestored(cluster), OPERATION_SECONDS):
        user.judge.fault(f"all hosts have joined, and yet: {unrestored(cluster)}", "all volumes are restored", now())
    return not ledgers or user.revive(f"clusterctl stack start shop {' '.join(project.file['services'])} {{wait}}")


def lacks_only_others(output, backup, servers, volume):
    """Whether `recover` misses only places that a backup of one volume or one stack need not have."""
    current = {each.key: each for each in servers if each.started < parse_time(backup["CreatedAt"])}
    own = {(name, each.node) for each in current.values() for name in each.place | each.other_places
           if not volume or name == volume}
    missing = re.findall(r"^(\S+) +(host\d) +(?:missing|damaged) *(.*)", output, re.M)
    return bool(backup.get("Only") and missing) and all(
        (name, node) not in own and note == "the backup has not saved it" for name, node, note in missing)


def unrestored(cluster):
    """The tasks of a volume that was saved alone lack their other volumes, and wait for a decision."""
    return [warning for warning in cluster.get("/cluster/backups")["Warnings"]
            if "is not restored yet" in warning and "not all volumes" not in warning]
