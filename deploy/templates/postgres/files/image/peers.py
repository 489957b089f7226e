"""HTTP requests to the members, to their Patroni, and to the stack's keys."""
import base64
import contextlib
import http.client
import json
import threading
import time
from typing import Any

from common import Failure, secret, variable

PATRONI_PORT = 8008
STATE_PORT = 8009
PATRONI_KEYS = "patroni/db/"
HANDOVER_SECONDS = 25
WAKE_SECONDS = 3


def own_name() -> str:
    return variable("MARTLET_SLOT_NAME").partition(".")[0]


def all_names() -> list[str]:
    return [name.partition(".")[0] for name in variable("MARTLET_SLOT_NAMES").split(",")]


def address(name: str) -> str:
    """The short name `db` is ambiguous, because a restored stack is also on the network of its source."""
    return "127.0.0.1" if name == "" else f"{name}.{variable('STACK')}_db"


def request(host: str, method: str, path: str, body: Any, headers: dict[str, str], timeout: float) -> tuple[int, str]:
    connection = http.client.HTTPConnection(host, timeout=timeout)
    try:
        connection.request(method, path, None if body is None else json.dumps(body), headers)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        raise Failure(f"no response from {host}: {error}") from None
    finally:
        connection.close()


def patroni(path: str, method: str = "GET", body: Any = None, member: str = "", timeout: float = 3) -> Any:
    """Calls Patroni's API, by default on this member. Returns the JSON of a GET request."""
    login = base64.b64encode(f"patroni:{secret('patroni')}".encode()).decode()
    status, text = request(
        f"{address(member)}:{PATRONI_PORT}", method, path, body, {"Authorization": f"Basic {login}"}, timeout)
    if method == "GET" and text.startswith("{"):
        return json.loads(text)
    if status >= 300:
        raise Failure(f"Patroni refused {method} {path}: {text}")
    return None


def state(member: str) -> dict[str, Any]:
    """The result of `Supervisor.state` on that member."""
    return json.loads(request(f"{address(member)}:{STATE_PORT}", "GET", "/state", None, {}, 3)[1])


def key_request(method: str, key: str, body: Any = None) -> str | None:
    status, text = request(variable("CONSUL_HTTP_ADDR"), method, f"/v1/kv/{variable('MARTLET_KEY_PREFIX')}{key}", body,
                           {"X-Consul-Token": variable("CONSUL_HTTP_TOKEN")}, 5)
    if status not in (200, 404):
        raise Failure(f"cannot use the stack's keys: {text}")
    return text if status == 200 else None


def read_key(key: str) -> str | None:
    return key_request("GET", f"{key}?raw&consistent")


def leader() -> str | None:
    """The member that holds Patroni's lock."""
    entry = json.loads(key_request("GET", f"{PATRONI_KEYS}leader?consistent") or "[{}]")[0]
    return base64.b64decode(entry["Value"]).decode() if entry.get("Session") else None


def synchronous_state() -> dict[str, Any]:
    """The last `leader` and its `sync_standby`: the members that have all acknowledged commits."""
    return json.loads(read_key(PATRONI_KEYS + "sync") or "{}")


def hand_over() -> None:
    """Makes the synchronous standby the primary. After a standby has restarted, Patroni needs a moment to name one."""
    end = time.monotonic() + HANDOVER_SECONDS
    while leader() == own_name():
        try:
            candidate = synchronous_state().get("sync_standby")
            if not candidate:
                raise Failure("there is no synchronous standby to hand over to")
            return switch_over(candidate)
        except Failure:
            if time.monotonic() > end:
                raise
            time.sleep(1)


def switch_over(candidate: str) -> None:
    threading.Thread(target=keep_others_awake, daemon=True).start()
    patroni("/switchover", "POST", {"leader": own_name(), "candidate": candidate}, timeout=HANDOVER_SECONDS)
    # With three members, commits wait until the third one follows the new primary.
    end = time.monotonic() + WAKE_SECONDS
    with contextlib.suppress(Failure):
        while len(all_names()) > 2 and time.monotonic() < end:
            if patroni("/patroni", member=candidate).get("replication"):
                return
            time.sleep(0.2)


def keep_others_awake() -> None:
    """Each step of a switchover would otherwise wait up to two seconds for the next cycle of a member's Patroni."""
    end = time.monotonic() + 2 * WAKE_SECONDS
    while time.monotonic() < end:
        for name in set(all_names()) - {own_name()}:
            with contextlib.suppress(Failure):
                # This changes nothing, and starts a cycle.
                patroni("/config", "PATCH", {"absent": None}, member=name, timeout=1)
        time.sleep(0.2)


def print_report() -> None:
    print(json.dumps(state("")["report"]))
