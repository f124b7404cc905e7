#!/usr/bin/env -S python3 -B
"""empty_secrets.py BIN

A missing secret leaves a flag, a variable or a file empty. No program then drops its protection in silence."""
import os
import pathlib
import shlex
import socket
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import processes

KEY = "AAECAwQFBgcICQoLDA0ODw=="
NODE = "--name a --bind 127.0.0.1:0"
RPC = f"--rpc 127.143.{os.getpid() // 250 % 250}.{os.getpid() % 250 + 1}:7373"
PLAIN, SERF = f"agent {NODE}", f"agent agent {NODE} {RPC}"
UNENCRYPTED, OPEN_RPC = "is empty, so this node does not encrypt", "is empty, so the RPC needs no key"
TLS_FILES = ["tls-cert", "tls-key", "tls-ca", "tls-client-cert", "tls-client-key"]
failures = []


def run(command, file="", **variables):
    """Runs memberlist-COMMAND until it ends or listens. Returns the exit code and standard error."""
    program, *words = shlex.split(command)
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "file").write_text(file)
        process = processes.start([pathlib.Path(sys.argv[1]).resolve() / f"memberlist-{program}", *words], folder / "log",
                                  folder / "out", cwd=folder, env={"MEMBERLIST_SOCKET_DIR": "", **variables})
        try:
            processes.wait_until(command, lambda: process.poll() is not None or " listening " in (folder / "out").read_text(),
                                 120, pause=0.01)
            process.terminate()
            return process.wait(120), (folder / "log").read_text()
        finally:
            processes.kill(process)


def says(text, command, code=0, **inputs):
    """Without a text, the program must not report anything as empty."""
    found, log = run(command, **inputs)
    if found != code or (text not in log if text else "empty" in log):
        failures.append(f"FAIL: {command} {inputs}: wanted {code} and {text!r}, got {found} and {log[:200]!r}")


def refuses(option, command, **inputs):
    says(option, command, code=2, **inputs)


def check_flags():
    for flag in ("encrypt", "keyring-file"):
        for empty in (" ''", "="):
            refuses(f"--{flag}", f"{SERF} --{flag}{empty}")
            says(f"-{flag} {UNENCRYPTED}", f"{SERF} -{flag}{empty}")
    refuses("--encrypt", f"{SERF} --encrypt= -encrypt {KEY}")
    says(UNENCRYPTED, f"{SERF} -encrypt {KEY} -encrypt=")
    says(None, f"{SERF} --encrypt {KEY} -keyring-file=")
    says(None, SERF)
    for empty in ("--rpc-auth=", "-rpc-auth=", "--rpc-auth ' '"):
        refuses("--rpc-auth: is empty", f"{SERF} {empty}")
    for option in ["encrypt", "keys-file", "keyring-file", "rpc-auth-file", "http-token-file", "allow-network", "allow-source",
                   "verify-incoming", "verify-outgoing", "tls-verify-names", "tls-verify-clients", *TLS_FILES]:
        refuses(option, f"{PLAIN} --serf {RPC} --http 127.0.0.1:0 --{option}=")
        refuses(option, f"{SERF} --http 127.0.0.1:0 --config file", file=f'{option} = ""')


def check_files():
    for option in ("keys-file", "keyring-file", "rpc-auth-file", "http-token-file"):
        for text in ("", " \n"):
            refuses(option, f"{SERF} --http 127.0.0.1:0 --{option} file", file=text)
    refuses("keyring-file", f"{SERF} -keyring-file file", file="[]")
    refuses("file", f"{PLAIN} --transport dskit --tls-ca file --tls-cert file --tls-key file")
    refuses("rpc-auth-file", f"{SERF} --rpc-auth-file file", file="\r \r \n")
    for key, warning in (("encrypt_key", UNENCRYPTED), ("keyring_file", UNENCRYPTED), ("rpc_auth", OPEN_RPC)):
        for empty in ('""', "null"):
            says(f"'{key}' in file {warning}", f"{SERF} -config-file file", file=f'{{"{key}": {empty}}}')
    says(None, f"{SERF} -config-file file", file='{"encrypt_key": "", "rpc_auth": ""}', MEMBERLIST_ENCRYPT=KEY, SERF_RPC_AUTH="x")
    for key in ("secret_key", "keys-file", "keyring-file", "rpc-auth", "rpc-auth-file", "http-token-file", "allow-network",
                "allow-source", "tls-ca"):
        refuses(f"'{key}' is empty", f"{PLAIN} --config file", file=f"{key} = []")
    says(None, f"{PLAIN} --config file", file="join = []")


