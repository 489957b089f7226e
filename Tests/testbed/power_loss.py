"""What is on a disk when the power fails: replays a trace of system calls, and keeps only what was synced.

Usage: power_loss.py TRACE FOLDER TARGET MOMENT...

TRACE is what `strace -f -y -xx -ttt` wrote of all calls that change files. The content of FOLDER as of each MOMENT (seconds since 1970,
in order) is written twice. TARGET/MOMENT/synced has the data that was synced under the names that were synced, TARGET/MOMENT/named has it
under all names that there were. POSIX promises no more than the first. A file system may do the second, and so show a new name before
the data behind it.

The method is that of ALICE (Pillai et al., "All File Systems Are Not Created Equal", OSDI 2014) and CrashMonkey (Mohan et al., OSDI 2018).
"""
import os
import re
import sys


class Node:
    """A file, a folder or a symbolic link, as the kernel has it and as the disk does."""

    def __init__(self, names=None, target=None):
        self.names, self.synced_names = names, {} if names is not None else None
        self.target = target
        self.data, self.synced, self.changes, self.position = bytearray(), bytearray(), [], 0

    def write(self, offset, data):
        self.changes.append((offset, data))
        self.apply(self.data, offset, data)

    def resize(self, size):
        self.changes.append((size, None))
        self.apply(self.data, size, None)

    @staticmethod
    def apply(content, offset, data):
        end = offset + len(data or b"")
        if len(content) < end:
            content.extend(bytes(end - len(content)))
        if data is None:
            del content[end:]
        else:
            content[offset:end] = data

    def sync(self):
        if self.names is not None:
            self.synced_names = dict(self.names)
        for offset, data in self.changes:
            self.apply(self.synced, offset, data)
        self.changes = []


class Disk:
    def __init__(self, folder):
        self.folder = os.path.realpath(folder)
        self.root = Node(names={})
        self.root.sync()

    def find(self, path):
        """The folder that has the name, and the name; None outside of what is watched."""
        path = os.path.normpath(path)
        if path == self.folder:
            return None, ""
        if not path.startswith(self.folder + "/"):
            return None, None
        node = self.root
        *above, name = path[len(self.folder) + 1:].split("/")
        for part in above:
            node = node.names.get(part) if node and node.names is not None else None
        return (node, name) if node and node.names is not None else (None, None)

    def node(self, path):
        above, name = self.find(path)
        return self.root if name == "" else above.names.get(name) if above else None

    def sync_all(self, node=None):
        node = node or self.root
        node.sync()
        for child in (node.names or {}).values():
            self.sync_all(child)

    def write_out(self, target, shows_all_names, node=None):
        node = node or self.root
        if node.target is not None:
            os.symlink(node.target, target)
        elif node.names is None:
            with open(target, "wb") as file:
                file.write(node.synced)
            os.chmod(target, 0o600)
        else:
            os.makedirs(target, exist_ok=True)
            for name, child in (node.names if shows_all_names else node.synced_names).items():
                self.write_out(os.path.join(target, name), shows_all_names, child)


def text(quoted):
    return bytes.fromhex(quoted.replace("\\x", ""))


# All of them are spelled in hexadecimal numbers, so that no quotation mark is inside.
STRING = r'"(\\x[^"]*|)"'
DESCRIPTOR = r"(?:\d+|AT_FDCWD)<(\\x[^>]*|)>"
CALL = re.compile(r"^(\d+) +(\d+\.\d+) (.*)$", re.S)


