"""Delays the packets that a host routes to its device slow0, and then sends them through eth0, in their order.

    delay_line.py LEAST_MS MOST_MS      each packet waits for half of a round trip from this range

It needs no netem in the kernel. It creates the device, and ends with its parent.
"""
import contextlib
import fcntl
import os
import random
import select
import socket
import struct
import sys
import time
from collections import deque

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454ca, 0x1, 0x1000
PACKETS_MAX = 10_000    # further ones are lost


def main(least_ms: int, most_ms: int) -> None:
    parent = os.getppid()
    device = os.open('/dev/net/tun', os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack('16sH22x', b'slow0', IFF_TUN | IFF_NO_PI))
    wire = socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW)
    wire.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b'eth0')
    waiting: deque[tuple[float, bytes]] = deque()
    while os.getppid() == parent:
        if select.select([device], [], [], max(0, waiting[0][0] - time.monotonic()) if waiting else 1)[0]:
            packet = os.read(device, 2048)
            if packet[0] >> 4 == 4 and len(waiting) < PACKETS_MAX:      # the hosts use only IPv4
                waiting.append((time.monotonic() + random.uniform(least_ms, most_ms) / 2000, packet))
        while waiting and waiting[0][0] <= time.monotonic():
            packet = waiting.popleft()[1]
            with contextlib.suppress(OSError):      # a full queue loses the packet
                wire.sendto(packet, (socket.inet_ntoa(packet[16:20]), 0))


if __name__ == '__main__':
    main(int(sys.argv[1]), int(sys.argv[2]))
