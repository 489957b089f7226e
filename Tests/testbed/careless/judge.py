"""Passes the servers' reports and the commands' statements to the ledgers, and collects the faults."""

from collections import defaultdict
from dataclasses import dataclass

from ledger import Ledger


@dataclass
class Fault:
    seen: str
    expected: str
    time: int


class Judge:
    def __init__(self):
        self.faults = []
        # The statements of the current step. They excuse nothing in later steps.
        self.statements = []
        # The ledgers that are not checked, because the backup that was recovered does not have them.
        self.ignored = set()
        self._ledgers = defaultdict(lambda: Ledger(self.fault))

    def fault(self, seen, expected, time):
        self.faults.append(Fault(seen, expected, time))

    def read(self, reports):
        """The reports must be in order, and the commands that began before them must have ended."""
        for report in reports:
            server = report.server
            if server.ledger in self.ignored:
                continue
            ledger = self._ledgers[server.key]
            statements = [statement for statement in self.statements if statement.time <= report.time]
            if report.kind == "rival":
                self.fault(f"{server} has started on the files of a running database server",
                           "the command is refused, or the first server stops before", report.time)
            elif report.kind == "wrote":
                ledger.wrote(report)
            elif report.kind == "found" and server.is_first:
                ledger.found(report, statements)
            elif report.kind == "found" and server.is_in_shop and server.is_database:
                ledger.found_by_replica(report, statements)
            elif report.kind == "torn" and server.is_first and server.is_database:
                ledger.torn(report, statements)

    def awaits_restore(self):
        return any(ledger.open_restores(self.statements) for ledger in self._checked())

    def end_step(self, time):
        for ledger in self._checked():
            ledger.end_step(self.statements, time)
        self.statements = []

    def _checked(self):
        return [ledger for key, ledger in self._ledgers.items() if key.partition("@")[0] not in self.ignored]
