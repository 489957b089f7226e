"""Django's PostgreSQL backend with psycopg's pool. Django has this built in from version 5.1, and Debian 13 has 4.2."""
import os

from django.db.backends.postgresql import base, psycopg_any
from psycopg_pool import ConnectionPool

# The pool doubles a pause after each broken connection and each failed attempt, which would count as an outage.
pool = ConnectionPool(os.environ["DATABASE_URL"], min_size=1, max_size=8, reconnect_timeout=5,
                      check=ConnectionPool.check_connection, open=True)


class DatabaseWrapper(base.DatabaseWrapper):
    def get_new_connection(self, parameters):
        connection = pool.getconn()
        psycopg_any.register_tzloader(self.timezone, connection)
        return connection

    def _close(self):
        pool.putconn(self.connection)
