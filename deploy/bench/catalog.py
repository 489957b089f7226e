#!/usr/bin/env python3
"""Clients of the catalog, for deploy/bench/catalog.

Usage: catalog.py health WATCHERS ADDRESS...     the last address is where the instance is registered
       catalog.py size NODES INSTANCES ADDRESS... so many instances on each of the nodes
       catalog.py restart NODES SOCKET ADDRESS... nodes of simulate-agents, which answers at the socket, begin anew at once
CATALOG_PORTS names other ports for HTTP and DNS than "8500 8600".
"""
import json
import os
import random
import select
import socket
import statistics
import struct
import sys
import threading
import time

PORT, DNS_PORT = map(int, os.environ.get("CATALOG_PORTS", "8500 8600").split())
LIMIT = 120  # seconds for anything


class Client:
    """One connection that is kept."""

    def __init__(self, address):
        self.stream = socket.create_connection((address, PORT), timeout=LIMIT)
        self.stream.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.host = address

    def send(self, method, target, body=b""):
        head = f"{method} {target} HTTP/1.1\r\nHost: {self.host}\r\nContent-Length: {len(body)}\r\n\r\n"
        self.stream.sendall(head.encode() + body)

    def ask(self, method, target, body=b""):
        """The status, the index and the body."""
        self.send(method, target, body)
        received = b""
        while b"\r\n\r\n" not in received:
            received += self.read()
        head, _, rest = received.partition(b"\r\n\r\n")
        fields = dict(line.lower().split(b": ", 1) for line in head.split(b"\r\n")[1:])
        while len(rest) < int(fields.get(b"content-length", b"0")):
            rest += self.read()
        return int(head.split()[1]), int(fields.get(b"x-consul-index", b"0")), rest

    def read(self):
        piece = self.stream.recv(1 << 20)
        if not piece:
            sys.exit("catalog: the connection was closed")
        return piece


def done(answer, what):
    if answer[0] != 200:
        sys.exit(f"catalog: {what}: {answer[0]} {answer[2][:300]}")
    return answer


# An instance turns unhealthy


def question(name):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return struct.pack(">6H", 7, 0x0100, 1, 0, 0, 0) + labels + b"\0" + struct.pack(">2H", 1, 1)


def follow_names(address, start, gone):
    """Asks the DNS server again and again until the instance is gone."""
    asker = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    asker.settimeout(1)
    while True:
        asker.sendto(question("bench.service.consul"), (address, DNS_PORT))
        answers = struct.unpack(">6H", asker.recv(4096)[:12])[3]
        if answers == 0:
            gone[address] = time.monotonic() - start[0]
            return
        time.sleep(0.002)


def health(count, addresses):
    home = Client(addresses[-1])
    registration = {"Name": "bench", "Port": 80, "Check": {"TTL": "1h", "Status": "passing"}}
    done(home.ask("PUT", "/v1/agent/service/register", json.dumps(registration).encode()), "registration")
    watchers = {}
    for number in range(count):
        client = Client(addresses[number % len(addresses)])
        watchers[client.stream.fileno()] = client
    times = []
    for _ in range(5):
        index = {}
        for address in addresses:
            while True:
                _, index[address], body = Client(address).ask("GET", "/v1/health/service/bench?passing&cached")
                if b'"bench"' in body:
                    break
                time.sleep(0.05)
        for client in watchers.values():
            client.send("GET", f"/v1/health/service/bench?passing&cached&wait=300s&index={index[client.host]}")
        time.sleep(2)
        times.append(turn(home, watchers, addresses))
        done(home.ask("PUT", "/v1/agent/check/pass/service:bench"), "recovery")
    half, last, names = (statistics.median(column) * 1000 for column in zip(*times))
    print(f"unhealthy until {count} blocking queries know, ms: half {half:.0f}, all {last:.0f}; DNS of all nodes: {names:.0f}")


