"""Runs the user's commands, logs them, and passes what they say to the judge."""

import re
import shlex
import time
from dataclasses import dataclass
from datetime import datetime

from cluster import COMMAND_SECONDS
from ledger import clock
from statements import Moment, statements
from witness import now

LINES_SHOWN = 4


@dataclass
class Result:
    command: str
    node: str
    begin: int
    status: int
    output: str

    def __bool__(self):
        return self.status == 0

    @property
    def error(self):
        """The output from the error message on."""
        match = re.search(r"^(clusterctl:|Error).*", self.output, re.M | re.S)
        return match[0] if match else self.output


def parse_time(text):
    seconds, fraction = re.fullmatch(r"(.{19})(\.\d+)?Z", text).groups()
    return int((datetime.fromisoformat(f"{seconds}+00:00").timestamp() + float(fraction or 0)) * 1e6)


class Shell:
    def __init__(self, cluster, project, judge, transcript):
        self._cluster = cluster
        self._project = project
        self._judge = judge
        self._transcript = transcript
        # The moments of backups and snapshots, by ID or name.
        self._moments = {}
        # The times at which no backup was running.
        self._idle = []
        # What was deployed when each backup was made, by its ID.
        self.deployed = {}

    def note(self, text):
        line = re.sub(r"--target .* --passphrase-file \S+", "--target ...", text)
        line = line.replace(str(self._cluster.directory), "")
        print(line, flush=True)
        print(line, file=self._transcript, flush=True)

    def run(self, command, node="host1", is_harmless=False):
        begin = now()
        status, output = self._cluster.execute(shlex.split(command), node, self._project.directory)
        result = Result(command, node, begin, status, output)
        self.note(f"{clock(begin)} {node}# {command}  [{result.status}, {(now() - begin) / 1e6:.1f} s]")
        print(result.output, file=self._transcript, flush=True)
        for line in re.findall(r"^(?!.*/witness)(?:Warning|clusterctl|Error|!!).*", result.output, re.M)[-LINES_SHOWN:]:
            print("      " + line.replace(str(self._cluster.directory), "")[:400], flush=True)
        self.note_backups()
        if result.status is None:
            self._judge.fault(f"'{command}' does not end", f"a result within {COMMAND_SECONDS} s", now())
        elif result:
            self.accept(result)
        elif is_harmless:
            self._judge.fault(f"'{command}' has failed: {result.error.strip()[:600]}", "harmless work succeeds", now())
        return result

    def accept(self, result):
        """Counts a command as one that has succeeded."""
        if snapshot := re.search(r"snapshot create \S+ (\S+)", result.command):
            self._moments[snapshot[1]] = Moment(result.begin, now())
        self._judge.statements += statements(result.command, result.begin, result.output, self._named_moments(result),
                                             self._cluster.services)

    def note_backups(self):
        try:
            backups = self._cluster.backups()
        except OSError:
            return
        for backup in backups:
            self.deployed.setdefault(backup["ID"], self._project.deployed)
            if backup["Phase"] != "running":
                self._moments.setdefault(backup["ID"], Moment(parse_time(backup["CreatedAt"]), now()))
        if all(backup["Phase"] != "running" for backup in backups):
            self._idle.append(now())

    def _named_moments(self, result):
        """A command names a backup by its ID, or by the second in which it began."""
        text = f"{result.command}\n{result.output}"
        moments = [moment for name, moment in self._moments.items() if re.search(rf"\b{name}\b", text)]
        if moments:
            return moments
        for begin in map(parse_time, re.findall(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ", text)):
            known = [moment for moment in self._moments.values() if 0 <= moment.begin - begin < 1e6]
            moments += known or [Moment(begin, next((idle for idle in self._idle if idle > begin + 1e6), now()))]
        return moments


def wait_until(condition, seconds):
    """Returns whether the condition has come true. A daemon that does not respond counts as false."""
    end = time.monotonic() + seconds
    while True:
        try:
            if condition():
                return True
        except OSError:
            pass
        if time.monotonic() > end:
            return False
        time.sleep(0.25)
