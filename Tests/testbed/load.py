"""load.py URL RATE SECONDS: asks a web server RATE times a second, each time over a new connection and whatever became
of the earlier ones, until it gets SIGTERM or SECONDS have passed. Requests under way are then waited for. While MOST are under
way it begins no other: a machine that answers fewer than RATE a second would only become slower and slower.

Prints a line for each request: when it began (ms since 1970), how long it took (ms), and `ok` with the answer or
`failed` with the reason. A request may take PATIENCE, far longer than anybody should wait, so that a hang is counted.
Time in which this program itself stood still does not count.
"""
import http.client, signal, sys, threading, time
from urllib.parse import urlsplit

PATIENCE = 60
MOST = 10
LOOK = 0.05
url, period, limit = urlsplit(sys.argv[1]), 1 / float(sys.argv[2]), float(sys.argv[3])
# The handler must take no lock: it can interrupt the main thread while that holds the same one.
signals = []
signal.signal(signal.SIGTERM, lambda number, _: signals.append(number))
stood = 0.0


def watch():
    """Adds up the time in which this thread should have had a turn and had none."""
    global stood
    last = time.monotonic()
    while True:
        time.sleep(LOOK)
        now = time.monotonic()
        stood, last = stood + max(0, now - last - 2 * LOOK), now


def ask():
    began, start, stood_before = time.time(), time.monotonic(), stood
    try:
        connection = http.client.HTTPConnection(url.hostname, url.port, timeout=PATIENCE)
        connection.request("GET", url.path or "/")
        response = connection.getresponse()
        answer = response.read().decode().strip()
        connection.close()
        outcome = f"ok {answer}" if response.status == 200 else f"failed HTTP {response.status}"
    except Exception as error:  # Whatever it is, the user has no answer.
        outcome = f"failed {type(error).__name__} {error}"
    took = time.monotonic() - start
    if took > 1:
        time.sleep(2 * LOOK)  # The watch has its turn first.
        took = max(0, took - (stood - stood_before))
    sys.stdout.write(f"{began * 1000:.0f} {took * 1000:.0f} {outcome}\n")
    sys.stdout.flush()


threading.Thread(target=watch, daemon=True).start()
begin, turns, requests = time.monotonic(), 0, []
while (passed := time.monotonic() - begin) < limit and not signals:
    if turns * period > passed:
        time.sleep(turns * period - passed)
        continue
    turns += 1
    if threading.active_count() <= MOST + 1:
        requests.append(threading.Thread(target=ask))
        requests[-1].start()
for request in requests:
    request.join()
