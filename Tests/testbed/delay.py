"""Copies frames between two TAP devices after a delay. This needs no netem in the kernel.

Usage: delay.py MILLISECONDS TAP TAP [TAG]
"""

import collections
import fcntl
import os
import select
import struct
import sys
import time

TUNSETIFF = 0x400454CA
IFF_TAP_NO_PI = 0x1002


def attach(name):
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP_NO_PI))
    return device


def main():
    delay = int(sys.argv[1]) / 1000
    first, second = attach(sys.argv[2]), attach(sys.argv[3])
    other = {first: second, second: first}
    waiting = collections.deque()
    while True:
        timeout = max(0, waiting[0][0] - time.monotonic()) if waiting else None
        for device in select.select(list(other), [], [], timeout)[0]:
            waiting.append((time.monotonic() + delay, other[device], os.read(device, 65536)))
        while waiting and waiting[0][0] <= time.monotonic():
            _, device, frame = waiting.popleft()
            os.write(device, frame)


main()
