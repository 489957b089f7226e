"""The service `archive`: an SFTP server for its volume. It stores encrypted files, and lacks their passphrase."""
import os

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat, PublicFormat

from common import RUN, secret, write

PORT = 2222


def key(owner: str) -> Ed25519PrivateKey:
    return Ed25519PrivateKey.from_private_bytes(bytes.fromhex(secret(f"ssh {owner}")))


def private_key(owner: str) -> str:
    return key(owner).private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()).decode()


def public_key(owner: str) -> str:
    return key(owner).public_key().public_bytes(Encoding.OpenSSH, PublicFormat.OpenSSH).decode()


def serve() -> None:
    options = {
        "Port": PORT, "HostKey": write(RUN / "host.key", private_key("server")),
        "AuthorizedKeysFile": write(RUN / "authorized", f"restrict {public_key('client')}\n"),
        "AuthenticationMethods": "publickey", "Subsystem": "sftp internal-sftp", "ForceCommand": "internal-sftp",
        "StrictModes": "no", "PidFile": "none", "LogLevel": "FATAL", "ClientAliveInterval": 30,
        # The readiness check connects without a login.
        "PerSourcePenalties": "no",
    }
    path = write(RUN / "sshd.conf", "".join(f"{name} {value}\n" for name, value in options.items()))
    os.execv("/usr/sbin/sshd", ["/usr/sbin/sshd", "-D", "-e", "-f", path])
