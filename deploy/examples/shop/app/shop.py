"""The shop's web application. Orders are stored in PostgreSQL, and Redis caches the list of bestsellers."""

import json
import os

import psycopg2
import redis
from flask import Flask, request

from database import transaction

VERSION = "1"

app = Flask(__name__)
cache = redis.Redis.from_url(os.environ["REDIS_URL"], socket_timeout=5)


@app.get("/health")
def health():
    # It does not ask the database: restarting this program would not bring that back.
    return {"version": VERSION}


@app.post("/orders")
def place_order():
    item = request.form["item"]
    with transaction() as cursor:
        cursor.execute("INSERT INTO orders (item) VALUES (%s) RETURNING id", [item])
        (number,) = cursor.fetchone()
    # The order is acknowledged only after the commit.
    return {"id": number, "item": item}, 201


@app.get("/orders")
def list_orders():
    with transaction() as cursor:
        cursor.execute("SELECT id, item FROM orders ORDER BY id")
        return [{"id": number, "item": item} for number, item in cursor]


@app.get("/bestsellers")
def bestsellers():
    if cached := cache.get("bestsellers"):
        return json.loads(cached)
    with transaction() as cursor:
        cursor.execute("SELECT item FROM orders GROUP BY item ORDER BY count(*) DESC, item LIMIT 10")
        items = [item for (item,) in cursor]
    cache.set("bestsellers", json.dumps(items), ex=60)
    return items


@app.errorhandler(psycopg2.OperationalError)
@app.errorhandler(redis.RedisError)
def unavailable(error):
    app.logger.warning("%s", error)
    return {"error": "Try again in a moment"}, 503
