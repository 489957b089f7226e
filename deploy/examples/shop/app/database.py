"""The connection to PostgreSQL."""

import os
from contextlib import closing, contextmanager
from pathlib import Path

import psycopg2


@contextmanager
def transaction():
    """Yields a cursor, and commits when the block ends without an error."""
    password_file = os.environ.get("DATABASE_PASSWORD_FILE")
    password = Path(password_file).read_text().strip() if password_file else None
    with closing(psycopg2.connect(os.environ["DATABASE_URL"], password=password, connect_timeout=5)) as connection:
        with connection, connection.cursor() as cursor:
            yield cursor
