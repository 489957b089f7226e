"""Runs one seed of Tests/Long/careless on hosts that are up.

Usage: main.py NODE... -- OPTIONS-OF-THE-BACKUP-TARGET
"""

import functools
import os
import random
import shlex
import sys
import time
from pathlib import Path

import scenarios
from cluster import Cluster
from images import Images
from judge import Judge
from ledger import clock
from project import Project
from recovery import recover, recoverable
from shell import Shell, wait_until
from table import Table, deal
from user import START_SECONDS, User
from witness import Witness, now

# Any this many consecutive seeds try every scenario. It is odd, so that each one runs on both sizes of cluster.
SEEDS_PER_SCENARIO = 3
# A step has this many of the seed's own commands, and this many of the frequent ones.
DEALT_PER_STEP = 4
DRAWN_PER_STEP = 2


def run_commands(rows, user):
    # No container protects the data of a stopped stack.
    if user.random.random() < 1 / 3:
        user.once("clusterctl stack stop shop")
    for row in sorted(rows, key=lambda row: row.kind != "harmless"):
        user.do_row(row)
    # The tasks of commands with --detach get time to start.
    time.sleep(1)


def plan(seed, nodes, table):
    """The steps of a seed, as pairs of a name and a function."""
    if names := os.environ.get("SCENARIOS"):
        return [(name, getattr(scenarios, name)) for name in names.split()]
    draw = random.Random(seed)
    chosen = deal(scenarios.ON_ANY_CLUSTER, seed, SEEDS_PER_SCENARIO)
    if len(nodes) > 1:
        chosen += scenarios.ON_SEVERAL_NODES
    steps = [(scenario.__name__, scenario) for scenario in chosen]
    rows = table.hand(seed, len(nodes) > 1)
    draw.shuffle(rows)
    frequent = [row for row in table.rows if row.kind != "rarely" and (len(nodes) > 1 or not row.needs_nodes)]
    for start in range(0, len(rows), DEALT_PER_STEP):
        hand = rows[start:start + DEALT_PER_STEP] + draw.sample(frequent, DRAWN_PER_STEP)
        steps.append(("commands", functools.partial(run_commands, hand)))
    draw.shuffle(steps)
    return steps


def set_up(target, user):
    cluster, project = user.cluster, user.project
    cluster.call("slow_link")
    project.write()
    user.shell.note(project.summary())
    for archive in filter(None, ["{archive}", os.environ.get("DATABASES")]):
        user.do(f"clusterctl image load --input {archive}", is_harmless=True)
    user.do(f"clusterctl backup configure {target} --schedule '0 0 29 2 *' --keep last=2,daily=0,weekly=0,monthly=0 "
            "--drills off", is_harmless=True)
    user.deploy(is_harmless=True)
    media, _ = project.data_mount("web")
    if media.startswith("/"):
        pictures = user.random.choice([media, f"{media}/albums"])
        viewer = project.application("extra", f"{pictures}:/pictures") | {"command": ["application", "view"]}
        viewer["volumes"].append("thumbs:/thumbs")
        project.write({"services": {"viewer": viewer}}, "gallery.yaml")
        user.do("clusterctl stack deploy gallery --compose-file gallery.yaml {wait}", is_harmless=True)
    wait_until(user.are_all_writing, START_SECONDS)
    user.back_up()


def play(scenario, user):
    """Returns whether the stack has come back."""
    user.choose()
    scenario(user)
    user.tidy_up()
    return user.revive()


def steps(seed, target, user):
    """Yields the name and the function of each step. The function returns whether the test can go on."""
    for name, scenario in [("set_up", functools.partial(set_up, target)), *plan(seed, user.cluster.nodes, user.table)]:
        yield name, functools.partial(play, scenario)
    for index, backup in enumerate(recoverable(user)):
        yield f"recover {backup['ID']}", functools.partial(recover, target, backup, index == 0)


def run_seed(seed, target, user):
    """Returns the faults."""
    report = []
    for number, (name, step) in enumerate(steps(seed, target, user)):
        user.shell.note(f"== step {number}: {name}")
        # The draws of a step do not depend on how much advice earlier steps have followed.
        user.random.seed(f"{seed}/{number}")
        try:
            goes_on = step(user)
        except OSError as error:
            user.judge.fault(str(error), "the daemons respond", now())
            goes_on = False
        user.check()
        for fault in user.judge.faults:
            report.append(f"FAULT in step {number} ({name}) at {clock(fault.time)}: {fault.seen}\n"
                          f"    expected: {fault.expected}")
            user.shell.note(report[-1])
        user.judge.faults.clear()
        if not goes_on:
            break
    return report


def main():
    separator = sys.argv.index("--")
    seed, cluster = int(os.environ["SEED"]), Cluster(sys.argv[1:separator])
    passphrase = cluster.directory / "passphrase"
    passphrase.write_text("correct horse battery\n")
    target = shlex.join([*sys.argv[separator + 1:], "--passphrase-file", str(passphrase)])
    table = Table(Path(os.environ["BIN"]) / "clusterctl")
    if unclassified := table.unclassified():
        sys.exit(f"classify these commands in Tests/testbed/careless/commands: {', '.join(unclassified)}")

    (cluster.directory / "witness").mkdir()
    draw, judge = random.Random(seed), Judge()
    images = Images(cluster.directory, f"{cluster.address('host4')}:5000")
    project = Project(cluster, images, draw, bool(os.environ.get("DATABASES")))
    logs = Path(os.environ.get("KEEP") or cluster.directory)
    logs.mkdir(parents=True, exist_ok=True)
    shell = Shell(cluster, project, judge, (logs / "commands.log").open("w"))
    witness = Witness(cluster.directory / "witness", cluster.locate)
    if report := run_seed(seed, target, User(cluster, project, shell, table, witness, judge, draw)):
        shell.note("\n".join([f"== seed {seed} has failed", *report]))
        sys.exit(f"To repeat it: SEEDS={seed} KEEP=/tmp/careless-logs Tests/Long/careless")


if __name__ == "__main__":
    main()
