"""serf_pairs.py RPC-ADDRESS PREFIX COUNT: makes a Serf agent send pairs of events and of queries.

Their names are PREFIX/NUMBER/1 and PREFIX/NUMBER/2. Serf's own client starts too slowly to get both
of a pair into one packet.
"""

import socket
import sys
import time

SECONDS_BETWEEN_PAIRS = 0.13
QUERY_TIMEOUT_NS = 2_000_000_000


def pack(value: object) -> bytes:
    """Returns the msgpack of a number, a text of up to 31 bytes, or a map of up to 15 entries."""
    if isinstance(value, dict):
        return bytes([0x80 + len(value)]) + b"".join(pack(part) for entry in value.items() for part in entry)
    if isinstance(value, str):
        return bytes([0xA0 + len(value)]) + value.encode()
    assert isinstance(value, int)
    return b"\xce" + value.to_bytes(4, "big")


def request(command: str, sequence: int, **fields: object) -> bytes:
    return pack({"Command": command, "Seq": sequence}) + pack(fields)


def main(address: str, prefix: str, count: str) -> None:
    host, port = address.split(":")
    with socket.create_connection((host, int(port)), timeout=60) as agent:
        agent.sendall(request("handshake", 0, Version=1))
        for number in range(int(count)):
            first, second = (f"{prefix}/{number:03}/{half}" for half in (1, 2))
            agent.sendall(
                request("event", 4 * number + 1, Name=first)
                + request("event", 4 * number + 2, Name=second)
                + request("query", 4 * number + 3, Name=first, Timeout=QUERY_TIMEOUT_NS)
                + request("query", 4 * number + 4, Name=second, Timeout=QUERY_TIMEOUT_NS)
            )
            time.sleep(SECONDS_BETWEEN_PAIRS)
        # Go's agent logs an error if its client is gone when a query ends.
        replies = b""
        while replies.count(pack("done")) < 2 * int(count):
            more = agent.recv(65536)
            if not more:
                sys.exit("the agent has closed the connection")
            replies += more


if __name__ == "__main__":
    main(*sys.argv[1:])
