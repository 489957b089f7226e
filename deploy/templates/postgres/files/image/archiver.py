"""The primary's work on the archive: base backups, and the proof that the WAL after them is complete.

A successful archive_command proves too little. pgBackRest drops WAL when its queue is full, and a promoted standby
assumes that its predecessor has archived everything. So this lists the archive, and adds what is missing from pg_wal.
If a segment is gone from there too, a new base backup follows, and the time until then is recorded as a gap.
"""
import collections
import shutil
import time
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

import data_directory
import wal
from common import DATA, ROLE, RUN, Failure, log, timestamp
from database import query
from repository import End, Repository

DAY = 86_400
# A little more than archive_timeout, which ignores a segment that has only unimportant records.
SWITCH_SECONDS = 35
END_SECONDS = 20
RETRY_SECONDS = 60
MAX_SAMPLES = 1000
LOGIN = [f"--pg1-socket-path={RUN}", f"--pg1-user={ROLE}"]


@dataclass
class Sample:
    """From `first` to `time`, all commits were before `lsn`. Each commit changes the `snapshot`."""
    first: float
    time: float
    lsn: int
    snapshot: str


class Archiver:
    def __init__(self) -> None:
        self.repository = Repository.own()
        self.status: dict[str, str] = {"target": self.repository.location}
        self.samples: collections.deque[Sample] = collections.deque(maxlen=MAX_SAMPLES)
        self.history: wal.History | None = None
        self.backups: list[Any] = []
        # The first segment that has not been seen in the archive.
        self.next_segment = 0
        self.has_gap = False
        self.end = End()
        self.worker = ThreadPoolExecutor(1)
        self.backup: Future[str] | None = None
        self.backup_error = ""
        self.next_attempt = 0.0

    def step(self) -> None:
        try:
            timeline, segment = self.sample()
            if self.backup and self.backup.done():
                self.finish_backup(self.backup)
            if not self.history or self.history.timeline != timeline:
                self.load(wal.History(timeline))
            if self.backups:
                self.verify(segment)
                self.publish()
            self.start_backup_if_due()
        except (Failure, OSError):
            # A server that has lost power may also have lost its newest files.
            self.history = None
            raise

    def run(self, *arguments: object, **options: Any) -> str:
        return self.repository.run(f"--stanza={data_directory.stanza()}", f"--pg1-path={DATA}", *arguments, **options)

    def sample(self) -> tuple[int, int]:
        """Returns the timeline, and the segment that is being written."""
        now = time.time()
        snapshot, position, name = query("SELECT pg_current_snapshot()::text, pg_current_wal_insert_lsn() - '0/0', "
                                         "pg_walfile_name(pg_current_wal_lsn())")[0]
        if self.samples and self.samples[-1].snapshot == snapshot:
            self.samples[-1].time = now
        else:
            self.samples.append(Sample(now, now, int(position), snapshot))
        segment = int(name[8:16], 16) << 8 | int(name[16:], 16)
        if any(now - sample.first > SWITCH_SECONDS and not is_before(sample, segment) for sample in self.samples):
            query("SELECT pg_switch_wal()")
        return int(name[:8], 16), segment

    def load(self, history: wal.History) -> None:
        stanza = data_directory.stanza()
        backups = self.repository.backups().get(stanza, [])
        if not backups and not self.backup:
            self.run("stanza-create", *LOGIN)
        self.backups, self.has_gap = backups, False
        if backups:
            newest = backups[-1]
            timeline = int(newest["archive"]["stop"][:8], 16)
            self.end = self.repository.read_end(stanza)
            self.next_segment = min(first_segment(newest), self.first_unverified_segment())
            # A previous primary may have finished its backup after this timeline had branched off.
            self.has_gap = history.timeline_before(data_directory.parse_lsn(newest["lsn"]["stop"])) != timeline
            present = self.repository.files(self.directory())
            for name in history.files_after(timeline):
                if name not in present:
                    self.has_gap |= not self.add(name)
            self.update_status()
        self.history = history

    def first_unverified_segment(self) -> int:
        """An idle database keeps its position, and the WAL before a backup may have expired since."""
        earlier = [backup for backup in self.backups if backup["timestamp"]["stop"] < self.end.time]
        return max(self.end.lsn // wal.SEGMENT, first_segment(earlier[-1] if earlier else self.backups[0]))

    def update_status(self) -> None:
        """Reports the period in which every second can be restored."""
        begin = self.backups[0]["timestamp"]["stop"] + 1
        self.end.gaps = [gap for gap in self.end.gaps if gap[1] > begin]
        self.status["since"] = timestamp(self.end.gaps[-1][1] if self.end.gaps else begin)
        if self.end.time:
            self.status["until"] = timestamp(self.end.time)

    def problem(self) -> str:
        return self.backup_error or ("WAL is missing, and the new base backup is not complete" if self.has_gap else "")

    def recent_gap(self) -> str:
        if not self.end.gaps or time.time() > self.end.gaps[-1][1] + DAY:
            return ""
        first, last = map(timestamp, self.end.gaps[-1])
        return f"the archive has lost WAL, so the time from {first} to {last} may not be restorable"

    def directory(self) -> str:
        version = (DATA / "PG_VERSION").read_text().strip()
        return f"archive/{data_directory.stanza()}/{version}-{self.backups[-1]['database']['id']}"

    def verify(self, current_segment: int) -> None:
        assert self.history
        listings: dict[str, set[str]] = {}
        for number in range(self.next_segment, current_segment):
            name = self.history.segment_name(number)
            if self.has_gap or is_waiting(name):
                return
            if name[:16] not in listings:
                files = self.repository.files(f"{self.directory()}/{name[:16]}")
                listings[name[:16]] = {file.partition("-")[0] for file in files if file.endswith(".zst")}
            if name not in listings[name[:16]]:
                if not self.add(name):
                    return self.skip_gap(number)
            elif number == self.next_segment:
                self.next_segment += 1

    def skip_gap(self, lost_segment: int) -> None:
        """Continues at the first backup that does not need the segment. Without one, a new backup is due."""
        backup = next((backup for backup in self.backups if first_segment(backup) > lost_segment), None)
        self.has_gap = not backup
        if backup:
            self.next_segment = first_segment(backup)
            self.end.gaps.append([self.end.time, backup["timestamp"]["stop"] + 1])

    def add(self, name: str) -> bool:
        """Archives a file of pg_wal. Returns False if it is no longer there."""
        if is_waiting(name):
            return True
        copy = RUN / name
        try:
            shutil.copyfile(wal.DIRECTORY / name, copy)
            # PostgreSQL renames a segment before it overwrites it.
            (wal.DIRECTORY / name).stat()
            self.run("--reset-archive-push-queue-max", "archive-push", copy)
            log(f"added {name} to the archive")
            return True
        except FileNotFoundError:
            log(f"the archive lacks {name}, and so does this member")
            return False
        finally:
            copy.unlink(missing_ok=True)

    def publish(self) -> None:
        while len(self.samples) > 1 and is_before(self.samples[1], self.next_segment):
            self.samples.popleft()
        sample = self.samples[0]
        if self.has_gap or not is_before(sample, self.next_segment):
            return
        is_due = sample.lsn != self.end.lsn or sample.time >= self.end.time + END_SECONDS
        if is_due and sample.time >= self.backups[-1]["timestamp"]["stop"] + 1:
            end = End(sample.time, sample.lsn, self.end.gaps)
            self.repository.write_end(data_directory.stanza(), end)
            self.end = end
            self.update_status()

    def start_backup_if_due(self) -> None:
        def age(*types: str) -> float:
            return time.time() - max((b["timestamp"]["stop"] for b in self.backups if b["type"] in types), default=0)

        if self.backup or time.monotonic() < self.next_attempt or not (self.has_gap or age("full", "diff") > DAY):
            return
        kind = "full" if age("full") > 7 * DAY else "diff"
        log(f"starting a {kind} backup")
        self.backup = self.worker.submit(self.run, "backup", *LOGIN, f"--type={kind}", timeout=None)

    def finish_backup(self, backup: Future[str]) -> None:
        self.backup, self.history = None, None
        self.backup_error = str(backup.exception() or "")
        self.next_attempt = time.monotonic() + (RETRY_SECONDS if self.backup_error else 0)
        log(self.backup_error or "the backup is complete")


def first_segment(backup: dict[str, Any]) -> int:
    return data_directory.parse_lsn(backup["lsn"]["start"]) // wal.SEGMENT


def is_before(sample: Sample, segment: int) -> bool:
    return sample.lsn <= segment * wal.SEGMENT + wal.PAGE_HEADER


def is_waiting(name: str) -> bool:
    """Whether PostgreSQL is still going to archive the file."""
    return (wal.DIRECTORY / "archive_status" / f"{name}.ready").exists()
