"""The oracle: compares the rows that each server finds with those that were acknowledged. It does no I/O.

A server must find every acknowledged row of its ledger. Three kinds of statement excuse a loss, and each only one:
  LEAVES    the server finds no rows, or exactly those that an earlier server has left. Unless the server is a
            database, WARNS counts as LEAVES
  RESTORES  it finds all rows from before the backup began, and none from after its end. This must happen in that step
  UNDOES    it finds all rows that a restore has replaced. This must happen in that step too
"""

from dataclasses import dataclass, field
from datetime import datetime, timezone

from statements import Effect

RETURNS = Effect.RESTORES, Effect.UNDOES


def clock(time):
    return datetime.fromtimestamp(time / 1e6, timezone.utc).strftime("%H:%M:%S.%f")[:-4]


def describe(rows):
    return f"{len(rows)} rows from {clock(min(rows))} to {clock(max(rows))}" if rows else "no rows"


@dataclass
class Run:
    """The time from one report `found` to the next."""
    time: int
    server: object
    file: str
    found: frozenset
    # When the files became those that it has found: its start, or that of the command which has replaced them.
    since: int
    written: set = field(default_factory=set)
    # Whether a restore has followed it.
    is_replaced: bool = False

    @property
    def rows(self):
        return self.found | self.written


class Ledger:
    """The rows of one service."""

    def __init__(self, fault):
        self._fault = fault
        self._runs = []
        # The time at which each row was acknowledged.
        self._acknowledged = {}
        # The files that the user has given up. A server may go on writing to them until it is stopped.
        self._abandoned = set()
        # What it has written there since. Its successor may write the same row, in the same microsecond.
        self._abandoned_rows = set()
        self._used = set()
        self._fulfilled = set()

    def wrote(self, report):
        if not self._runs or not report.server.is_mounted:
            return
        if report.file == self._runs[-1].file:
            self._runs[-1].written |= report.rows
            self._acknowledged.update(dict.fromkeys(report.rows, report.time))
        elif report.file in self._abandoned:
            self._abandoned_rows |= report.rows
        elif report.server.is_first:
            self._abandoned.add(report.file)
            self._fault(f"{report.server} still writes to its previous files, and {self._runs[-1].server} to others",
                        "the service has one set of files", report.time)

    def found(self, report, statements):
        # Nobody expects rows to last that were written into a container. Those from before that still count.
        previous = next((run for run in reversed(self._runs) if run.server.is_mounted), None)
        is_checked = previous and (report.server.is_mounted or previous is self._runs[-1])
        self._runs.append(Run(report.time, report.server, report.file, report.rows, report.time))
        if is_checked:
            self._check(previous, self._runs[-1], [each for each in statements if each not in self._used])

    def found_by_replica(self, report, statements):
        """Checks a further replica of a database."""
        if not self._runs or report.file == self._runs[-1].file:
            return
        if not any(s.effect is Effect.DOUBLES and s.is_about(report.server, set()) for s in statements):
            self._fault(f"{report.server} runs with {describe(report.rows)}, under the name of the first server",
                        "the command refuses a second server with other rows, or warns of it", report.time)

    def torn(self, report, statements):
        if not any(s.effect is Effect.TEARS and self._concerns(s, report.server) for s in statements):
            self._fault(f"{report.server} has started on files from different moments",
                        "a database starts on such files only after a command that said so", report.time)

    def open_restores(self, statements):
        """The restores of its current place, whose rows no server has found yet."""
        if not self._runs:
            return []
        server = self._runs[-1].server
        kept = {s.time for s in statements if s.effect is Effect.KEEPS and s.is_about(server, server.place)}
        return [s for s in statements
                if s.effect in RETURNS and s not in self._fulfilled and s.time not in kept
                and s.is_about(server, server.place) and not self._is_newer_than(s.moments)]

    def end_step(self, statements, time):
        for restore in self.open_restores(statements)[-1:]:
            run = self._runs[-1]
            self._fault(f"'{restore.command}' has succeeded, and {run.server} has {describe(run.rows)}",
                        self._expectation(restore), time)

    def _check(self, previous, run, statements):
        lost = previous.rows - run.found
        restores = [s for s in statements if s.effect in RETURNS and self._concerns(s, run.server)]
        previous.is_replaced = any(s.effect is Effect.RESTORES for s in restores)
        excuses = self._matching(restores, run)
        if lost and self._is_earlier_state(run.found):
            effects = {Effect.LEAVES} if run.server.is_database else {Effect.LEAVES, Effect.WARNS}
            excuses += [s for s in statements
                        if s.effect in effects and s.is_about(previous.server, previous.server.place)]
        if lost and excuses:
            run.since = min(s.time for s in excuses)
            self._used.update(s for s in statements if s.time == run.since)
        # A command supersedes the restores before it.
        latest = max((s.time for s in excuses + self._matching(restores, run)), default=0)
        self._fulfilled.update(s for s in restores if s.time <= latest)
        if not lost:
            return
        self._abandoned.add(previous.file)
        # A database may start empty to load its dump. `end_step` checks that it does.
        may_load_dump = run.server.is_database and not run.found and set(restores) - self._fulfilled
        if not excuses and not may_load_dump:
            self._fulfilled.update(restores)
            self._fault(f"{run.server} has found {describe(run.found)} in {self._name(run.server)}. It lacks "
                        f"{describe(lost)} of {self._name(previous.server)}, and no command that succeeded has said so",
                        self._expectation(restores[-1]) if restores else f"all {describe(previous.rows)}", run.time)

    def _matching(self, restores, run):
        is_undone = any(earlier.is_replaced and earlier.rows <= run.found for earlier in self._runs)
        return [s for s in restores
                if (is_undone if s.effect is Effect.UNDOES else any(self._is_as_of(m, run.found) for m in s.moments))]

    def _is_newer_than(self, moments):
        """Whether its first server has started after these backups, so that they have nothing to restore."""
        return moments and all(moment.begin < self._runs[0].time for moment in moments)

    def _places(self, server):
        """All places that the service has used. A restore may name a previous one, or that of a dump."""
        servers = [run.server for run in self._runs] + [server]
        return set().union(*(each.place | each.other_places for each in servers))

    def _concerns(self, statement, server):
        return statement.is_about(server, self._places(server))

    def _rows_at(self, time):
        """The rows that a backup must have if it began at that time."""
        runs = [run for run in self._runs if run.time <= time]
        if not runs or not runs[-1].server.is_mounted:
            return frozenset()
        run = runs[-1]
        rows = run.found | {row for row in run.written if self._acknowledged[row] <= time}
        # If no server was running, the files may already have been those that the next one has found.
        following = self._runs[len(runs):]
        if rows == run.rows and following and following[0].since <= time:
            return rows & following[0].found
        return rows

    def _is_as_of(self, moment, rows):
        return self._rows_at(moment.begin) <= rows and max(rows, default=0) <= moment.end

    def _is_earlier_state(self, rows):
        # A server that is killed may leave a row that it has not acknowledged.
        known = self._acknowledged.keys() - self._abandoned_rows
        return not rows & known or any(rows & known == run.rows & known for run in self._runs[:-1])

    def _expectation(self, restore):
        if restore.effect is Effect.UNDOES:
            return "the rows from before the restore"
        backups = [f"the backup's {describe(self._rows_at(moment.begin))}, and none after {clock(moment.end)}"
                   for moment in restore.moments]
        return " or ".join(backups) or "the command names the backup that it restores"

    @staticmethod
    def _name(server):
        return min(server.place, key=len, default="its container")
