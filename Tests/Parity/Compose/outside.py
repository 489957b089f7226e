"""The world outside of the hosts: a registry with the probe's images, a name server, and a server to connect to."""
import gzip
import hashlib
import http.server
import io
import json
import platform
import socket
import socketserver
import tarfile
import threading

NAME = "outside.test"
PORT = 7000
REGISTRY_PORT = 5000
OCI = "application/vnd.oci.image."


def digest(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


def layer(entries):
    """A tar file. The value of a path is None for a folder, bytes for a file, and a string for a symbolic link."""
    result = io.BytesIO()
    with tarfile.open(fileobj=result, mode="w") as archive:
        for path, content in entries.items():
            entry = tarfile.TarInfo(path)
            entry.mode = 0o1777 if path == "tmp" else 0o755
            # A new volume at /data takes its files and its owner from the image.
            entry.uid = entry.gid = 1000 if path.startswith("data") else 0
            if content is None:
                entry.type = tarfile.DIRTYPE
            elif isinstance(content, str):
                entry.type = tarfile.SYMTYPE
                entry.linkname = content
            else:
                entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content) if entry.size else None)
    return result.getvalue()


class Registry(http.server.BaseHTTPRequestHandler):
    """Serves `contents`, which has blobs and manifests by their digests, and tags by their paths."""
    contents = {"/v2/": b"{}"}

    def do_GET(self):
        content = self.contents.get(self.path) or self.contents.get(self.path.rpartition("/")[2], b"")
        self.send_response(200 if content else 404)
        self.send_header("Content-Type", OCI + "manifest.v1+json")
        self.send_header("Content-Length", str(len(content)))
        self.send_header("Docker-Content-Digest", digest(content))
        self.end_headers()
        if self.command == "GET":
            self.wfile.write(content)

    do_HEAD = do_GET

    def log_message(self, *_):
        pass

    @classmethod
    def add(cls, kind, content):
        cls.contents[digest(content)] = content
        return {"mediaType": OCI + kind, "digest": digest(content), "size": len(content)}


class NameServer(socketserver.BaseRequestHandler):
    """Has an address for NAME, and answers all other questions with NXDOMAIN."""

    def handle(self):
        query, server = self.request
        question = query[12:query.index(0, 12) + 5]
        labels = b"".join(bytes([len(label)]) + label for label in NAME.encode().split(b"."))
        if question.lower() == labels + bytes.fromhex("00 0001 0001"):
            record = bytes.fromhex("c00c 0001 0001 00000000 0004") + socket.inet_aton(server.getsockname()[0])
            answer = bytes.fromhex("8180 0001 0001 0000 0000") + question + record
        else:
            answer = bytes.fromhex("8183 0001 0000 0000 0000") + question
        server.sendto(query[:2] + answer, self.client_address)


class Greeter(socketserver.BaseRequestHandler):
    """Answers like a probe."""

    def handle(self):
        self.request.sendall(f"outside from {self.client_address[0]}".encode())


class Outside:
    """Runs the three servers at one address."""

    def __init__(self, address, probe):
        self.address = address
        self.base = layer({
            **dict.fromkeys(["data", "etc", "run", "tmp", "usr", "usr/bin", "usr/sbin", "var"]),
            "bin": "usr/bin", "sbin": "usr/sbin", "var/run": "../run", "probe": probe, "data/seed": b"of the image\n"})
        self.base_blob = Registry.add("layer.v1.tar+gzip", gzip.compress(self.base, mtime=0))
        socketserver.TCPServer.request_queue_size = 256
        for server in (socketserver.ThreadingTCPServer((address, REGISTRY_PORT), Registry),
                       socketserver.UDPServer((address, 53), NameServer),
                       socketserver.TCPServer((address, PORT), Greeter)):
            threading.Thread(target=server.serve_forever, daemon=True).start()

    def publish(self, repository, programs, accounts, build):
        """Makes an image with these users and groups, in which each of the programs is the probe. Returns its name."""
        ids = {"root": 0, **{name: 900 + index for index, name in enumerate(sorted(accounts - {"root"}))}}
        own = layer({
            "etc/passwd": "".join(f"{name}:x:{n}:{n}::/home/{name}:/bin/sh\n" for name, n in ids.items()).encode(),
            "etc/group": "".join(f"{name}:x:{n}:\n" for name, n in ids.items()).encode(),
            **{f"usr/bin/{name}": "/probe" for name in sorted(programs)}})
        config = {
            "architecture": {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()], "os": "linux",
            "config": {"Entrypoint": ["/probe"], "Cmd": ["of-the-image"], "WorkingDir": "/var",
                       "Env": ["PATH=/usr/bin", "OF_THE_IMAGE=1", f"PROBE_BUILD={build}"]},
            "rootfs": {"type": "layers", "diff_ids": [digest(self.base), digest(own)]}}
        manifest = json.dumps({
            "schemaVersion": 2, "mediaType": OCI + "manifest.v1+json",
            "config": Registry.add("config.v1+json", json.dumps(config).encode()),
            "layers": [self.base_blob, Registry.add("layer.v1.tar+gzip", gzip.compress(own, mtime=0))]}).encode()
        Registry.contents[digest(manifest)] = Registry.contents[f"/v2/{repository}/manifests/stable"] = manifest
        return f"{self.address}:{REGISTRY_PORT}/{repository}:stable"
