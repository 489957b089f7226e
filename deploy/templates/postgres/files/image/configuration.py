"""The configuration of Patroni and PostgreSQL."""
import os
import re
import shutil
from pathlib import Path
from typing import Any

import peers
from common import DATA, MB, ROLE, RUN, VOLUME, Failure, execute, secret, variable
from data_directory import STANZA_FILE

# Patroni takes these parameters only from the configuration that all members share.
SHARED_PARAMETERS = {
    "max_connections": "200", "max_locks_per_transaction": "64", "max_prepared_transactions": "0",
    "max_worker_processes": "8", "max_wal_senders": "10", "max_replication_slots": "10",
    "track_commit_timestamp": "off", "wal_level": "replica",
}


def members() -> int:
    if variable("MEMBERS") not in ("1", "2", "3"):
        raise Failure("the variable members must be 1, 2 or 3")
    return int(variable("MEMBERS"))


def memory() -> int:
    """The container's limit in bytes, or the node's memory if that is less."""
    limits = [os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")]
    for path in map(Path, ["/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"]):
        if path.exists() and path.read_text().strip().isdigit():
            limits.append(int(path.read_text()))
    return min(limits)


def wal_limit() -> int:
    """The megabytes of WAL that may wait for the archive or for a standby."""
    return max(256, shutil.disk_usage(VOLUME).total // MB // 5)


def user_parameters() -> dict[str, str]:
    parameters = {}
    for setting in filter(str.strip, re.split("[;\n]", variable("SETTINGS"))):
        match = re.fullmatch(r"\s*([\w.]+)\s*=\s*(.*?)\s*", setting)
        if not match:
            raise Failure(f"'{setting.strip()}' in the variable settings must be NAME=VALUE")
        parameters[match[1].lower()] = match[2]
    return parameters


def check_user_parameters() -> None:
    """Patroni would drop an invalid parameter, and only log that."""
    options = [f"--{name}={value}" for name, value in user_parameters().items()]
    try:
        execute("postgres", "-C", "port", "-D", RUN, "--config-file=/dev/null", *options)
    except Failure as error:
        raise Failure(f"the variable settings is invalid: {str(error).rpartition('FATAL: ')[2]}") from None


def shared() -> dict[str, Any]:
    """Patroni's dynamic configuration, which the primary keeps up to date."""
    # A new primary archives from these files what its predecessor did not.
    parameters = SHARED_PARAMETERS | {"wal_keep_size": f"{min(1024, wal_limit())}MB"}
    parameters |= {name: value for name, value in user_parameters().items() if name in parameters}
    return {
        # 20 seconds are Patroni's minimum. loop_wait + 2 * retry_timeout must fit into it.
        "ttl": 20, "loop_wait": 2, "retry_timeout": 9,
        "synchronous_mode": True,
        "failsafe_mode": True,
        # A failover is faster than crash recovery.
        "primary_start_timeout": 0,
        # A primary keeps its lock until it has stopped. If a full disk fails its last checkpoint, it may never stop.
        "primary_stop_timeout": 15 if members() > 1 else 0,
        # The synchronous standby has all commits, however far its replay is behind.
        "maximum_lag_on_failover": 1 << 50,
        "postgresql": {"use_pg_rewind": True, "use_slots": True, "parameters": parameters},
    }


def local_parameters() -> dict[str, str]:
    megabytes = memory() // MB
    tuned = {
        "shared_buffers": f"{megabytes // 4}MB",
        "effective_cache_size": f"{megabytes * 3 // 4}MB",
        "maintenance_work_mem": f"{min(2048, megabytes // 16)}MB",
        "work_mem": f"{max(4, megabytes // 512)}MB",
        "max_wal_size": f"{min(max(1024, megabytes), wal_limit())}MB",
        "max_slot_wal_keep_size": f"{wal_limit()}MB",
        "archive_timeout": "30s",
        # Commits wait this long for a synchronous standby whose host is lost.
        "wal_sender_timeout": "10s",
        "wal_receiver_timeout": "10s",
        "wal_retrieve_retry_interval": "500ms",
        # Ends the sessions of clients on a lost host, which may hold locks.
        "tcp_keepalives_idle": "30", "tcp_keepalives_interval": "10", "tcp_keepalives_count": "3",
        "log_checkpoints": "off",
    }
    # Standbys have no restore_command, so that a failover never waits for the archive.
    return tuned | user_parameters() | {
        "unix_socket_directories": str(RUN),
        "archive_mode": "on",
        # Patroni also runs this before a rewind, in another directory. It then fails at once, so that a previous
        # primary does not wait for the archive.
        "archive_command": f"test -e {STANZA_FILE} && pgbackrest --config={RUN}/own.conf --pg1-path={DATA} "
                           f"--stanza=$(cat {STANZA_FILE}) archive-push %p",
    }


def patroni() -> dict[str, Any]:
    host = peers.address(peers.own_name())
    login = {"username": ROLE, "password": secret("role")}
    return {
        "name": peers.own_name(), "namespace": variable("MARTLET_KEY_PREFIX") + "patroni", "scope": "db",
        # At the level INFO, Patroni logs a line every two seconds.
        "log": {"level": "WARNING"},
        "consul": {"host": variable("CONSUL_HTTP_ADDR"), "token": variable("CONSUL_HTTP_TOKEN"), "checks": []},
        "restapi": {
            "listen": f"0.0.0.0:{peers.PATRONI_PORT}", "connect_address": f"{host}:{peers.PATRONI_PORT}",
            "authentication": {"username": "patroni", "password": secret("patroni")},
        },
        # Only `admission` may create a database. Patroni would do so whenever its keys and its directory are empty.
        "bootstrap": {"dcs": shared(), "method": "refuse", "refuse": {"command": "false"}},
        "postgresql": {
            "listen": "0.0.0.0:5432", "connect_address": f"{host}:5432",
            "data_dir": str(DATA), "pgpass": str(RUN / "pgpass"), "use_unix_socket": True,
            "authentication": {"superuser": login, "replication": login},
            "create_replica_methods": ["clone"], "clone": {"command": "member clone"},
            "remove_data_directory_on_rewind_failure": True, "remove_data_directory_on_diverged_timelines": True,
            "parameters": local_parameters(),
            "pg_hba": ["local all all trust", "local replication all trust", "host all all all scram-sha-256",
                       f"host replication {ROLE} all scram-sha-256"],
        },
        "watchdog": {"mode": "off"},
    }
