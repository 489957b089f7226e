"""The main process of a member. It runs Patroni and the monitor, and serves the member's state."""
import contextlib
import http.server
import json
import os
import shutil
import signal
import subprocess
import threading
import time
import traceback
from collections.abc import Callable
from typing import Any

import admission
import configuration
import data_directory
import drill
import peers
import recovery
import wal
from common import RUN, VOLUME, Failure, log, write
from monitor import GRACE_SECONDS, Monitor
from report import Report
from repository import Repository


class Supervisor:
    def __init__(self) -> None:
        self.report = Report()
        self.monitor = Monitor(self.report)
        self.patroni: subprocess.Popen[bytes] | None = None
        # The value at the start. Patroni changes it, and members must not compare values from different times.
        self.progress = data_directory.progress() if data_directory.exists() else (0, False, 0)

    def state(self) -> dict[str, Any]:
        return {
            "started": self.patroni is not None, "progress": self.progress,
            "stanza": data_directory.stanza() if data_directory.exists() else None,
            "oldest_wal": wal.oldest_position(), "free": shutil.disk_usage(VOLUME).free,
            "report": self.report.content(),
        }

    def serve(self) -> None:
        supervisor = self

        class Handler(http.server.BaseHTTPRequestHandler):
            timeout = 10

            def do_GET(self) -> None:
                is_ready = supervisor.monitor.is_ready()
                body = json.dumps(supervisor.state()) if self.path == "/state" else supervisor.report.note
                with contextlib.suppress(OSError):
                    self.send_response(200 if is_ready or self.path == "/state" else 503)
                    self.end_headers()
                    self.wfile.write(body.encode())

            def log_message(self, format: str, *arguments: Any) -> None:
                pass

        server = http.server.ThreadingHTTPServer(("", peers.STATE_PORT), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def wait_for_admission(self) -> None:
        logged = ""
        while True:
            try:
                admission.admit(self.set_note)
                self.report.set_problem("start", None)
                return
            except Failure as error:
                # The exit fails the release, so that `app restore` does not wait in vain.
                is_final = isinstance(error, recovery.OutOfRange) and error.seconds <= 0
                if is_final or isinstance(error, recovery.RestoreFailure):
                    raise
                if str(error) != logged:
                    log(logged := str(error))
                self.set_note(str(error))
                self.report.set_problem("start", f"it cannot start: {error}", GRACE_SECONDS, critical=True)
                time.sleep(2)

    def set_note(self, note: str) -> None:
        self.report.note = note

    def stop(self, *_: object) -> None:
        if not self.patroni:
            os._exit(0)
        self.patroni.terminate()


def repeat(work: Callable[[], None], seconds: float) -> None:
    def loop() -> None:
        logged = ""
        while True:
            try:
                work()
                logged = ""
            except (Failure, OSError) as error:
                if str(error) != logged:
                    log(logged := str(error))
            except Exception:
                traceback.print_exc()
            time.sleep(seconds)

    threading.Thread(target=loop, daemon=True).start()


def run() -> None:
    # A wrong variable ends the task here, so that the release fails.
    configuration.check_user_parameters()
    path = write(RUN / "patroni.yml", json.dumps(configuration.patroni()))
    Repository.own()
    for leftover in (data_directory.NEW, drill.DIRECTORY, recovery.SCRATCH):
        data_directory.clear(leftover)
    # Its process ID is from another container, and may belong to any process of this one.
    (data_directory.DATA / "postmaster.pid").unlink(missing_ok=True)

    supervisor = Supervisor()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, supervisor.stop)
    supervisor.serve()
    supervisor.wait_for_admission()
    supervisor.patroni = subprocess.Popen(["patroni", path])
    monitor = supervisor.monitor
    for work, seconds in ((monitor.poll, 1), (monitor.watch, 3), (monitor.archive, 5), (monitor.drill, 20)):
        repeat(work, seconds)
    # Any thread may receive the stop signal, but only this one runs its handler. `wait()` would not wake up for that.
    while supervisor.patroni.poll() is None:
        time.sleep(0.1)
    # The container ends with Patroni, so PostgreSQL never runs without it. A backup must not delay that.
    os._exit(1 if supervisor.patroni.returncode else 0)