class Replay:
    def __init__(self, disk):
        self.disk = disk
        self.unfinished = {}

    def line(self, line, moment):
        match = CALL.match(line)
        if not match:
            return True
        process, time, call = match.groups()
        if float(time) > moment:
            return False
        if call.endswith("<unfinished ...>"):
            self.unfinished[process] = call[:-len("<unfinished ...>")].rstrip()
            return True
        if call.startswith("<..."):
            call = self.unfinished.pop(process, "") + call.split(" resumed>", 1)[1]
        # A result may be a descriptor with its path, four characters a byte.
        result = re.search(r"\) += (-?\d+)", call[-20_000:])
        if result and int(result.group(1)) >= 0:
            self.carry_out(call, int(result.group(1)))
        return True

    def paths(self, call):
        """The paths that a call names, resolved against the descriptors before them."""
        found, base = [], None
        for match in re.finditer(DESCRIPTOR + "|" + STRING, call):
            if match.group(1) is not None:
                base = text(match.group(1)).decode()
            else:
                found.append(os.path.join(base or "/", text(match.group(2)).decode()))
        return found

    def carry_out(self, call, result):
        name = call[:call.index("(")]
        handler = getattr(self, "do_" + name.rstrip("2").removesuffix("64").removesuffix("at"), None)
        if handler:
            handler(call, result)

    def of_descriptor(self, call):
        match = re.search(DESCRIPTOR, call[:20_000])
        return self.disk.node(text(match.group(1)).decode().removesuffix(" (deleted)")) if match else None

    def do_open(self, call, _):
        above, name = self.disk.find(self.paths(call)[0])
        if not above:
            return
        node = above.names.get(name)
        if node is None and "O_CREAT" in call:
            node = above.names[name] = Node()
        if node is not None and node.names is None and node.target is None:
            if "O_TRUNC" in call:
                node.resize(0)
            node.position = len(node.data) if "O_APPEND" in call else 0

    def do_write(self, call, count):
        node = self.of_descriptor(call)
        if node is not None and node.names is None:
            node.write(node.position, text(re.search(STRING, call).group(1))[:count])
            node.position += count

    def do_pwrite(self, call, count):
        node = self.of_descriptor(call)
        if node is not None:
            offset = int(re.search(r", (\d+)\) += ", call[-400:]).group(1))
            node.write(offset, text(re.search(STRING, call).group(1))[:count])

    def do_ftruncate(self, call, _):
        node = self.of_descriptor(call)
        if node is not None:
            node.resize(int(re.search(r", (\d+)\) += ", call).group(1)))

    def do_fallocate(self, call, _):
        node = self.of_descriptor(call)
        offset, length = map(int, re.search(r", (\d+), (\d+)\) += ", call).groups())
        if node is not None and len(node.data) < offset + length:
            node.resize(offset + length)

    def do_fsync(self, call, _):
        node = self.of_descriptor(call)
        if node is not None:
            node.sync()

    do_fdatasync = do_fsync

    def do_syncfs(self, _, __):
        self.disk.sync_all()

    def do_mkdir(self, call, _):
        above, name = self.disk.find(self.paths(call)[0])
        if above:
            above.names[name] = Node(names={})

    def do_symlink(self, call, _):
        *_, path = self.paths(call)
        above, name = self.disk.find(path)
        if above:
            above.names[name] = Node(target=text(re.search(STRING, call).group(1)).decode())

    def do_unlink(self, call, _):
        above, name = self.disk.find(self.paths(call)[0])
        if above:
            above.names.pop(name, None)

    do_rmdir = do_unlink

    def do_link(self, call, _):
        old, new = self.paths(call)
        above, name = self.disk.find(new)
        if above and self.disk.node(old):
            above.names[name] = self.disk.node(old)

    def do_rename(self, call, _):
        old, new = self.paths(call)
        node = self.disk.node(old)
        (above, name), (target, new_name) = self.disk.find(old), self.disk.find(new)
        if above:
            above.names.pop(name, None)
        if target and node is not None:
            target.names[new_name] = node


def main():
    trace, folder, target, *moments = sys.argv[1:]
    disk = Disk(folder)
    replay = Replay(disk)
    with open(trace, encoding="ascii", errors="replace") as lines:
        line = lines.readline()
        for moment in moments:
            while line and replay.line(line.rstrip("\n"), float(moment)):
                line = lines.readline()
            for names in ("synced", "named"):
                disk.write_out(os.path.join(target, moment, names), names == "named")


if __name__ == "__main__":
    main()