def turn(home, watchers, addresses):
    """One round: seconds until half of the watchers know, until all of them do, and until the DNS servers of all nodes do."""
    # The watchers share the processors with the nodes. So each costs one system call: no timeout of its own, which is another call,
    # and no new buffer.
    poll, receive, buffer = select.epoll(), {}, bytearray(1 << 16)
    for descriptor, client in watchers.items():
        client.stream.setblocking(False)
        receive[descriptor] = client.stream.recv_into
        poll.register(descriptor, select.EPOLLIN | select.EPOLLET)
    start, gone = [time.monotonic()], {}
    askers = [threading.Thread(target=follow_names, args=(address, start, gone)) for address in addresses]
    for asker in askers:
        asker.start()
    start[0] = time.monotonic()
    home.send("PUT", "/v1/agent/check/fail/service:bench")
    arrivals = []
    while len(arrivals) < len(watchers):
        if time.monotonic() - start[0] > LIMIT:
            sys.exit(f"catalog: {len(watchers) - len(arrivals)} of {len(watchers)} were told nothing")
        for descriptor, _ in poll.poll(1, 4096):
            size = receive[descriptor](buffer)
            # Head and body come together. An empty list: there is no healthy instance any more.
            if buffer[max(0, size - 6):size] != b"\r\n\r\n[]":
                sys.exit(f"catalog: a watcher was told something else: {bytes(buffer[:size])}")
            arrivals.append(time.monotonic() - start[0])
    poll.close()
    for asker in askers:
        asker.join()
    home.read()
    return arrivals[len(arrivals) // 2], arrivals[-1], max(gone.values())


# Many instances


def check(node, number, status="passing"):
    instance = f"i{number}"
    return {"Check": {"Verb": "set", "Check": {
        "Node": node, "CheckID": instance, "Name": "health", "Status": status, "ServiceID": instance}}}


def register(address, nodes, instances):
    client = Client(address)
    for number in nodes:
        node = f"node{number}"
        operations = [{"Node": {"Verb": "set", "Node": {
            "Node": node, "Address": f"10.{number >> 16}.{number >> 8 & 255}.{number & 255}"}}}]
        for instance in range(instances):
            # Each service has 100 instances.
            name = f"service{(number * instances + instance) // 100}"
            operations.append({"Service": {"Verb": "set", "Node": node, "Service": {
                "ID": f"i{instance}", "Service": name, "Port": 8000 + instance, "Tags": ["bench"]}}})
            operations.append(check(node, instance))
        done(client.ask("PUT", "/v1/txn", json.dumps(operations).encode()), node)


def in_parallel(width, work):
    threads = [threading.Thread(target=work, args=(number,)) for number in range(width)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def size(nodes, instances, addresses):
    start = time.monotonic()
    in_parallel(16, lambda part: register(addresses[0], range(part, nodes, 16), instances))
    seconds = time.monotonic() - start
    print(f"{nodes * instances} instances on {nodes} nodes registered in {seconds:.1f} s")
    services = max(1, nodes * instances // 100)
    changes, latencies, end = [0] * 32, [], time.monotonic() + 10
    isOver = lambda: time.monotonic() > end

    def change(part):
        client, chance = Client(addresses[0]), random.Random(part)
        while not isOver():
            operation = check(f"node{chance.randrange(nodes)}", chance.randrange(instances), chance.choice(["passing", "critical"]))
            done(client.ask("PUT", "/v1/txn", json.dumps([operation]).encode()), "change")
            changes[part] += 1

    askers = [threading.Thread(target=query, args=(address, services, latencies, isOver)) for address in addresses]
    for asker in askers:
        asker.start()
    in_parallel(len(changes), change)
    for asker in askers:
        asker.join()
    print(f"changes of checks a second: {sum(changes) / 10:.0f}; queries meanwhile, ms: {summary(latencies)}")


def query(address, services, latencies, isOver):
    """Asks a node for the healthy instances of one service after the other."""
    client, chance = Client(address), random.Random(address)
    while not isOver():
        begin = time.monotonic()
        done(client.ask("GET", f"/v1/health/service/service{chance.randrange(services)}?passing"), "query")
        latencies.append((time.monotonic() - begin) * 1000)
        time.sleep(0.005)


def summary(latencies):
    latencies.sort()
    return (f"p50 {latencies[len(latencies) // 2]:.1f}, p99 {latencies[int(len(latencies) * 0.99)]:.1f}, "
            f"slowest {latencies[-1]:.1f}")


# Many nodes restart


def write(address, latencies, isOver):
    """Writes keys, which needs the leader and another manager."""
    client = Client(address)
    while not isOver():
        begin = time.monotonic()
        done(client.ask("PUT", "/v1/kv/bench", str(begin).encode()), "key")
        latencies.append((time.monotonic() - begin) * 1000)
        time.sleep(0.02)


def restart(nodes, path, addresses):
    stream = socket.socket(socket.AF_UNIX)
    stream.settimeout(LIMIT * 2)
    stream.connect(path)
    answer, reads, writes = [], [], []
    isOver = lambda: bool(answer)
    services = len(json.loads(done(Client(addresses[0]).ask("GET", "/v1/catalog/services"), "services")[2])) - 1
    clients = [threading.Thread(target=query, args=(address, services, reads, isOver)) for address in addresses]
    clients.append(threading.Thread(target=write, args=(addresses[0], writes, isOver)))
    for client in clients:
        client.start()
    stream.sendall(f"POST /restart?count={nodes} HTTP/1.1\r\nHost: agents\r\nContent-Length: 0\r\n\r\n".encode())
    received = b""
    while not received.endswith(b"}"):
        received += stream.recv(4096) or sys.exit("catalog: simulate-agents has ended")
    answer.append(json.loads(received.partition(b"\r\n\r\n")[2]))
    for client in clients:
        client.join()
    outcome = answer[0]
    print(f"{nodes} nodes begin anew: {outcome['seconds']:.1f} s until the last has the catalog ({outcome['bytes'] / 1e6:.1f} MB); "
          f"{outcome['failures']} attempts failed")
    print(f"managers meanwhile, ms: queries {summary(reads)}; writes of keys {summary(writes)}")


kind, *numbers = sys.argv[1:]
if kind == "health":
    health(int(numbers[0]), numbers[1:])
elif kind == "restart":
    restart(int(numbers[0]), numbers[1], numbers[2:])
else:
    size(int(numbers[0]), int(numbers[1]), numbers[2:])
