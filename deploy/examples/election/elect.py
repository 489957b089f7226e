#!/usr/bin/python3
"""Replicas elect a leader with a lock in the store. GET /leader returns 200 on the leader, and 503 elsewhere."""
import http.server
import os
import signal
import socket
import sys
import threading
import time

import consul

KEY, NAME, TTL = os.environ["MARTLET_KEY_PREFIX"] + "leader", socket.gethostname(), 10
leads_until = rests_until = 0.0


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        # A leader that cannot renew its session steps down before its lock expires.
        leads = time.monotonic() < leads_until
        self.send_response(503 if self.path == "/leader" and not leads else 200)
        self.end_headers()
        self.wfile.write(f"{NAME} {'leads' if leads else 'follows'}\n".encode())

    def log_request(self, *_: object) -> None:  # type: ignore[override]
        """The checks would log two lines per second."""


def hand_over(*_: object) -> None:
    global rests_until
    rests_until = time.monotonic() + TTL


signal.signal(signal.SIGUSR1, hand_over)
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
threading.Thread(target=http.server.ThreadingHTTPServer(("", 8000), Handler).serve_forever, daemon=True).start()

store, session = consul.Consul(), None  # It reads CONSUL_HTTP_ADDR and CONSUL_HTTP_TOKEN.
while True:
    began = time.monotonic()
    try:
        session = session or store.session.create(ttl=TTL, lock_delay=0)
        store.session.renew(session)
        holder = (store.kv.get(KEY)[1] or {}).get("Session")
        if began < rests_until:
            leads_until = 0
            store.kv.put(KEY, NAME, release=session)
        elif holder == session or not holder and store.kv.put(KEY, NAME, acquire=session):
            leads_until = began + TTL - 1
        else:
            leads_until = 0
    except consul.NotFound:
        session, leads_until = None, 0
    except (consul.ConsulException, OSError, ValueError) as error:  # ValueError: the stack is at a limit
        print("cannot reach the store:", error, flush=True)
    time.sleep(1)
