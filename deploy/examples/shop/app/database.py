"""The connection to PostgreSQL."""

import os
from contextlib import closing, contextmanager
from pathlib import Path

import psycopg2


@contextmanager
def transaction():
    """Yields a cursor, and commits when the block ends without an error."""
    password = Path(os.environ["DATABASE_PASSWORD_FILE"]).read_text().strip()
    with closing(psycopg2.connect(os.environ["DATABASE_URL"], password=password, connect_timeout=5)) as connection:
        with connection, connection.cursor() as cursor:
            yield cursor
