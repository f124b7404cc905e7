"""Drives consul_program.cpp, and makes certificates like Consul's."""
import contextlib
import os
import pathlib
import subprocess
import tempfile
import uuid

from nodes import Failed, Node, patience, processes


def require(what, holds):
    if not holds:
        raise Failed(f"not so: {what}")


def wait_until(what, is_true, seconds=60):
    return processes.wait_until(what, is_true, patience(seconds), pause=0.02, longest_pause=0.2)


class Program(Node):
    def lines(self, first_word):
        complete = pathlib.Path(f"{self.files}.out").read_text().split("\n")[:-1]
        return [line.partition(" ")[2] for line in complete if line.startswith(f"{first_word} ")]

    def send(self, command):
        self.process.stdin.write(f"{command}\n".encode())

    def ask(self, command):
        before = len(self.lines("="))
        self.send(command)
        return wait_until(f"{self.member} answers '{command}'", lambda: self.lines("=")[before:])[0]

    def must(self, *commands):
        for command in commands:
            if (answer := self.ask(command)) != "ok":
                raise Failed(f"{command} at {self.member}: {answer}")

    def await_list(self, service, text):
        wait_until(f"{self.member} says '{text}' of {service}", lambda: text in self.ask(f"list {service}"))

    def end(self):
        self.process.stdin.close()
        require(f"{self.member} ends cleanly", self.process.wait(patience(20)) == 0)


class Bench(contextlib.ExitStack):
    """A folder with an authority, and processes that end with the `with` block."""

    def __init__(self, bin_folder):
        super().__init__()
        self.bin, self.nodes = bin_folder, []
        self.folder = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="consul.")))
        self.authority = None
        self.authority = self.certificate("authority")

    def certificate(self, name, is_trusted=True):
        """Returns the files of a certificate and its key. As Consul's, it is for localhost, too."""
        pem, key = (f"{self.folder}/{name}.{is_trusted}.{kind}" for kind in ("pem", "key"))
        signer = ["-CA", self.authority[0], "-CAkey", self.authority[1]] if self.authority and is_trusted else []
        subprocess.run(["openssl", "req", "-x509", "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                        "-subj", f"/CN={name}", "-keyout", key, "-out", pem, *signer,
                        "-addext", f"subjectAltName=DNS:{name},DNS:localhost,IP:127.0.0.1"], check=True, capture_output=True)
        return pem, key

    def launch(self, node, command, **options):
        node.launch(command, dies_with_parent=True, **options)
        self.nodes.append(node)
        self.callback(node.kill)
        return node

    def program(self, name, ip, seeds=(), *, port=None, role="node", key="", **variables):
        """`variables` are Consul's, without CONSUL_."""
        node = Program(self.folder / name, name, port)
        node.ip, node.address = ip, f"{ip}:{node.port}"
        environment = {variable: value for variable, value in os.environ.items() if not variable.startswith("CONSUL_")}
        environment |= {f"CONSUL_{variable}": str(value) for variable, value in variables.items()}
        node_id = str(uuid.uuid5(uuid.NAMESPACE_DNS, name))
        return self.launch(node, [f"{self.bin}/consul_program", name, ip, str(node.port), node_id, role, key, *seeds],
                           stdin=subprocess.PIPE, bufsize=0, env=environment)

    def passes(self, check):
        with self:
            try:
                check(self)
            except Failed as failure:
                for node in self.nodes:
                    print(f"--- {node.member}\n{node.log()[-1000:]}")
                print(f"FAIL: {check.__name__}: {failure}")
                return False
        return True
