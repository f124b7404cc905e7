"""registry.py AGENT ADDRESS: registers ADDRESS at an agent, and follows all instances."""
import http.client, json, sys, threading, time  # noqa: I001
from collections.abc import Iterator
from contextlib import closing

def call(method: str, path: str, body: str | None = None) -> Iterator[bytes]:
    try:  # unlike urllib, http.client ignores proxies in the environment
        with closing(http.client.HTTPConnection(sys.argv[1], timeout=30)) as agent:
            agent.request(method, f"/v1/table/{path}", body, {"Content-Type": "application/json"})
            if (answer := agent.getresponse()).status != 200:
                raise OSError(answer.read().decode())
            yield from (line[6:] for line in answer if line.startswith(b"data: ") and line.endswith(b"\n"))
    except (OSError, http.client.HTTPException) as error:
        print("agent:", error, file=sys.stderr)
    time.sleep(1)  # before the next renewal or attempt

def register() -> None:
    while True:
        list(call("POST", "set", json.dumps({"table": "web", "key": sys.argv[2], "value": "up", "ttl": "5s"})))

threading.Thread(target=register, daemon=True).start()
while True:  # the last list of peers stays in use until a new one is complete
    entries, is_complete = set[tuple[str, str]](), False
    for event in map(json.loads, call("GET", "watch?table=web&mark=true")):
        if "key" in event:
            (entries.discard if event["value"] is None else entries.add)((event["member"], event["key"]))
        if is_complete := is_complete or "caught_up" in event:
            print("peers:", *sorted({address for _, address in entries}), flush=True)
