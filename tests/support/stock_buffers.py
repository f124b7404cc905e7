"""Gives a child process the socket buffers that it would get from a stock Linux kernel.

This changes the child's sockets through copies of their descriptors. A preloaded setsockopt() would
miss Go, which makes its own system calls, and would conflict with the sanitizers.
"""

import ctypes
import errno
import os
import socket
import stat
from collections.abc import Iterator
from pathlib import Path

BYTES = 212_992  # the long-standing default of net.core.rmem_max and wmem_max
SYS_PIDFD_GETFD = 438  # since Linux 5.6
LIBC = ctypes.CDLL(None, use_errno=True)


def host_allows_more() -> bool:
    """A network namespace may hide the limits; then they can be anything."""
    limits = [Path("/proc/sys/net/core", name) for name in ("rmem_max", "wmem_max")]
    return any(not limit.exists() or int(limit.read_text()) > BYTES for limit in limits)


def sockets_of(pid: int) -> Iterator[socket.socket]:
    numbers = os.listdir(f"/proc/{pid}/fd")
    process = os.pidfd_open(pid)
    try:
        for number in numbers:
            copy = LIBC.syscall(SYS_PIDFD_GETFD, process, int(number), 0)
            if copy < 0:
                error = ctypes.get_errno()
                if error != errno.EBADF:  # which means that it was closed meanwhile
                    raise OSError(error, f"pidfd_getfd: {os.strerror(error)}")
            elif stat.S_ISSOCK(os.fstat(copy).st_mode):
                with socket.socket(fileno=copy) as opened:
                    yield opened
            else:
                os.close(copy)
    finally:
        os.close(process)


def clamp(pid: int) -> None:
    """Call this once the child listens. Raises OSError if the system forbids it, as containers may.

    TCP sockets stay as they are: no node sets their size, and Linux tunes them under other limits.
    """
    if not host_allows_more():
        return
    for opened in sockets_of(pid):
        if opened.type != socket.SOCK_DGRAM:
            continue
        for option in (socket.SO_RCVBUF, socket.SO_SNDBUF):
            # Linux doubles the size that it grants, for its own bookkeeping.
            if opened.getsockopt(socket.SOL_SOCKET, option) > 2 * BYTES:
                opened.setsockopt(socket.SOL_SOCKET, option, BYTES)
