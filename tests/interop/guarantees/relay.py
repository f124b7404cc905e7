"""A faulty network in front of one member, which advertises the relay's port."""
import contextlib
import select
import socket
import threading


class Relay:
    """Counts the packets and pieces of streams that contain a marker, and loses or duplicates them."""

    def __init__(self, address, member):
        self.member = member
        self.is_open = True
        self.marker, self.copies, self.cuts, self.hits = b"", 1, 0, 0
        self.packets = socket.socket(type=socket.SOCK_DGRAM)
        self.packets.bind(address)
        self.listener = socket.create_server(address)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def treat(self, marker, *, copies=1, cuts=0):
        """From now on, a packet with the marker arrives `copies` times, and the next `cuts` streams with it break."""
        self.marker, self.copies, self.cuts, self.hits = marker.encode(), copies, cuts, 0

    def close(self):
        self.is_open = False
        self.thread.join()

    def is_hit(self, data):
        is_hit = bool(self.marker) and self.marker in data
        self.hits += is_hit
        return is_hit

    def run(self):
        with self.packets, self.listener:
            while self.is_open:
                for ready in select.select([self.packets, self.listener], [], [], 0.1)[0]:
                    if ready is self.listener:
                        threading.Thread(target=self.carry, args=[ready.accept()[0]], daemon=True).start()
                        continue
                    packet, source = ready.recvfrom(65536)
                    copies = self.copies
                    if source != self.member:
                        for _ in range(copies if self.is_hit(packet) else 1):
                            ready.sendto(packet, self.member)

    def carry(self, outer):
        with contextlib.suppress(OSError), outer, socket.create_connection(self.member) as inner:
            while self.is_open:
                for ready in select.select([outer, inner], [], [], 1)[0]:
                    if not (data := ready.recv(65536)):
                        return
                    if ready is outer and self.is_hit(data) and self.cuts > 0:
                        self.cuts -= 1
                        return
                    (inner if ready is outer else outer).sendall(data)
