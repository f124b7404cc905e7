#!/usr/bin/python3
"""kubernetes.py --bin BIN [--ipv6]

Runs the pods of docs/guide/kubernetes.yaml without Kubernetes: each container in namespaces and on a network interface of its own, with the
arguments, user, privileges, mounts and probes of the manifest. Needs root."""
import argparse
import os
import pathlib
import re
import signal
import subprocess
import sys
import tempfile
import urllib.error
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import network
import processes

MANIFEST = pathlib.Path(__file__).resolve().parents[3] / "docs/guide/kubernetes.yaml"


def wait_until(what, holds, seconds=40):
    """Waits until it holds, and says so; ends the test if it does not."""
    if not processes.poll(holds, seconds, 0.2):
        sys.exit(f"FAILED  {what}")
    print(f"ok      {what}", flush=True)


class Secret:
    """A folder as the kubelet mounts it: the files are links into a folder that is replaced as a whole."""

    def __init__(self, folder, group):
        self.folder, self.group, self.version = folder, group, 0
        folder.mkdir()

    def write(self, name, text):
        self.version += 1
        version = self.folder / f"..{self.version}"
        version.mkdir()
        (version / name).write_text(text)
        (version / name).chmod(0o440)
        os.chown(version / name, 0, self.group)
        (self.folder / "..new").symlink_to(version.name)
        (self.folder / "..new").rename(self.folder / "..data")
        if not (self.folder / name).is_symlink():
            (self.folder / name).symlink_to(f"..data/{name}")


def run_all(commands):
    for command in commands.strip().splitlines():
        subprocess.run(command.split(), check=True)


def empty_folder(parent, group):
    folder = tempfile.mkdtemp(dir=parent)
    os.chown(folder, 0, group)
    os.chmod(folder, 0o2777)
    return folder


def on_link(ip):
    """The address as `ip address add` takes it. With nodad, an IPv6 address is usable at once."""
    return f"{ip}/64 nodad" if ":" in ip else f"{ip}/24"


class Pod:
    def __init__(self, template, name, ip, folder, secret):
        self.name, self.ip, self.space = name, ip, "pod" + re.split("[.:]", ip)[-1]
        self.host = f"[{ip}]" if ":" in ip else ip
        run_all(f"""
            ip netns add {self.space}
            ip link add eth0 netns {self.space} type veth peer name {self.space}
            ip link set {self.space} master pods up
            ip -n {self.space} address add {on_link(ip)} dev eth0
            ip -n {self.space} link set lo up
            ip -n {self.space} link set eth0 up""")
        self.container = template["spec"]["containers"][0]
        fields = {"metadata.name": name, "status.podIP": ip}
        environment = {entry["name"]: fields[entry["valueFrom"]["fieldRef"]["fieldPath"]] for entry in self.container["env"]}
        arguments = [re.sub(r"\$\((\w+)\)", lambda match: environment[match[1]], text) for text in self.container["args"]]
        user = template["spec"]["securityContext"]
        self.as_user = ["setpriv", "--reuid", str(user["runAsUser"]), "--regid", "0", "--groups", str(user["fsGroup"]),
                        "--no-new-privs", "--bounding-set", "-all"]
        script = 'mount -t tmpfs none /run && mount --bind "$programs" /usr/local/bin'
        volumes = {volume["name"]: volume for volume in template["spec"]["volumes"]}
        for mount in self.container["volumeMounts"]:
            source = secret.folder if "secret" in volumes[mount["name"]] else empty_folder(folder, user["fsGroup"])
            script += f" && mkdir {mount['mountPath']} && mount --bind {source} {mount['mountPath']}"
        if self.container["securityContext"]["readOnlyRootFilesystem"]:
            # In the image, /run and /tmp belong to the root filesystem. "bind" confines the
            # change to the pod's own mounts.
            script += " && mount --bind /tmp /tmp"
            script += "".join(f" && mount -o remount,bind,ro {path}" for path in ("/", "/run", "/tmp"))
        self.log = folder / f"{name}.log"
        self.process = processes.start(
            ["ip", "netns", "exec", self.space, "unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c",
             script + ' && exec "$@"', "sh", *self.as_user, *self.container["command"], *arguments], self.log)

    def crash(self):
        """Ends all processes of the pod at once. Its address is gone, too."""
        os.kill(self.first_process(), signal.SIGKILL)
        self.process.wait()
        run_all(f"ip netns delete {self.space}")

    def first_process(self):
        return int(pathlib.Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().split()[0])

    def execute(self, *command):
        """Like kubectl exec. Returns what it prints."""
        return subprocess.run(["nsenter", "--target", str(self.first_process()), "--mount", "--pid", "--net", *self.as_user, *command],
                              capture_output=True, text=True).stdout

    def get(self, path, port):
        """Returns the status of a GET request, and its text. 0: no connection."""
        try:
            with urllib.request.urlopen(f"http://{self.host}:{port}{path}", timeout=5) as reply:
                return reply.status, reply.read().decode()
        except urllib.error.HTTPError as error:
            return error.code, ""
        except OSError:
            return 0, ""

    def passes(self, probe):
        target = self.container[probe]["httpGet"]
        return self.get(target["path"], target["port"])[0] == 200

    def keys(self):
        return re.findall(r"\b[0-9a-f]{16}\b", self.execute("memberlist-agent", "keys"))

    def alive(self):
        """Returns the addresses of the members that this pod lists, by name."""
        text = self.execute("memberlist-agent", "members")
        return dict(re.findall(r"^(\S+) +(\S+):7946 +alive", text, re.MULTILINE))


