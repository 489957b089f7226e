"""Applies the files in migrations/ that the database has not seen yet, in the order of their names."""

from pathlib import Path

from database import transaction

with transaction() as cursor:
    cursor.execute("CREATE TABLE IF NOT EXISTS migrations (name text PRIMARY KEY)")
    for path in sorted(Path("migrations").glob("*.sql")):
        cursor.execute("INSERT INTO migrations VALUES (%s) ON CONFLICT DO NOTHING", [path.name])
        if cursor.rowcount:
            cursor.execute(path.read_text())
            print("applying", path.name)
