"""Gives random routers to a cluster and to two Traefiks, and compares their answers. Run by Tests/Long/traefik.

Usage: compare_routers.py SOCKET CLUSTER-ADDRESS TRAEFIK-ADDRESS ROUTERS-FOLDER SEED SETS
"""
import collections
import http.client
import itertools
import json
import os
import random
import socket
import ssl
import sys
import time

SOCKET, CLUSTER, TRAEFIK, FOLDER = sys.argv[1:5]
HOSTS = ["a.test", "b.test"]
PATHS = ["/", "/api", "/api/", "/apix", "/api/admin", "/api/admin/x", "/other"]
MATCHERS = ["PathPrefix(`/api`)", "PathPrefix(`/api/`)", "PathPrefix(`/api/admin`)", "Path(`/api`)", "PathPrefix(`/`)"]
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
TLS.check_hostname, TLS.verify_mode = False, ssl.CERT_NONE


def random_router(chance, priority):
    hosts = chance.choice([[], HOSTS[:1], HOSTS[:1], HOSTS[1:], HOSTS])
    terms = ["(" + " || ".join(f"Host(`{host}`)" for host in hosts) + ")"] if hosts else []
    if not terms or chance.random() < 0.6:
        terms.append(chance.choice(MATCHERS))
    router = {"rule": " && ".join(terms)}
    if chance.random() < 0.5:
        router["priority"] = priority
    router.update(chance.choice([
        {}, {}, {"tls": {}}, {"entrypoints": ["web"]}, {"entrypoints": ["websecure"]},
        {"entrypoints": ["web", "websecure"]}, {"entrypoints": ["websecure"], "tls": {}}]))
    router.update(chance.choice([
        {}, {}, {}, {"middlewares": ["office"]}, {"middlewares": ["office"]}, {"middlewares": ["secure"]},
        {"service": "noop@internal"}]))
    return router


def priority_of(router):
    return router.get("priority", len(router["rule"]))


def ask(address, port, host, path):
    connection = http.client.HTTPConnection(host, timeout=20)
    connection.sock = socket.create_connection((address, port), timeout=20)
    if port > 400:
        connection.sock = TLS.wrap_socket(connection.sock, server_hostname=host)
    connection.request("GET", path)
    answer = connection.getresponse()
    answer.read()
    connection.close()
    return answer


def call(method, path, body=None):
    connection = http.client.HTTPConnection("localhost")
    connection.sock = socket.socket(socket.AF_UNIX)
    connection.sock.connect(SOCKET)
    connection.request(method, path, body and json.dumps(body), {"Content-Type": "application/json"})
    answer = connection.getresponse()
    return answer.status, json.load(answer)


def give_to_service(name, routers, number):
    """False if the cluster refuses them, because the other service has one of their routes."""
    labels = {
        "martlet.route": f"{name}.test", "martlet.route.header.X-Set": str(number),
        "martlet.traefik.redirect": "false",
        "traefik.http.middlewares.office.ipallowlist.sourcerange": "203.0.113.0/24",
        "traefik.http.middlewares.secure.redirectscheme.scheme": "https"}
    for index, router in enumerate(routers):
        for key, value in router.items():
            text = "true" if key == "tls" else ",".join(value) if isinstance(value, list) else str(value)
            labels[f"traefik.http.routers.{name}{index}.{key}"] = text
    service = call("GET", f"/services/{name}")[1]
    spec = service["Spec"] | {"Labels": labels}
    status, answer = call("POST", f"/services/{name}/update?version={service['Version']['Index']}", spec)
    if status != 200 and "route" not in answer["message"]:
        sys.exit(f"the update of {name} has failed: {answer}")
    return status == 200


def give_to_traefik(routers, number):
    marker = {"rule": "Host(`one.test`)", "priority": 10000, "entrypoints": ["web"], "middlewares": ["mark"]}
    settings = {
        "routers": {f"r{index}": {"service": "app"} | router for index, router in enumerate(routers + [marker])},
        "services": {"app": {"loadBalancer": {"servers": [{"url": "http://127.0.0.1:8000"}]}}},
        "middlewares": {
            "office": {"ipAllowList": {"sourceRange": ["203.0.113.0/24"]}},
            "secure": {"redirectScheme": {"scheme": "https"}},
            "mark": {"headers": {"customResponseHeaders": {"X-Set": str(number)}}}}}
    with open(f"{FOLDER}.new", "w") as file:
        json.dump({"http": settings}, file)
    os.rename(f"{FOLDER}.new", f"{FOLDER}/routers.yaml")


def await_set(number):
    end = time.monotonic() + 60
    cluster = [(CLUSTER, 443, host) for host in ("one.test", "two.test")]
    for place in cluster + [(TRAEFIK, port, "one.test") for port in (80, 81)]:
        while time.monotonic() < end:
            try:
                if ask(*place, "/").getheader("X-Set") == str(number):
                    break
            except OSError:
                pass
            time.sleep(0.02)
        else:
            sys.exit(f"{place} does not serve set {number}")


def compare(routers, counts):
    """The requests that reach a task and must not."""
    # Such a router gets no HTTPS from the first Traefik, so its author must have had the second.
    needs_second = any("websecure" in router.get("entrypoints", []) and "tls" not in router for router in routers)
    for host, path, port in itertools.product(HOSTS, PATHS, [80, 443]):
        theirs = {ask(TRAEFIK, port + offset, host, path).status for offset in ([1] if needs_second else [0, 1])}
        own = ask(CLUSTER, port, host, path).status
        # The manual names this difference: the route of /api/ also has /api.
        is_bare = path == "/api" and any("`/api/`" in router["rule"] for router in routers)
        if theirs & {403, 418} or theirs == {404} and not is_bare:
            counts["refused by Traefik"] += 1
            if own == 200:
                yield f"{host}:{port}{path} gets {theirs} from Traefik"
        elif 200 in theirs:
            counts[f"served by Traefik, and {own} here"] += 1


def main():
    counts = collections.Counter()
    faults = 0
    for number in range(int(sys.argv[5]), int(sys.argv[5]) + int(sys.argv[6])):
        chance = random.Random(number)
        priorities = chance.sample(range(1, 80), chance.randint(2, 5))
        routers = [random_router(chance, priority) for priority in priorities]
        # Traefik does not define the order of equal priorities.
        routers = list({priority_of(router): router for router in routers}.values())
        split = chance.choice([len(routers), len(routers) - 1])
        give_to_service("two", [], 0)
        if not (give_to_service("one", routers[:split], number) and give_to_service("two", routers[split:], number)):
            split = len(routers)
            assert give_to_service("one", routers, number) and give_to_service("two", [], number)
        give_to_traefik(routers, number)
        await_set(number)
        wrong = list(compare(routers, counts))
        if wrong:
            faults += 1
            print(f"SEED={number}: {wrong[0]}, and reaches a task. The first service has {split} of these routers:")
            print(*routers, sep="\n")
    print(*(f"{count} requests {kind}" for kind, count in sorted(counts.items())), sep="\n")
    sys.exit(faults > 0)


main()
