"""Delays the frames between the tap devices `near` and `far`, for kernels without netem. The argument is the delay in seconds."""

import fcntl
import os
import select
import struct
import sys
import time
from collections import deque

TUNSETIFF = 0x400454CA
TAP_WITHOUT_HEADER = 0x1002


def tap(name):
    end = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(end, TUNSETIFF, struct.pack("16sH", name, TAP_WITHOUT_HEADER))
    return end


near, far = tap(b"near"), tap(b"far")
delay, frames = float(sys.argv[1]), deque()
while True:
    wait = max(0, frames[0][0] - time.monotonic()) if frames else None
    for end in select.select([near, far], [], [], wait)[0]:
        frames.append((time.monotonic() + delay, far if end == near else near, os.read(end, 65536)))
    while frames and frames[0][0] <= time.monotonic():
        _, end, frame = frames.popleft()
        os.write(end, frame)
