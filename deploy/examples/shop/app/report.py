"""The nightly job: prints the number of orders of the last 24 hours."""

from database import transaction

with transaction() as cursor:
    cursor.execute("SELECT count(*) FROM orders WHERE placed_at > now() - interval '24 hours'")
    print(cursor.fetchone()[0], "orders in the last 24 hours")
