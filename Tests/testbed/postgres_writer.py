"""Commits numbered rows to the table `rows`, and records each commit that the server has acknowledged.

Usage: postgres_writer.py URL FILE

Each acknowledged commit appends a line to FILE: milliseconds since 1970, the writer's node (the variable NODE), and the row.
A row whose commit fails is not repeated: it may or may not be stored.
"""
import itertools
import os
import sys
import time
import uuid

import psycopg2

url, path = sys.argv[1:]
with open("/run/secrets/app_password") as secret:
    password = secret.read().strip()
run = uuid.uuid4().hex[:8]
connection = None
with open(path, "a", buffering=1) as acknowledged:
    for number in itertools.count(1):
        try:
            connection = connection or psycopg2.connect(url, password=password)
            connection.cursor().execute("INSERT INTO rows VALUES (%s)", [f"{run}-{number}"])
            connection.commit()
            acknowledged.write(f"{time.time_ns() // 1_000_000} {os.environ['NODE']} {run}-{number}\n")
            time.sleep(0.1)
        except psycopg2.Error as error:
            print(error, file=sys.stderr, flush=True)
            connection = None
            time.sleep(0.5)
