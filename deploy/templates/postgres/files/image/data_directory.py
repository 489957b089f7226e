"""The member's data directory. A new one is built beside it and then renamed, so it is either complete or absent."""
import argparse
import os
import re
import shutil
import sys
import time
from pathlib import Path

from common import DATA, ROLE, VOLUME, execute, secret

# Names the pgBackRest stanza of this database. Standbys copy the file with the data.
STANZA_FILE = "martlet-stanza"
NEW = VOLUME / "new"


def exists() -> bool:
    return (DATA / "global/pg_control").exists()


def stanza() -> str:
    return (DATA / STANZA_FILE).read_text()


def parse_lsn(text: str) -> int:
    high, low = text.split("/")
    return int(high, 16) << 32 | int(low, 16)


def progress() -> tuple[int, bool, int]:
    """The timeline, whether it ran as the primary, and the WAL position. The newest data has the greatest value."""
    control = dict(re.findall(r"(?m)^(.+?): +(.*)$", execute("env", "LC_ALL=C", "pg_controldata", DATA)))
    timeline = max(int(control["Latest checkpoint's TimeLineID"]), int(control["Min recovery ending loc's timeline"]))
    is_standby = (DATA / "standby.signal").exists() or (DATA / "backup_label").exists()
    if not is_standby:
        # The control file has a new timeline only after the first checkpoint.
        timeline = max([timeline] + [int(path.stem, 16) for path in DATA.glob("pg_wal/*.history")])
    positions = [control["Latest checkpoint location"], control["Minimum recovery ending location"]]
    return timeline, not is_standby, max(map(parse_lsn, positions))


def clear(directory: Path) -> None:
    if directory.exists():
        shutil.rmtree(directory)


def sync(path: Path) -> None:
    descriptor = os.open(path, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


def adopt() -> None:
    clear(DATA)
    NEW.rename(DATA)
    sync(VOLUME)


def adopt_as_new_database() -> None:
    """Each created or restored database gets a stanza of its own, so it never writes to an earlier archive."""
    (NEW / STANZA_FILE).write_text(time.strftime("%Y%m%d-%H%M%S", time.gmtime()))
    (NEW / "patroni.dynamic.json").unlink(missing_ok=True)
    sync(NEW / STANZA_FILE)
    sync(NEW)
    adopt()


def create() -> None:
    clear(NEW)
    execute("initdb", "--data-checksums", "--encoding=UTF8", "--username=postgres", "--auth=trust", NEW)
    execute("postgres", "--single", "-D", NEW, "-c", "exit_on_error=on", "postgres",
            text=f"CREATE ROLE {ROLE} SUPERUSER REPLICATION LOGIN PASSWORD '{secret('role')}'\n")
    adopt_as_new_database()


def clone() -> None:
    """Patroni's method to create a standby."""
    parser = argparse.ArgumentParser()
    parser.add_argument("--connstring", required=True)
    source = parser.parse_known_args(sys.argv[2:])[0].connstring
    clear(NEW)
    execute("pg_basebackup", "--checkpoint=fast", "--no-password", "--no-manifest", "--pgdata", NEW, "--dbname", source)
    (NEW / "standby.signal").touch()
    adopt()
