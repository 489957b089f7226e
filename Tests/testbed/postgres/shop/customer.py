"""Usage: customer.py FILE

Sends five requests per second to the shop in its container. Each acknowledged row appends a line to FILE: the
milliseconds of the response and of the request, the node, the row, and the timeline. A failed request is not repeated.
"""
import http.client
import os
import sys
import time
import uuid

with open(sys.argv[1], "a", buffering=1) as acknowledged:
    while True:
        name, start = uuid.uuid4().hex, time.time_ns() // 1_000_000
        connection = http.client.HTTPConnection("127.0.0.1:8000", timeout=5)
        try:
            connection.request("POST", "/" + name)
            response = connection.getresponse()
            if response.status == 200:
                timeline = int(response.read(), 16)
                acknowledged.write(f"{time.time_ns() // 1_000_000} {start} {os.environ['NODE']} {name} {timeline}\n")
        except (OSError, http.client.HTTPException):
            pass
        connection.close()
        time.sleep(0.2)
