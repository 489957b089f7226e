"""The actions `connect` and `disconnect`. See docs/manual/reference/app-actions.md."""
import json
import re
import sys
from typing import Any

from common import ROLE, Failure, secret
from database import query

RESERVED = {"postgres", "template0", "template1", "public", "none", ROLE}


def read_input() -> dict[str, Any]:
    request = json.load(sys.stdin)
    name = request["Name"]
    if not re.fullmatch(r"[A-Za-z0-9_-]{1,63}", name) or name in RESERVED or name.startswith("pg_"):
        raise Failure(f"'{name}' cannot be the name of a database. Choose another one with --database")
    if query("SELECT 1 FROM pg_roles WHERE rolname = %s AND rolsuper", name):
        raise Failure(f"the user {name} is a superuser. Choose another name with --database")
    return request


def has_role(name: str) -> bool:
    return bool(query("SELECT 1 FROM pg_roles WHERE rolname = %s", name))


def connect() -> None:
    request = read_input()
    name = request["Name"]
    exists = bool(query("SELECT 1 FROM pg_database WHERE datname = %s", name))
    if request.get("Step") == "check":
        print(json.dumps({"Exists": exists}))
        return
    password = secret(f"client {name}")[:32]
    query(f'{"ALTER" if has_role(name) else "CREATE"} ROLE "{name}" LOGIN PASSWORD %s', password)
    if not exists:
        query(f'CREATE DATABASE "{name}" OWNER "{name}"')
    query(f'REVOKE CONNECT, TEMPORARY ON DATABASE "{name}" FROM PUBLIC')
    hosts = {request["Variable"]: request["Host"],
             request["Variable"].removesuffix("_URL") + "_READ_URL": "followers." + request["Host"]}
    urls = {variable: f"postgresql://{name}:{password}@{host}:5432/{name}" for variable, host in hosts.items()}
    print(json.dumps({"Variables": urls}))


def disconnect() -> None:
    name = read_input()["Name"]
    if has_role(name):
        query(f'ALTER ROLE "{name}" NOLOGIN')
    while query("SELECT pg_terminate_backend(pid, 1000) FROM pg_stat_activity WHERE usename = %s", name):
        pass
    print("{}")
