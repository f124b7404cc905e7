#!/usr/bin/env python3
"""dashboard.py --bin BIN [--serf] metrics|prometheus

Checks docs/alerts.yml and docs/grafana.json against a live cluster. `metrics`: every metric that they use exists. `prometheus`: Prometheus
evaluates every expression, and an alert fires when a member is killed. With --serf, the members are Serf agents. Needs root, for a network
of its own. Exit code 77 (skipped) without root, and without Debian's package prometheus if the test needs it."""
import argparse
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import urllib.parse
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import network
import processes

HERE = pathlib.Path(__file__).resolve().parent
DOCS = HERE.parents[2] / "docs"
CONFIGURATION = """
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [alerts.yml, dashboard.yml]
scrape_configs:
- {job_name: cache, static_configs: [{targets: ['127.0.0.1:8080', '127.0.0.2:8080', '127.0.0.3:8080']}]}
"""
EVALUATIONS = 5
# How promtool objects to names that the metrics have in Go.
GO_NAMES = ('counter metrics should have "_total" suffix', "should be written in 'snake_case' not 'camelCase'",
            "serf_coordinate_adjustment_ms metric names should not contain abbreviated units")
failures = 0


def report(what, problem=""):
    global failures
    print(f"FAILED  {what}: {problem}" if problem else f"ok      {what}", flush=True)
    failures += bool(problem)


def get(address):
    """Returns the text at an address, or an empty one if there is no answer."""
    try:
        with urllib.request.urlopen(f"http://{address}", timeout=20) as reply:
            return reply.read().decode()
    except OSError:
        return ""


def wait_until(holds, seconds=90):
    return processes.poll(holds, seconds, 0.2) and holds()


def ask(path, **parameters):
    """Asks Prometheus, and returns the data of its answer."""
    text = get(f"127.0.0.1:9090/api/v1/{path}?{urllib.parse.urlencode(parameters)}")
    return json.loads(text)["data"] if text else {}


def dashboard_rules():
    """Returns a rule for each expression of the dashboard, as Grafana sends it. So Prometheus evaluates all of them by itself."""
    panels = json.loads((DOCS / "grafana.json").read_text())["panels"]
    expressions = [target["expr"].replace("$job", ".*").replace("$instance", ".*").replace("$__rate_interval", "10s")
                   for panel in panels for target in panel["targets"]]
    return {"groups": [{"name": "dashboard", "rules": [{"record": f"panel{i}", "expr": text} for i, text in enumerate(expressions)]}]}


def check_metrics(metrics, is_serf):
    known = set(re.findall(r"^# TYPE (\w+)", metrics, re.MULTILINE))
    report("the agent offers metrics", "" if known else f"it answers '{metrics[:200]}'")
    for name in ("alerts.yml", "grafana.json"):
        used = set(re.findall(r"\b(?:memberlist|serf)_\w+" if is_serf else r"\bmemberlist_\w+", (DOCS / name).read_text()))
        report(f"docs/{name} uses {len(used)} metrics, which all exist", ", ".join(sorted(used - known)) if used else "it uses none")


def check_with_promtool(metrics):
    done = subprocess.run(["promtool", "test", "rules", HERE / "alerts_test.yml"], text=True, capture_output=True)
    report("promtool test rules", "" if done.returncode == 0 else done.stdout + done.stderr)
    # Exit code 3 means that promtool objects to something. Objections to Go's metric names are
    # expected (docs/agent.md).
    done = subprocess.run(["promtool", "check", "metrics"], input=metrics, text=True, capture_output=True)
    objections = [line for line in (done.stdout + done.stderr).splitlines() if not line.endswith(GO_NAMES)]
    report("promtool check metrics", "\n".join(objections) or ("" if done.returncode in (0, 3) else f"exit code {done.returncode}"))


