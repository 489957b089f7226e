"""Watches the running member: its readiness, its note and problems, and the repairs that Patroni does not make."""
import shutil
import time
from typing import Any

import admission
import configuration
import data_directory
import drill
import peers
from archiver import Archiver
from common import MB, VOLUME, Failure, log, size, variable
from database import query
from report import Report

# A standby counts as current while it streams and is at most this far behind.
MAX_LAG = 64 * MB
# Restarts and failovers take less time than this, and are no problem.
GRACE_SECONDS = 60
MIN_FREE = 64 * MB


class Monitor:
    def __init__(self, report: Report) -> None:
        self.report = report
        self.status: dict[str, Any] = {}
        self.archiver: Archiver | None = None
        self.is_set_up = False
        self.has_set_strict_mode = False
        # When this member was last the primary or a current standby.
        self.current_at = float("-inf")
        self.position = (0, time.monotonic())

    def is_primary(self) -> bool:
        return self.is_running() and self.status.get("role") == "primary"

    def is_running(self) -> bool:
        return self.status.get("state") == "running"

    def is_ready(self) -> bool:
        return self.is_running() and (self.is_primary() or time.monotonic() < self.current_at + GRACE_SECONDS)

    def poll(self) -> None:
        was_primary = self.is_primary()
        try:
            self.status = peers.patroni("/patroni")
        except Failure:
            self.status = {}
        if self.is_primary() != was_primary:
            log("this member is no longer the primary" if was_primary else "this member is the primary")

    def watch(self) -> None:
        self.report.set_problem("restart", self.status.get("pending_restart") and (
            f"a changed setting needs a restart. Run 'clusterctl stack restart {variable('STACK')}'"), GRACE_SECONDS)
        if self.is_primary():
            self.current_at = time.monotonic()
            self.report.set_problem("standby", None)
            self.watch_standbys()
            self.watch_disk()
            self.set_up()
            self.set_strict_mode()
            self.report.drill = drill.last()
        else:
            self.is_set_up = self.has_set_strict_mode = False
            self.report.set_problem("standbys", None)
            self.watch_replication()

    def standbys(self, status: dict[str, Any]) -> list[dict[str, Any]]:
        return [standby for standby in status.get("replication", [])
                if standby["state"] == "streaming" and standby["application_name"].startswith("slot-")]

    def watch_standbys(self) -> None:
        count, members = len(self.standbys(self.status)), configuration.members()
        self.report.note = "primary, " + {0: "no standby", 1: "1 standby"}.get(count, f"{count} standbys")
        problem = {
            (3, 1): "one standby is left. No commit is lost with another host, but writes stop",
            (3, 0): "no standby is left, so commits wait until one is back, or until the variable members is lowered",
            (2, 0): "no standby is left. If this host is lost for good, so are the commits that are not yet archived",
        }.get((members, count))
        self.report.set_problem("standbys", problem, GRACE_SECONDS, critical=(members, count) == (3, 0))

    def watch_disk(self) -> None:
        """PostgreSQL recycles its WAL, so a primary with a full disk may keep running while its writes fail."""
        if shutil.disk_usage(VOLUME).free < MIN_FREE:
            for standby in self.standbys(self.status):
                if standby["sync_state"] == "sync" and peers.state(standby["application_name"])["free"] > 4 * MIN_FREE:
                    log("the disk is full, so this member hands over")
                    peers.hand_over()

    def set_up(self) -> None:
        """Applies the stack's variables. A change of them replaces all members, so once for each primary is enough."""
        if not self.is_set_up:
            peers.key_request("PUT", admission.CREATED_KEY, data_directory.stanza())
            peers.patroni("/config", "PATCH", configuration.shared())
            query("ALTER ROLE postgres PASSWORD %s", variable("POSTGRES_PASSWORD"), wait_for_standby=False)
            self.is_set_up = True

    def set_strict_mode(self) -> None:
        """In the strict mode, commits wait while there is no standby. So it needs three members that have the data."""
        is_strict = configuration.members() == 3
        if not self.has_set_strict_mode and (not is_strict or len(self.standbys(self.status)) >= 2):
            peers.patroni("/config", "PATCH", {"synchronous_mode_strict": is_strict})
            self.has_set_strict_mode = True

    def watch_replication(self) -> None:
        if not data_directory.exists():
            self.report.note = "copying the data of the primary"
            self.report.set_problem("standby", None)
            return
        self.report.note = f"standby, {self.status.get('state', 'starting')}"
        problem: str | None = "it does not replicate. See its log"
        lacks_primary = False
        try:
            leader = peers.leader()
            if not leader:
                lacks_primary = True
                self.report.note = "standby, no primary"
                problem = "there is no primary. Only the last primary and its synchronous standby can become it"
            elif self.status.get("replication_state") == "streaming":
                primary = peers.patroni("/patroni", member=leader).get("xlog", {})
                lag = max(0, primary.get("location", 0) - self.status["xlog"]["replayed_location"])
                kind = "synchronous standby" if self.status.get("sync_standby") else "standby"
                self.report.note = f"{kind}, {size(lag)} behind"
                problem = f"it is {size(lag)} behind the primary" if lag > MAX_LAG else None
            elif leader != peers.own_name():
                self.copy_again_if_stuck(leader)
        except Failure:
            # Replication goes on without the managers.
            if self.status.get("replication_state") == "streaming":
                problem = None
        if not problem:
            self.current_at = time.monotonic()
        self.report.set_problem("standby", problem, GRACE_SECONDS, critical=lacks_primary)

    def copy_again_if_stuck(self, leader: str) -> None:
        """The primary keeps only so much WAL for a standby. Beyond that, Patroni would retry forever."""
        position = self.status.get("xlog", {}).get("replayed_location") or data_directory.progress()[2]
        if position != self.position[0]:
            self.position = (position, time.monotonic())
        elif time.monotonic() > self.position[1] + GRACE_SECONDS and position < peers.state(leader)["oldest_wal"]:
            log("the primary no longer has the WAL that this standby needs, so it copies the data again")
            self.position = (0, time.monotonic())
            peers.patroni("/reinitialize", "POST", {"force": True}, timeout=30)

    def archive(self) -> None:
        problem = None
        try:
            if self.is_primary():
                self.archiver = self.archiver or Archiver()
                self.report.archive = self.archiver.status
                self.archiver.step()
                problem = self.archiver.problem()
            else:
                self.archiver = self.report.archive = None
        except (Failure, OSError) as error:
            problem = str(error)
            raise
        finally:
            self.report.set_problem("gap", self.archiver.recent_gap() if self.archiver else None)
            self.report.set_problem("archive", problem and f"archiving fails: {problem}", GRACE_SECONDS)

    def drill(self) -> None:
        """One member makes the drills: if possible a standby for which commits do not wait."""
        leader = peers.leader()
        if not leader or "until" not in peers.state(leader)["report"].get("archive", {}):
            return
        standbys = self.standbys(peers.patroni("/patroni", member=leader))
        ranked = [(standby["sync_state"] != "sync", standby["application_name"]) for standby in standbys]
        if max(ranked, default=(False, leader))[1] == peers.own_name():
            drill.run_if_due()
