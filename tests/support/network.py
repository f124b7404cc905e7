"""A network with nothing but loopback, for tests that need fixed ports and addresses."""
import os
import subprocess
import sys


def enter():
    """Runs the script again in namespaces of its own. All their processes end with it. Skips the test if that is not permitted."""
    if os.environ.pop("inside_network", ""):
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        return
    space = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if subprocess.run([*space, "true"], stderr=subprocess.DEVNULL).returncode:
        print("\n*** SKIPPED: no namespaces; this needs root ***\n")
        sys.exit(77)
    os.environ["inside_network"] = "yes"
    os.execvp(space[0], [*space, sys.executable, "-B", *sys.argv])
