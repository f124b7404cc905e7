"""registry.py SOCKET ADDRESS: registers ADDRESS at the agent with this control socket, and follows all instances."""

import http.client
import json
import socket
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager

TABLE = "web"
AGENT_ERRORS = (OSError, http.client.HTTPException)


@contextmanager
def call(agent: str, method: str, path: str, body: str | None = None) -> Iterator[http.client.HTTPResponse]:
    """Sends a request to the agent's control socket, which speaks HTTP."""
    with closing(http.client.HTTPConnection("localhost")) as connection:
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(30)
        connection.sock.connect(agent)
        connection.request(method, path, body, {"Content-Type": "application/json"})
        response = connection.getresponse()
        if response.status != 200:
            raise OSError(response.read().decode())
        yield response


def keep_registered(agent: str, address: str) -> None:
    """Renews our entry every second. It expires five seconds after the last renewal."""
    entry = json.dumps({"table": TABLE, "key": address, "value": "up", "ttl": "5s"})
    while True:
        try:
            with call(agent, "POST", "/v1/table/set", entry) as response:
                response.read()
        except AGENT_ERRORS as error:
            print("agent:", error, file=sys.stderr)
        time.sleep(1)


def follow_peers(agent: str) -> None:
    """Prints the peers once the list is complete, and after each change, until the connection ends."""
    entries: set[tuple[str, str]] = set()
    is_complete = False
    with call(agent, "GET", f"/v1/table/watch?table={TABLE}&mark=true") as response:
        for line in response:
            is_whole_event = line.startswith(b"data: ") and line.endswith(b"\n")
            if not is_whole_event:
                continue
            event = json.loads(line.removeprefix(b"data: "))
            if "caught_up" in event:
                is_complete = True
            elif "key" in event:
                entry = (event["member"], event["key"])
                if event["value"] is None:
                    entries.discard(entry)
                else:
                    entries.add(entry)
            if is_complete:
                peers = sorted({address for _, address in entries})
                print("peers:", *peers, flush=True)


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit("usage: registry.py SOCKET ADDRESS")
    agent, address = sys.argv[1:]
    threading.Thread(target=keep_registered, args=(agent, address), daemon=True).start()
    while True:  # the last list of peers stays in use until a new one is complete
        try:
            follow_peers(agent)
        except AGENT_ERRORS as error:
            print("agent:", error, file=sys.stderr)
        time.sleep(1)


if __name__ == "__main__":
    main()
