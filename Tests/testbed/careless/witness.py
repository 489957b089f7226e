"""Receives the reports of all servers. server.c describes them."""

import socket
import threading
import time
from dataclasses import dataclass, field

REPORT_DELAY_SECONDS = 0.3


def now():
    """The time in microseconds, as in rows and reports."""
    return time.time_ns() // 1000


@dataclass(eq=False)
class Server:
    """One process of server.c."""
    ledger: str
    service: str
    slot: str
    node: str
    task: str = ""
    is_database: bool = False
    # False if its directory is a part of the container, whose files nobody expects to last.
    is_mounted: bool = True
    directory: str = ""
    # The names by which messages may refer to the volume or bind mount with its rows, and to its other writable mounts.
    place: set = field(default_factory=set)
    other_places: set = field(default_factory=set)
    started: int = 0
    last_write: int = 0
    is_running: bool = True

    @property
    def is_global(self):
        return not self.slot.isdigit() or self.slot == "0"

    @property
    def key(self):
        """The name of its ledger. A global service has one on each node."""
        return f"{self.ledger}@{self.node}" if self.is_global else self.ledger

    @property
    def is_in_shop(self):
        """False for copies, one-time commands and other stacks, whose rows are not checked."""
        return self.service.startswith("shop_") and "-run-" not in self.service and self.ledger != "extra"

    @property
    def is_first(self):
        """Whether it is the task that must have the ledger's rows."""
        return self.is_in_shop and (self.is_global or self.slot == "1")

    def __str__(self):
        return f"{self.service}{'' if self.is_global else '.' + self.slot} on {self.node}"


@dataclass
class Report:
    time: int
    kind: str
    server: Server
    file: str = ""
    rows: frozenset = frozenset()


class Witness:
    def __init__(self, directory, locate):
        """`locate` fills in the places of a new server."""
        self.servers = []
        self._locate = locate
        self._reports = []
        self._lock = threading.Condition()
        # How many servers wait for `locate`, and so for the reading of their reports.
        self._unread = 0
        self._listener = socket.socket(socket.AF_UNIX)
        self._listener.bind(str(directory / "socket"))
        self._listener.listen()
        threading.Thread(target=self._accept, daemon=True).start()

    def take(self, until):
        """Removes and returns the reports up to that time, oldest first."""
        with self._lock:
            self._lock.wait_for(lambda: self._unread == 0)
        # The threads of the servers need a moment to catch up.
        time.sleep(REPORT_DELAY_SECONDS)
        with self._lock:
            taken = [report for report in self._reports if report.time <= until]
            self._reports = [report for report in self._reports if report.time > until]
        return sorted(taken, key=lambda report: report.time)

    def writers(self, since):
        """The running servers that have written a row after that time."""
        return [server for server in self.servers if server.is_running and server.last_write > since]

    def _accept(self):
        while True:
            connection, _ = self._listener.accept()
            threading.Thread(target=self._receive, args=[connection], daemon=True).start()

    def _count_unread(self, change):
        with self._lock:
            self._unread += change
            self._lock.notify_all()

    def _receive(self, connection):
        with connection, connection.makefile() as stream:
            # The last line of a killed server may be incomplete.
            lines = (line.split() for line in stream if line.endswith("\n"))
            hello = next(lines, None)
            if not hello:
                return
            *identity, is_database, is_mounted, directory = hello[2:]
            server = Server(*identity, is_database == "1", is_mounted == "1", directory, started=int(hello[1]))
            self._count_unread(1)
            try:
                self._locate(server)
            finally:
                self._count_unread(-1)
            self.servers.append(server)
            for kind, moment, *rest in lines:
                report = Report(int(moment), kind, server, *rest[:1], rows=frozenset(map(int, rest[1:])))
                with self._lock:
                    self._reports.append(report)
                if kind == "wrote":
                    server.last_write = int(moment)
            server.is_running = False