def check_with_prometheus(folder, victim):
    # promtool tests how long each alert waits.
    (folder / "alerts.yml").write_text(re.sub(r"\b(for|interval): \d+m", r"\1: 1s", (DOCS / "alerts.yml").read_text()))
    (folder / "dashboard.yml").write_text(json.dumps(dashboard_rules()))
    (folder / "prometheus.yml").write_text(CONFIGURATION)
    prometheus = processes.start(["prometheus", f"--config.file={folder}/prometheus.yml", f"--storage.tsdb.path={folder}/data"],
                                 folder / "prometheus.log")
    scraped = wait_until(lambda: len(ask("query", query='memberlist_node_instances{node_state="alive"} == 3').get("result", [])) == 3)
    report("Prometheus reads three members, which list each other", "" if scraped else (folder / "prometheus.log").read_text()[-1000:])
    wait_until(lambda: rules() and all(rule["health"] != "unknown" for rule in rules()))
    wrong = "; ".join(f"{rule['query']}: {rule.get('lastError', rule['health'])}" for rule in rules() if rule["health"] != "ok")
    report(f"Prometheus evaluates all {len(rules())} expressions of the alerts and the dashboard", wrong if rules() else "it has none")
    report(f"no alert fires in {EVALUATIONS} evaluations in a row", wait_for_silence())
    victim.kill()
    report("an alert fires when a member is killed", "" if wait_until(lambda: "MemberlistMemberFailed" in alerts()) else "it does not")
    processes.kill(prometheus)


def rules():
    return [rule for group in ask("rules").get("groups", []) for rule in group["rules"]]


def wait_for_silence():
    """Waits until the alert rules have been evaluated several times in a row without an alert. Returns what happened instead. Alerts may fire
    at first, while the members find each other, because here they hardly wait."""
    evaluations, fired = set(), set()

    def is_silent():
        alerting = [rule for rule in rules() if rule["type"] == "alerting"]
        firing = {rule["name"] for rule in alerting if rule["state"] == "firing"}
        fired.update(firing)
        if firing:
            evaluations.clear()
        elif alerting:
            evaluations.add(min(rule["lastEvaluation"] for rule in alerting))
        return len(evaluations) >= EVALUATIONS

    return "" if wait_until(is_silent) else f"{len(evaluations)} evaluations in a row; before, these fired: {', '.join(sorted(fired)) or 'none'}"


def alerts():
    """Returns the names of the alerts that fire."""
    return [alert["labels"]["alertname"] for alert in ask("alerts").get("alerts", []) if alert["state"] == "firing"]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", type=pathlib.Path, required=True)
    parser.add_argument("--serf", action="store_true")
    parser.add_argument("part", choices=("metrics", "prometheus"))
    options = parser.parse_args()
    if options.part == "prometheus" and not (shutil.which("prometheus") and shutil.which("promtool")):
        print("\n*** SKIPPED: there is no Prometheus; scripts/bootstrap guide installs it ***\n")
        return 77
    network.enter()
    with tempfile.TemporaryDirectory(prefix="dashboard.") as name:
        folder = pathlib.Path(name)
        agents = [processes.start([options.bin / "memberlist-agent", "--name", str(host), "--bind", f"127.0.0.{host}", "--join",
                                   "127.0.0.1", "--http", f"127.0.0.{host}:8080", *(["--serf"] if options.serf else [])],
                                  folder / "agents.log") for host in (1, 2, 3)]
        wait_until(lambda: 'node_state="alive"} 3' in get("127.0.0.1:8080/metrics"))
        metrics = get("127.0.0.1:8080/metrics")
        if options.part == "metrics":
            processes.start([options.bin / "memberlist-agent", "--consul", "--name", "4", "--bind", "127.0.0.4", "--http", "127.0.0.4:8080",
                             "--node-id-file", folder / "id", "--build", "1.14.11", "--service", "web:80"], folder / "agents.log")
            wait_until(lambda: "serf_consul_registered" in get("127.0.0.4:8080/metrics"))
            metrics += "".join(line for line in get("127.0.0.4:8080/metrics").splitlines(True) if "serf_consul_" in line)
            check_metrics(metrics, options.serf)
        else:
            check_with_promtool(metrics)
            check_with_prometheus(folder, agents[2])
    print(f"{failures} failed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