def check_restricted(pod):
    """Checks the rules of the Pod Security Standard "restricted" that a pod has to opt in to."""
    for container in pod["containers"]:
        own = container.get("securityContext", {})
        effective = {**pod["securityContext"], **own}
        rules = {"runAsNonRoot": effective.get("runAsNonRoot") is True and effective.get("runAsUser") != 0,
                 "seccompProfile": effective.get("seccompProfile") == {"type": "RuntimeDefault"},
                 "allowPrivilegeEscalation": own.get("allowPrivilegeEscalation") is False,
                 "capabilities": own.get("capabilities") == {"drop": ["ALL"]}}
        broken = [field for field, holds in rules.items() if not holds]
        if broken:
            sys.exit(f'FAILED  the standard "restricted" refuses the container {container["name"]}: {", ".join(broken)}')
    print('ok      the pod meets the standard "restricted"', flush=True)


def run(documents, folder, prefix):
    service, workload = documents
    template, name = workload["spec"]["template"], workload["metadata"]["name"]
    check_restricted(template["spec"])
    secret, hosts = Secret(folder / "secret", template["spec"]["securityContext"]["fsGroup"]), folder / "hosts"
    hosts.touch()
    subprocess.run(["mount", "--bind", hosts, "/etc/hosts"], check=True)
    old, new = (subprocess.check_output(["memberlist-agent", "keygen"], text=True) for _ in range(2))
    secret.write("keys", old)
    pods, addresses = {}, iter(f"{prefix}{number}" for number in range(2, 255))

    def start(number):
        pod = pods[number] = Pod(template, f"{name}-{number}", next(addresses), folder, secret)
        hosts.write_text("".join(f"{other.ip} {service['metadata']['name']}\n" for other in pods.values()))
        return pod

    def all_agree():
        expected = {pod.name: pod.host for pod in pods.values()}
        return all(pod.alive() == expected for pod in pods.values())

    for number in range(workload["spec"]["replicas"]):
        start(number)
    wait_until("all pods become ready", lambda: all(pod.passes("readinessProbe") for pod in pods.values()))
    wait_until("all pods are live", lambda: all(pod.passes("livenessProbe") for pod in pods.values()))
    wait_until("all pods list each other", all_agree)
    wait_until("kubectl port-forward reaches the status page", lambda: "<title>" in pods[0].execute("curl", "-s", "http://127.0.0.1:8080/"))

    for step, keys in ("add the new key", old + new), ("use it", new + old), ("remove the old one", new):
        secret.write("keys", keys)
        for pod in pods.values():
            pod.execute("sh", "-c", "kill -HUP 1")
        wait_until(f"all pods have the keys after the step: {step}",
                   lambda: len({tuple(pod.keys()) for pod in pods.values()}) == 1 and len(pods[0].keys()) == keys.count("\n"))
    wait_until("they still list each other", all_agree)

    pods[2].crash()
    start(2)
    wait_until("a pod that crashed returns with another address", all_agree)
    wait_until("it becomes ready", lambda: pods[2].passes("readinessProbe"))

    stopped = pods.pop(1)
    if "lifecycle" in stopped.container:
        sys.exit("FAILED  the manifest has a hook, which can make a clean stop exit with 1")
    os.kill(stopped.first_process(), signal.SIGTERM)
    code = stopped.process.wait(10)
    if code != 0:
        sys.exit(f"FAILED  after SIGTERM, the agent exits with {code}")
    wait_until("SIGTERM lets a pod leave, and exit with 0", lambda: 'node_state="left"} 1' in pods[0].get("/metrics", 8080)[1], 5)
    wait_until("the others stay", all_agree)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--bin", required=True)
    parser.add_argument("--ipv6", action="store_true", help="the pods have only IPv6 addresses")
    options = parser.parse_args()
    try:
        import yaml
    except ImportError:
        print("\n*** SKIPPED: no PyYAML; scripts/bootstrap guide installs python3-yaml ***\n")
        return 77
    network.enter()
    if options.ipv6 and not os.path.exists("/proc/net/if_inet6"):
        print("\n*** SKIPPED: no IPv6 ***\n")
        return 77
    prefix = "fd00::" if options.ipv6 else "10.0.0."
    run_all(f"""
        mount -t tmpfs none /run
        ip link add pods type bridge
        ip address add {on_link(prefix + '1')} dev pods
        ip link set pods up""")
    os.environ.pop("MEMBERLIST_SOCKET_DIR", None)
    os.environ["programs"] = os.path.abspath(options.bin)
    os.environ["PATH"] = f"{os.environ['programs']}:/usr/local/bin:{os.environ['PATH']}"
    with tempfile.TemporaryDirectory(prefix="pods.") as folder:
        try:
            run(list(yaml.safe_load_all(MANIFEST.read_text())), pathlib.Path(folder), prefix)
        except BaseException:
            for log in sorted(pathlib.Path(folder).glob("*.log")):
                print(f"--- {log.name}\n{log.read_text()[-2000:]}")
            raise
    return 0


if __name__ == "__main__":
    sys.exit(main())
