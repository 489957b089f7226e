"""SQL statements for a PostgreSQL server."""
from contextlib import closing
from typing import Any

import psycopg2

from common import ROLE, RUN, Failure, secret


def query(statement: str, *values: object, host: object = RUN, wait_for_standby: bool = True) -> list[Any]:
    """Runs one statement in a connection of its own, and returns its rows."""
    options = "-c statement_timeout=0 -c log_statement=none -c log_min_error_statement=panic"
    if not wait_for_standby:
        options += " -c synchronous_commit=local"
    try:
        with closing(psycopg2.connect(host=str(host), dbname="postgres", user=ROLE, password=secret("role"),
                                      connect_timeout=5, options=options)) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute(statement, values or None)
            return cursor.fetchall() if cursor.description else []
    except psycopg2.Error as error:
        raise Failure(" ".join(str(error).split())) from None
