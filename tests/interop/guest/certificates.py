"""Makes a CA and a certificate for 127.0.0.1, and says how each program takes them."""

import json
import subprocess
from pathlib import Path


class Certificates:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.ca, self.cert, self.key = (str(folder / name) for name in ("ca.pem", "node.pem", "node.key"))
        ca_key = str(folder / "ca.key")
        request = ["openssl", "req", "-x509", "-nodes", "-days", "2", "-newkey", "ec"]
        request += ["-pkeyopt", "ec_paramgen_curve:P-256"]
        authority = ["-subj", "/CN=test CA", "-keyout", ca_key, "-out", self.ca]
        node = ["-subj", "/CN=node", "-keyout", self.key, "-out", self.cert, "-CA", self.ca, "-CAkey", ca_key]
        node += ["-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:false"]
        for options in (authority, node):
            subprocess.run(request + options, check=True, capture_output=True)

    def our_flags(self) -> list[str]:
        return ["--tls-ca", self.ca, "--tls-cert", self.cert, "--tls-key", self.key]

    def dskit_flags(self) -> list[str]:
        paths = {"ca": self.ca, "cert": self.cert, "key": self.key}
        return ["-memberlist.tls-enabled", *(f"-memberlist.tls-{k}-path={path}" for k, path in paths.items())]

    def alertmanager_flags(self) -> list[str]:
        own = {"cert_file": self.cert, "key_file": self.key}
        server = own | {"client_auth_type": "RequireAndVerifyClientCert", "client_ca_file": self.ca}
        path = self.folder / "tls.yml"
        path.write_text(json.dumps({"tls_server_config": server, "tls_client_config": own | {"ca_file": self.ca}}))
        return [f"--cluster.tls-config={path}"]
