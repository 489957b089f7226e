"""The careless user: runs commands of the table, edits the project, and brings the stack back after each step."""

import contextlib
import copy
import re

from advice import Advice
from project import WHO
from shell import wait_until
from witness import now

REVIVE_ATTEMPTS = 5
# How long services get to start, and operations on volumes to end.
START_SECONDS = 30
OPERATION_SECONDS = 60
# The stacks and services that commands and scenarios create beside shop.
OTHER_STACKS = {"billing", "store", "shop-prod", "wiki"}
OTHER_SERVICES = {"second", "third"}
# The ledgers that commands and edits are about. A repeated one is chosen more often.
CHOSEN_LEDGERS = ["db", "db", "web", "broker", "orders", "orders", "orders", "notes", "notes"]


class User:
    def __init__(self, cluster, project, shell, table, witness, judge, random):
        self.cluster = cluster
        self.project = project
        self.shell = shell
        self.table = table
        self.witness = witness
        self.judge = judge
        self.random = random
        self.advice = Advice(shell, table, judge, random, self.fill)
        # True from the start of a step until the first thing that is not harmless.
        self.is_calm = True
        self._numbers = iter(range(1, 1_000_000))
        self.choose()

    def choose(self):
        """Draws the service and the node for the next commands. Two times in three, the node is the service's."""
        self.ledger = self.random.choice([each for each in CHOSEN_LEDGERS if each in self.project.ledgers])
        self.node = self.random.choice(self.cluster.nodes)
        if self.random.random() < 2 / 3 and (server := self.server(self.ledger)):
            self.node = server.node

    def server(self, ledger):
        """The newest server of a ledger, which may have stopped."""
        return next((each for each in self.witness.servers[::-1] if each.is_first and each.ledger == ledger), None)

    def place(self, ledger):
        server = self.server(ledger)
        return max(server.place, key=len, default="none") if server else "none"

    def values(self):
        """The placeholders of the table."""
        def containers(status):
            found = self.cluster.get("/containers/json?all=1", self.node)
            return [each["Id"][:12] for each in found if each["State"] == status]

        def any_of(names):
            return self.random.choice(sorted(names) or ["none"])

        server = self.server(self.ledger)
        return {
            "key": lambda: self.project.key(self.ledger),
            "service": lambda: f"shop_{self.project.key(self.ledger)}",
            "volume": lambda: self.place(self.ledger),
            "container": lambda: (server and self.cluster.container_of(server) or {"Id": "none"})["Id"][:12],
            "database_key": lambda: self.project.key("db"),
            "database": lambda: self.place("db"),
            "node": lambda: self.node,
            "worker": lambda: any_of(self.cluster.nodes[1:]),
            "other": lambda: any_of(node for node in self.cluster.nodes if not server or node != server.node),
            "manager": lambda: self.cluster.address("host1"),
            "any_volume": lambda: any_of(each["Name"] for each in self.cluster.get("/volumes", self.node)["Volumes"]),
            "exited": lambda: any_of(containers("exited")),
            "number": lambda: next(self._numbers),
            "replicas": lambda: self.random.randrange(3),
            "archive": lambda: self.project.images.archive,
            "postgres": lambda: f"{self.project.images.registry}/postgres:15",
            "reporting": lambda: f"--mount {self.project.witness_mount} --env LEDGER=extra --env 'WHO={WHO}'",
            # A command that gives up waiting has not succeeded, although its change goes on.
            "wait": lambda: f"--timeout {OPERATION_SECONDS}s" if self.cluster.is_whole() else "--detach"}

    def fill(self, command):
        def value(match):
            try:
                return str(self.values()[match[1]]())
            except OSError:
                return "--detach" if match[1] == "wait" else "none"

        return re.sub(r"(?<!{){(\w+)}", value, command)

    def do(self, command, is_harmless=False, node="host1"):
        """Runs a command with the table's placeholders, and follows its advice if it fails."""
        self.is_calm &= is_harmless
        return self.advice.insist(self.fill(command), node, self.is_calm)

    def once(self, command):
        """Runs a command, and ignores its advice."""
        self.is_calm = False
        return self.shell.run(self.fill(command))

    def do_row(self, row):
        self.choose()
        exists = row.program == "docker" or row.command in self.table.help
        node = "host1" if row.needs_manager else self.node
        breaks_link = row.name.startswith("backup") and self.random.random() < 1 / 2
        with self.breaking_link() if breaks_link else contextlib.nullcontext():
            self.do(f"{row.command} {row.arguments}".strip(), row.kind == "harmless" and exists, node)

    def breaking_link(self):
        """The link to the backups breaks for a moment. The returned context ends when it works again."""
        seconds = self.random.randrange(30) / 10
        self.shell.note(f"the link to the backups breaks in {seconds} s")
        self.is_calm = False
        return self.cluster.start("break_link", str(seconds))

    def deploy(self, is_harmless=False):
        self.project.write()
        result = self.do("clusterctl stack deploy shop --prune --yes --resolve-image always {wait}", is_harmless)
        if result:
            self.project.mark_deployed()
        return result

    def edit(self, edits, is_harmless=False, is_kept=True):
        """Deploys edits of the chosen service at once. The file keeps them only if the deployment succeeds."""
        before = copy.deepcopy(self.project.file)
        self.shell.note(f"edit {self.ledger}: {', '.join(edit.__name__ for edit in edits)}")
        for edit in edits:
            edit(self.project, self.ledger, str(next(self._numbers)), self.node)
        if not is_kept:
            self.project.write(name="mistake.yaml")
            self.project.file = before
            self.do("clusterctl stack deploy shop --compose-file mistake.yaml --prune --timeout 20s")
        elif not self.deploy(is_harmless):
            self.project.file = before
            self.project.write()

    def back_up(self):
        """Returns the ID of a new backup of the cluster, or None."""
        result = self.do("clusterctl backup run", is_harmless=True)
        made = re.search(r"backup (\w+) made", result.output)
        return made and made[1]

    def are_all_writing(self):
        """Whether each ledger has a server that writes, and is not about to be replaced."""
        keys = set(self.project.ledgers) - {"metrics"}
        if "metrics" in self.project.ledgers:
            keys |= {f"metrics@{node}" for node in self.cluster.nodes}
        writers = [each for each in self.witness.writers(now() - 500_000) if each.is_first]
        if not keys <= {each.key for each in writers} or self.cluster.operations():
            return False
        states = {each.get("UpdateStatus", {}).get("State") for each in self.cluster.get("/services")
                  if each["Spec"]["Name"].startswith("shop_")}
        wanted = {task["ID"] for task in self.cluster.get("/tasks") if task["DesiredState"] == "running"}
        writing = {each.key for each in writers if each.task in wanted}
        return keys <= writing and not states & {"updating", "rollback_started"}

    def tidy_up(self):
        """Undoes what loses no data: lost nodes, pauses, and further managers, replicas, stacks and containers."""
        for node in sorted(self.cluster.off):
            self.shell.note(f"power on {node}")
            self.cluster.power_on(node)
            wait_until(lambda: node in self.cluster.members() or not self.cluster.is_listed(node), START_SECONDS)
        for node in self.cluster.nodes:
            self._tidy_node(node)
        for node in self.cluster.get("/nodes"):
            if node["Status"]["State"] == "down":
                self.once(f"clusterctl node rm {node['ID']}")
        services = self.cluster.services()
        for stack in sorted(OTHER_STACKS & {name.split("_")[0] for name in services}):
            self.once(f"clusterctl stack rm {stack} --yes")
        for name, spec in services.items():
            if name in OTHER_SERVICES:
                self.once(f"clusterctl service rm {name}")
            # A deployment keeps the number that a service was scaled to.
            elif name.startswith("shop_") and spec["Mode"].get("Replicated", {"Replicas": 1})["Replicas"] != 1:
                self.once(f"clusterctl service scale {name}=1 --detach")
        self._forget_moved_directories()

    def _forget_moved_directories(self):
        """After `mv shop-prod shop`, backups are right to miss what the removed stack shop-prod has written."""
        moved = self.project.directory.with_name("shop-prod")
        if self.cluster.on_host1(moved).exists():
            return
        for volume in self.cluster.get("/cluster/volumes"):
            is_unused = all(user.startswith("shop-prod_") for user in volume["Users"])
            if volume["Node"] == "host1" and volume["Name"].startswith(f"{moved}/") and is_unused:
                self.once(f"clusterctl volume rm --node host1 {volume['Name']}")

    def _tidy_node(self, node):
        member = self.cluster.members().get(node)
        swarm = self.cluster.get("/info", node)["Swarm"]
        if not member or member["ID"] != swarm["NodeID"]:
            if swarm["LocalNodeState"] != "inactive":
                self.shell.run("clusterctl leave --force", node)
            token = self.cluster.get("/swarm")["JoinTokens"]["Worker"]
            self.shell.run(f"clusterctl join --token {token} {self.cluster.address('host1')}:2377", node)
            wait_until(lambda: node in self.cluster.members(), START_SECONDS)
            return
        if member["Spec"]["Availability"] != "active":
            self.once(f"clusterctl node activate {member['ID']}")
        if member["Spec"]["Role"] == "manager" and node != "host1":
            self.once(f"clusterctl node demote {member['ID']}")
        for container in self.cluster.get("/containers/json?all=1", node):
            if container["Image"] == "app:1" and "com.docker.swarm.task.id" not in container["Labels"]:
                self.shell.run(f"docker rm --force {container['Id'][:12]}", node)
            elif container["State"] == "paused":
                self.shell.run(f"docker unpause {container['Id'][:12]}", node)

    def revive(self, command=None):
        """Deploys the file, and follows the advice of `status` until all services write. A command is tried first."""
        tried = set()
        for attempt in range(REVIVE_ATTEMPTS):
            if not wait_until(lambda: not self.cluster.operations(), OPERATION_SECONDS):
                self.judge.fault(f"operations do not end: {self.cluster.operations()}", "each one ends", now())
                return False
            result = self.do(command) if command and attempt == 0 else self.deploy(self.is_calm)
            if result and wait_until(self.are_all_writing, START_SECONDS):
                return True
            status = self.once("clusterctl status")
            if self.advice.follow(status, tried) is None:
                self.once(f"clusterctl stack {'restart' if attempt % 2 else 'start'} shop {{wait}}")
        self.judge.fault(f"the stack does not come back. The status is:\n{status.output}",
                         "all services run after the user has followed the advice", now())
        return False

    def check(self):
        """Ends a step. A database may still be loading its dump."""
        def is_complete():
            self.judge.read(self.witness.take(now()))
            return not self.judge.awaits_restore()

        wait_until(is_complete, START_SECONDS / 2)
        self.judge.end_step(now())
        self.is_calm = True
