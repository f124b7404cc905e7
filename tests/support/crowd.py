"""Many members that live at one address, to fill the table of a node."""
import pathlib
import socket
import sys
import threading

sys.path.append(str(pathlib.Path(__file__).parents[1] / "hostile"))
import wire  # noqa: E402


class Crowd:
    """Answers every ping, whoever is meant. The nodes must not compress or encrypt."""

    def __init__(self, count):
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(("127.0.0.1", 0))
        self.port, self.count = self.socket.getsockname()[1], count
        threading.Thread(target=self.answer, daemon=True).start()

    def answer(self):
        while True:
            packet, sender = self.socket.recvfrom(65536)
            if packet.startswith(bytes([wire.HAS_CRC])):
                packet = packet[5:]
            at = packet.find(b"\xa5SeqNo")
            if at > 0 and b"\xa4Node" in packet[:at]:
                number = packet[at + 6:at + 11]
                length = {0xCC: 2, 0xCD: 3, 0xCE: 5}.get(number[0], 0)
                seq_no = int.from_bytes(number[1:length], "big") if length else number[0]
                self.socket.sendto(wire.message(wire.ACK, SeqNo=seq_no, Payload=None), sender)

    def introduce(self, port, meta, versions=wire.VERSIONS, host="127.0.0.1"):
        """Tells the node at this address of all members, with this metadata."""
        nodes = b"".join(wire.pack({"Name": f"member-{i:05}", "Addr": wire.LOOPBACK, "Port": self.port, "Meta": meta, "Incarnation": 1,
                                    "State": 0, "Vsn": versions}) for i in range(self.count))
        with socket.create_connection((host, port)) as stream:
            stream.sendall(wire.push_pull(nodes, claimed_nodes=self.count))
            stream.settimeout(5)
            stream.recv(1 << 20)
