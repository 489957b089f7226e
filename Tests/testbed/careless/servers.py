"""Prints the processes whenever two servers of PostgreSQL have the same working directory.

Usage: servers.py FOLDER. It ends with its parent, and looks only at containers whose mounts name that folder.
"""

import collections
import os
import sys
import time


def read(pid, name):
    with open(f"/proc/{pid}/{name}", errors="replace") as file:
        return file.read()


def servers(folder):
    """The processes that are named postgres and have no such parent, by the inode of their working directory."""
    found = collections.defaultdict(list)
    for pid in filter(str.isdigit, os.listdir("/proc")):
        try:
            if read(pid, "comm") != "postgres\n":
                continue
            parent = read(pid, "stat").rpartition(")")[2].split()[1]
            place = os.stat(f"/proc/{pid}/cwd")
            # A server that is refused by the lock file of the first one has no child.
            has_children = read(pid, f"task/{pid}/children") != ""
            if has_children and read(parent, "comm") != "postgres\n" and folder in read(pid, "mountinfo"):
                found[place.st_dev, place.st_ino].append(pid)
        except OSError:
            continue
    return found


def main():
    parent = os.getppid()
    while os.getppid() == parent:
        for pids in servers(sys.argv[1]).values():
            # The first one may have ended while the others were read.
            if len(pids) > 1 and pids in servers(sys.argv[1]).values():
                print("processes", *pids, flush=True)
        time.sleep(0.2)


if __name__ == "__main__":
    main()