def check_variables(closed_address):
    says(f"MEMBERLIST_ENCRYPT {UNENCRYPTED}", PLAIN, MEMBERLIST_ENCRYPT="")
    says(None, f"{PLAIN} --keys-file file", file=KEY, MEMBERLIST_ENCRYPT="", SERF_RPC_AUTH="", CONSUL_HTTP_TOKEN="")
    pem = subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", "ed25519", "-subj", "/CN=a", "-keyout", "-"],
                         check=True, capture_output=True, text=True).stdout
    says(None, f"{PLAIN} --transport dskit --tls-ca file --tls-cert file --tls-key file", file=pem, MEMBERLIST_ENCRYPT="")
    for empty in ("", " \r"):
        refuses("SERF_RPC_AUTH is empty", SERF, SERF_RPC_AUTH=empty)
    says(None, f"{SERF} --rpc-auth x", SERF_RPC_AUTH="")
    consul = f"{PLAIN} --consul --build 1.20.0 --node-id-file id --service web:80"
    for name in ("CONSUL_HTTP_TOKEN", "CONSUL_HTTP_SSL", "CONSUL_CACERT"):
        says(f"{name} is empty", consul, CONSUL_HTTP_ADDR=closed_address, **{name: ""})
    for text in ("", " \n", "# a comment\n", "token"):
        says(None if text == "token" else "CONSUL_HTTP_TOKEN_FILE is empty", consul, file=text,
             CONSUL_HTTP_ADDR=closed_address, CONSUL_HTTP_TOKEN_FILE="file")
    refuses("CONSUL_HTTP_TOKEN_FILE", consul, CONSUL_HTTP_ADDR=closed_address, CONSUL_HTTP_TOKEN_FILE="missing")


def check_seeds():
    for flag in ("-join", "-retry-join", "--join"):
        refuses("has an empty seed", f"{SERF} {flag}=")
        says(None, f"{SERF} {flag}= -retry-join=127.0.0.1:1")
    refuses("--join", f"{PLAIN} --join=")
    for key in ("start_join", "retry_join"):
        for seeds in ('[""]', "[null]"):
            refuses(f"'{key}' in file has an empty seed", f"{SERF} -config-file file", file=f'{{"{key}": {seeds}}}')
        for seeds in ("[]", "null", '["", "127.0.0.1:1"]'):
            says(None, f"{SERF} -config-file file", file=f'{{"{key}": {seeds}}}')


def check_tools(closed_address):
    for tool, code in ((f"debug-members {closed_address}", 1), (f"agent doctor {closed_address} --timeout 10ms", 2)):
        for option in ["encrypt", "keys-file", "keyring-file", "tls-verify-names", "tls-verify-clients", *TLS_FILES]:
            refuses(f"--{option}", f"{tool} --transport dskit --{option}=")
        says("MEMBERLIST_ENCRYPT is empty", tool, code, MEMBERLIST_ENCRYPT="")
    says("MEMBERLIST_ENCRYPT is empty", "debug-codec encode nack", MEMBERLIST_ENCRYPT="")
    says(None, "debug-codec encode nack --keys-file file", file=KEY, MEMBERLIST_ENCRYPT="")
    says(None, "debug-codec encode nack --keyring-file file", file=f'["{KEY}"]', MEMBERLIST_ENCRYPT="")
    says(None, "debug-codec encode nack", MEMBERLIST_ENCRYPT=KEY)


if __name__ == "__main__":
    check_flags()
    check_files()
    check_seeds()
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        check_variables(f"127.0.0.1:{closed.getsockname()[1]}")
        check_tools(f"127.0.0.1:{closed.getsockname()[1]}")
    sys.exit("\n".join(failures) or 0)
