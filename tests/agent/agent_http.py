#!/usr/bin/python3
"""agent_http.py URL TOKEN [--serf] [--timeout SECONDS]

Sends every request that docs/openapi.json describes to a running agent called "a", the command `leave` last, and
checks that each answer has the status and the form described there. --serf: the agent runs with that option.
"""
import argparse
import json
import pathlib
import sys
import urllib.error
import urllib.parse
import urllib.request

import jsonschema


def closed(schema):
    """The description allows fields of later releases, but must name all of this one."""
    return {"additionalProperties": False, **schema} if "properties" in schema else schema


DESCRIPTION = json.loads((pathlib.Path(__file__).parents[2] / "docs/openapi.json").read_text(), object_hook=closed)

# Arguments for the required ones, and for some others.
ARGUMENTS = {
    "/v1/members": {"glob": "*", "state": "alive"},
    "/v1/members/{name}": {"name": "a"},
    "/v1/join": {"seed": ["127.0.0.1:1"]},
    "/v1/force-leave": {"name": "nobody"},
    "/v1/send": {"node": "a", "topic": "news", "text": "hello"},
    "/v1/broadcast": {"topic": "news", "text": "hello"},
    "/v1/table/set": {"table": "t", "key": "web", "value": "here"},
    "/v1/table/erase": {"table": "t", "key": "db"},
    "/v1/table/get": {"table": "t", "key": "web"},
    "/v1/table/search": {"filter": "k"},
    "/v1/table/list": {"table": "t"},
    "/v1/table/watch": {"table": "t"},
    "/v1/keys/install": {"key": "AAAAAAAAAAAAAAAAAAAAAA=="},
    "/v1/keys/use": {"key": "0000000000000000"},
    "/v1/keys/remove": {"key": "0000000000000000"},
    "/v1/event": {"name": "deploy"},
    "/v1/events": {"name": "deploy"},
    "/v1/query": {"name": "load", "timeout": "200ms"},
    "/v1/queries": {"name": "load", "timeout": "200ms"},
    "/v1/respond": {"id": "7-1", "answer": "x"},
    "/v1/compare": {"name": "a"},
    "/v1/tags/set": {"tag": ["role=web"]},
    "/v1/tags/delete": {"name": ["role"]},
    "/v1/rtt": {"from": "a"},
}
# What these arguments lead to, where it is not success: there is no such seed, member, key,
# query or service.
FAILURES = {
    "/v1/join": 500,
    "/v1/force-leave": 404,
    "/v1/keys/install": 400,
    "/v1/keys/use": 400,
    "/v1/keys/remove": 400,
    "/v1/respond": 404,
    "/v1/maint": 400,
    "/v1/maint/enable": 400,
    "/v1/maint/disable": 400,
}
# The same with --serf: the agent uses no topics, has no keys and no other live member.
SERF_FAILURES = {"/v1/broadcast": 400, "/v1/send": 400, "/v1/keys": 500, "/v1/reachability": 400,
                 **{path: 400 for path in ARGUMENTS if path.startswith("/v1/table/")}}


def send(url, token, path, method, arguments, timeout):
    """Returns the status, the content type and the body; of a stream, only its first line."""
    body = None
    if method == "post":
        body = json.dumps(arguments).encode()
    elif "{name}" in path:
        path = path.replace("{name}", arguments["name"])
    elif arguments and path != "/v1/events":
        path += "?" + urllib.parse.urlencode(arguments)
    try:
        request = urllib.request.Request(url + path, body, {"Authorization": f"Bearer {token}"})
        with urllib.request.urlopen(request, timeout=timeout) as answer:
            kind = answer.headers.get_content_type()
            return answer.status, kind, answer.readline() if kind == "text/event-stream" else answer.read()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.headers.get_content_type(), error.read()


def problem(described, status, kind, body):
    """Returns how the answer differs from its description, or None."""
    response = described.get(str(status), described.get("default"))
    if response is None:
        return f"status {status} is not described"
    if "$ref" in response:
        response = DESCRIPTION["components"]["responses"][response["$ref"].rsplit("/", 1)[1]]
    if kind not in response["content"]:
        return f"{kind} is not described for status {status}"
    if kind != "application/json":
        return None if body else "the answer is empty"
    schema = {**response["content"][kind]["schema"], "components": DESCRIPTION["components"]}
    errors = jsonschema.Draft202012Validator(schema).iter_errors(json.loads(body))
    return "; ".join(f"{error.json_path}: {error.message}" for error in errors) or None


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("url")
    parser.add_argument("token")
    parser.add_argument("--serf", action="store_true")
    parser.add_argument("--timeout", type=float, default=20)
    options = parser.parse_args()
    operations = [(path, method, operation)
                  for path, methods in DESCRIPTION["paths"].items() for method, operation in methods.items()]
    operations.sort(key=lambda entry: entry[0] == "/v1/leave")
    failing = {**FAILURES, **(SERF_FAILURES if options.serf else {})}
    failures = 0
    for path, method, operation in operations:
        status, kind, body = send(options.url, options.token, path, method, ARGUMENTS.get(path, {}), options.timeout)
        needs_serf = operation["summary"].startswith("With --serf") and not options.serf
        expected = 400 if needs_serf else failing.get(path, 200)
        found = problem(operation["responses"], status, kind, body)
        if status != expected:
            found = f"status {status} instead of {expected}"
        if found:
            failures += 1
            print(f"{method.upper()} {path}: {found}; it answered {body[:300]}")
    print(f"{len(operations)} requests, {failures} failed")
    return failures > 0


if __name__ == "__main__":
    sys.exit(main())
