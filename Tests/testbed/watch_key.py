#!/usr/bin/env python3
"""Runs as a task: prints the key `colour` of its stack whenever it changes."""
import os
import time

import consul

client = consul.Consul()
index = None
while True:
    try:
        index, entry = client.kv.get(os.environ["MARTLET_KEY_PREFIX"] + "colour", index=index)
        print("colour:", entry["Value"].decode() if entry else "none", flush=True)
    except (consul.ConsulException, OSError, ValueError) as error:
        print("retry:", error, flush=True)
        time.sleep(1)
