"""Reads the file `commands`, and deals commands and scenarios to the seeds."""

import math
import random
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path

# Any this many consecutive seeds try every command.
SEEDS_PER_ROUND = 10


@dataclass(frozen=True)
class Row:
    kind: str
    program: str
    name: str
    arguments: str

    @property
    def command(self):
        return f"{'docker' if self.program == 'docker' else 'clusterctl'} {self.name}"

    @property
    def needs_manager(self):
        groups = r"service|stack|node|secret|config|swarm (ca|update|join-token)"
        return self.program == "clusterctl" or self.program == "docker" and bool(re.match(groups, self.name))

    @property
    def needs_nodes(self):
        return "{worker}" in self.arguments or "{other}" in self.arguments


def deal(cards, seed, seeds=SEEDS_PER_ROUND):
    """A seed's share of the cards. It continues where the previous seed has stopped, so untried cards come first."""
    deck = random.Random(0).sample(cards, len(cards))
    size = math.ceil(len(deck) / seeds)
    return [deck[(seed * size + index) % len(deck)] for index in range(size)]


def output_of(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True).stdout


def docker_commands(*group):
    sections = re.findall(r"Commands:\n((?:  .*\n)+)", output_of("docker", *group, "--help"))
    return re.findall(r"^  ([a-z-]+) ", "".join(sections), re.M)


class Table:
    def __init__(self, clusterctl):
        text = (Path(__file__).parent / "commands").read_text()
        self.rows = [Row(*match) for match in re.findall(r"^(rarely|often|harmless) (\S+) (.*?) \| ?(.*)", text, re.M)]
        self.not_drawn = {f"{program} {name}"
                          for program, names in re.findall(r"^(?:reads|never) (\S+): (.*?)(?: \(.*)?$", text, re.M)
                          for name in names.split(", ")}
        # The help of each command that this version of clusterctl has.
        manual = output_of(clusterctl, "help", "--format", "markdown")
        self.help = dict(re.findall(r"^### (clusterctl .*?)\n(.*?)(?=^##|\Z)", manual, re.M | re.S))

    def unclassified(self):
        commands = list(self.help)
        for group in docker_commands():
            commands += [f"docker {group} {name}" for name in docker_commands(group)] or [f"docker {group}"]
        known = self.not_drawn | {row.command for row in self.rows}
        return [command for command in commands if not any(f"{command} ".startswith(f"{name} ") for name in known)]

    def name_of(self, command):
        """The command of clusterctl with which a command line begins, or None."""
        return max((name for name in self.help if f"{command} ".startswith(f"{name} ")), key=len, default=None)

    def has_option(self, command, option):
        return bool(re.search(rf"`(-\w, )?{option}[ `]", self.help.get(self.name_of(command), "")))

    def hand(self, seed, has_nodes):
        """Every second seed has several nodes."""
        rows = deal([row for row in self.rows if not row.needs_nodes], seed)
        if has_nodes:
            rows += deal([row for row in self.rows if row.needs_nodes], seed // 2, SEEDS_PER_ROUND // 2)
        return rows
