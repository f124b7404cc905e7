#!/usr/bin/env python3
"""agent_readiness.py BIN

What the application beside an agent sees of /readyz and of tables. Needs root, for a network of its own."""
import http.client
import json
import pathlib
import signal
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import network
import processes

LIMIT = 120
TOKEN = "the-token-of-all-agents"
HEADERS = {"Content-Type": "application/json", "Authorization": f"Bearer {TOKEN}"}


def call(host, path, body=None):
    """Returns the status and the text."""
    connection = http.client.HTTPConnection(f"127.0.0.{host}", 8080, timeout=LIMIT)
    try:
        connection.request("POST" if body else "GET", path, body and json.dumps(body), HEADERS)
        answer = connection.getresponse()
        return answer.status, answer.read().decode()
    except OSError as error:
        return 0, str(error)
    finally:
        connection.close()


def expect(answer, status, text=""):
    if answer[0] != status or text not in answer[1]:
        raise processes.Failed(f"expected {status} and '{text}', got {answer}")


def wait_for(host, path, text):
    processes.wait_until(f"{path} of {host} has '{text}'", lambda: text in call(host, path)[1], LIMIT)


def start(host, *options):
    # No member fails, however long it is paused.
    agent = processes.start([f"{sys.argv[1]}/memberlist-agent", "--name", f"n{host}", "--bind", f"127.0.0.{host}", "--http",
                             f"127.0.0.{host}:8080", "--http-token-file", token_file, "--suspicion-mult", "100", *options],
                            output="/dev/null", env=processes.ENVIRONMENT)
    wait_for(host, "/healthz", "alive")
    return agent


def put(host, table, value, key="db"):
    return call(host, "/v1/table/set", {"table": table, "key": key, "value": value})


def reads_and_readiness_wait_for_the_only_holder():
    start(1)
    holder = start(2, "--join", "127.0.0.1")
    expect(put(2, "services", "x" * 2000), 200)
    wait_for(1, "/v1/members", '"n2"')
    holder.send_signal(signal.SIGSTOP)
    start(3, "--join", "127.0.0.1", "--table", "services")
    wait_for(3, "/readyz", r'the table \"services\" has not caught up')
    expect(call(3, "/v1/table/list?table=services&sync=false"), 200, '"entries":[]')
    expect(call(3, "/v1/table/list?table=services"), 500, "n2")
    expect(call(3, "/readyz"), 503)
    holder.send_signal(signal.SIGCONT)
    wait_for(3, "/readyz", '"ready"')
    holder.send_signal(signal.SIGSTOP)
    expect(call(3, "/v1/table/list?table=services"), 200, "xxx")
    expect(call(3, "/readyz"), 200)
    holder.send_signal(signal.SIGCONT)

    start(4, "--join", "127.0.0.1", "--table-total-bytes", "1024")
    expect(call(4, "/v1/table/list?table=services"), 200, "do not fit")
    expect(call(4, "/metrics"), 200, 'memberlist_table_omitted_members{table="services"} 1')


def mistakes_use_nothing_up():
    start(5, "--table", "configured", "--table-own-bytes", "1024")
    expect(put(5, "written", "x" * 1008), 200)
    expect(put(5, "written", "x", key="another"), 429)
    for size in (1009, 70000):
        expect(put(5, "written", "x" * size), 413)
    watcher = http.client.HTTPConnection("127.0.0.5", 8080, timeout=LIMIT)
    watcher.request("GET", "/v1/table/watch?table=watched", headers=HEADERS)
    with watcher.getresponse():
        for number in range(300):
            expect(call(5, f"/v1/table/list?table=typo{number}"), 200)
        for name in ("configured", "written", "watched", "typo298"):
            expect(call(5, "/v1/table"), 200, f'"{name}"')


def a_founder_is_ready_only_after_a_founding_delay():
    for host, delay in ((7, "0"), (8, "1h"), (9, "1s")):
        start(host, "--join", f"127.0.0.{host},127.0.0.99", "--founding-delay", delay)
    wait_for(9, "/readyz", '"ready"')
    expect(call(7, "/readyz"), 503)
    expect(call(8, "/readyz"), 503)


def an_unregistered_service_is_not_ready(folder):
    start(6, "--consul", "--build", "1.14.11", "--node-id-file", f"{folder}/id", "--service", "web:80")
    expect(call(6, "/readyz"), 503, "(web)")
    wait_for(6, "/metrics", "\nserf_consul_registered 0")


if __name__ == "__main__":
    network.enter()
    with tempfile.TemporaryDirectory() as temporary:
        token_file = pathlib.Path(temporary, "token")
        token_file.write_text(TOKEN)
        token_file.chmod(0o600)
        reads_and_readiness_wait_for_the_only_holder()
        mistakes_use_nothing_up()
        a_founder_is_ready_only_after_a_founding_delay()
        an_unregistered_service_is_not_ready(temporary)
    print("readiness: ok")
