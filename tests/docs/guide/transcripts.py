#!/usr/bin/env python3
"""transcripts.py --bin BIN [--write] [PAGE...]

Runs the commands in the pages of docs/guide, and compares what they print with the page. Each page has a shell, a folder and a network of
its own, so the commands can use the ports and addresses that readers would use. Needs root, for the network.

    ```console
    $ memberlist-agent members        runs the command; the lines below it must equal its output
    ...                               stands for any number of lines
    ```

To show output without its commands, put them into a comment above. The last one prints the output:

    <!-- console
    memberlist-agent --name a --encrypt wrong >a.log 2>&1
    cat a.log
    -->
    ```text

A command that only looks is repeated for up to a minute, until its output is as expected. If it is not the last one in a comment, any
output will do. Times, durations, incarnations, random ports, keys and fingerprints may differ, and so may the width of columns. ./NAME runs the
program of that name in examples/. If it uses the network in memory, its durations depend only on random draws, and must be
within a factor of two of those in the page.

After starting a node in the background, the next command waits until it listens. After `kill -TERM` or `kill -KILL`, it waits until
the job has ended.

Transcripts that the guide does not show are in transcripts/NAME.txt, in the same format. If the guide has a page NAME.md, each block of
`text` there must also stand in that file.

--write: write the output into the pages where it differs
"""
import argparse
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
import network
import processes

PROJECT = pathlib.Path(__file__).resolve().parents[3]
GUIDE = PROJECT / "docs/guide"
UNSHOWN = PROJECT / "tests/docs/guide/transcripts"
QUOTED = re.compile(r"^```text\n.*?^```$", re.MULTILINE | re.DOTALL)
SHOWN = re.compile(r"(?<=^```console\n).*?(?=^```$)", re.MULTILINE | re.DOTALL)
HIDDEN = re.compile(r"(^<!-- console\n(.*?)-->\n```text\n)(.*?)(?=^```$)", re.MULTILINE | re.DOTALL)
LOOKS = re.compile(r"(cat|grep|tail|curl -s|memberlist-agent (members|stats|keys|doctor|compare) |memberlist-debug-members|memberlist-debug-ping|serf members)")
# It fails without effect until the agent lists the receiver.
SENDS = re.compile(r"memberlist-agent send ")
SECONDS = 60
VARIES = [(r"(?<=alive) +\d+\b", " INCARNATION"),  # comes from the clock
          (r"\bmembers=\d+", "MEMBERS"),  # members come in any order
          (r"\d{4}/\d\d/\d\d", "DATE"), (r"\d\d:\d\d:\d\d(\.\d+)?", "TIME"), (r"\b[0-9a-f]{16}\b", "FINGERPRINT"),
          (r"[\w+/]{43}=", "KEY"), (r"\b\d+m\d+\.\d+s\b", "TIME USED"),
          (r":(3[2-9]|[45]\d|6[0-5])\d{3}\b", ":PORT"), (r"[ \t]+", " ")]
DURATION = (r"\b(\d+m)?\d+(\.\d+)? ?(ns|µs|ms|s)\b", "DURATION")
SIMULATED = re.compile(r"\b(\d+) s\b")
FACTOR = 2
END = "--- end of output ---"


class Shell:
    """A bash in a folder of its own."""

    def __init__(self, programs):
        self.folder = tempfile.mkdtemp(prefix="transcript.")
        for program in programs.glob("example_*"):
            os.symlink(program, f"{self.folder}/{program.name.removeprefix('example_')}")
        environment = processes.ENVIRONMENT | {"PATH": f"{programs}:{PROJECT}/build:{os.environ['PATH']}"}
        self.process = subprocess.Popen(["bash"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True,
                                        cwd=self.folder, env=environment, start_new_session=True)

    def run(self, command):
        signal.alarm(2 * SECONDS)
        self.process.stdin.write(f"{{ {command}\n}} 2>&1 </dev/null\nprintf '\\n{END}\\n'\n")
        self.process.stdin.flush()
        output = ""
        while not output.endswith(END + "\n"):
            line = self.process.stdout.readline()
            if not line:
                raise RuntimeError(f"the shell ended at: {command}")
            output += line
        signal.alarm(0)
        output = output.removesuffix(f"\n{END}\n").removesuffix("\n")
        return output and output + "\n"

    def wait_until(self, condition: str) -> None:
        """Waits until this shell command succeeds."""
        command = f"if {{ {condition}; }} >/dev/null 2>&1; then echo yes; fi"
        processes.wait_until(condition, lambda: self.run(command).endswith("yes\n"), SECONDS, pause=0.05)

    def run_and_wait(self, command: str) -> str:
        """Also waits for what has happened by the time that a reader types the next command."""
        killed = re.match(r"kill -(?:TERM|KILL) (%\d+)$", command)
        job = killed and self.run(f"jobs -p {killed[1]}").strip()
        output = self.run(command)
        if job:
            self.wait_until(f"! kill -0 {job}")
        elif command.rstrip().endswith("&"):
            control = re.search(r"--control (\S+)", command)
            protocol = "t" if re.search("dskit|tls", command) else "u"
            listens = f'ss -Hl{protocol}np | grep "pid=$!,"' + (f" && test -S {control[1]}" if control else "")
            self.wait_until(f"! kill -0 $! || {{ {listens}; }}")
        return output

    def close(self):
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        shutil.rmtree(self.folder)


def has_virtual_time(command):
    """Whether it runs an example that uses the network in memory."""
    program = re.search(r"\./(\w+)", command)
    source = PROJECT / f"examples/{program[1]}.cpp" if program else None
    return bool(source) and source.exists() and "/testing.hpp" in source.read_text()


def matches(command, output, expected):
    """Whether they are equal, apart from what differs between runs."""
    if has_virtual_time(command):
        pairs = zip(map(int, SIMULATED.findall(output)), map(int, SIMULATED.findall(expected)))
        if any(max(pair) > FACTOR * min(pair) for pair in pairs):
            return False
    for pattern, name in [*VARIES, DURATION]:
        output, expected = re.sub(pattern, name, output), re.sub(pattern, name, expected)
    lines = ["(?:.*\n)*" if line.strip() == "..." else re.escape(line.strip()) + "\n" for line in expected.splitlines()]
    return re.fullmatch("".join(lines), "".join(line.strip() + "\n" for line in output.splitlines())) is not None


def steps(transcript):
    """Yields each command and its expected output."""
    for text in re.split(r"^\$ ", transcript, flags=re.MULTILINE)[1:]:
        command = re.match(r"(.*\\\n)*.*\n?", text)[0]
        yield command, text[len(command):]


class Page:
    def __init__(self, path, programs):
        self.path, self.shell, self.commands, self.wrong = path, Shell(programs), 0, 0

    def repeat(self, command, is_expected):
        """Runs a command, and again if it only looks, until its output is as expected. Returns the last output."""
        deadline = time.monotonic() + SECONDS
        while True:
            output = self.shell.run_and_wait(command)
            if is_expected(output) or not (LOOKS.match(command) or SENDS.match(command)) or time.monotonic() > deadline:
                return output
            time.sleep(0.2)

    def output(self, command, expected):
        """Runs a command, and returns its output, or `expected` if that is equivalent."""
        self.commands += 1
        is_new = not expected and LOOKS.match(command)
        output = self.repeat(command, lambda output: output if is_new else matches(command, output, expected))
        if matches(command, output, expected):
            return expected
        self.wrong += 1
        print(f"{self.path.name}: $ {command.rstrip()}\nprints\n{output}instead of\n{expected}")
        return output

    def replay(self, block):
        if block[0].startswith("<!--"):
            *before, last = re.findall(r"(?:.*\\\n)*.+\n", block[2])
            for command in before:
                self.repeat(command, lambda output: output)
            return block[1] + self.output(last, block[3])
        return "".join(f"$ {command}{self.output(command, expected)}" for command, expected in steps(block[0]))

    def run(self):
        """Returns the page with the output of this run."""
        try:
            return re.sub(f"{HIDDEN.pattern}|{SHOWN.pattern}", self.replay, self.path.read_text(), flags=SHOWN.flags)
        finally:
            self.shell.close()


def count_untested_quotes(transcript: pathlib.Path) -> int:
    """Prints and counts the output that the guide's page of the same name quotes, and that the transcript lacks."""
    page = GUIDE / f"{transcript.stem}.md"
    quotes = QUOTED.findall(page.read_text()) if page.exists() else []
    untested = [quote for quote in quotes if quote not in transcript.read_text()]
    for quote in untested:
        print(f"{page.name} quotes output that is not in {transcript.name}:\n{quote}")
    return len(untested)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, required=True)
    parser.add_argument("--write", action="store_true")
    parser.add_argument("pages", nargs="*", metavar="PAGE")
    options = parser.parse_args()
    network.enter()
    wrong = commands = skipped = 0
    named = [(GUIDE if name.endswith(".md") else UNSHOWN) / name for name in options.pages]
    for path in named or sorted([*GUIDE.glob("*.md"), *UNSHOWN.glob("*.txt")]):
        text = path.read_text()
        if not all((options.bin / name).exists() for name in re.findall(r"^\$ (serf|go-peer) ", text, re.MULTILINE)):
            print(f"\n*** SKIPPED: {path.name}: no Go programs. Install Go 1.26 or later and build again ***\n")
            skipped += 1
            continue
        page = Page(path, options.bin.resolve())
        replayed = page.run()
        print(f"{path.name}: {page.commands} commands, {page.wrong} with other output")
        if options.write:
            path.write_text(replayed)
        wrong, commands = wrong + page.wrong + count_untested_quotes(path), commands + page.commands
    return 77 if skipped and not commands else 1 if wrong or not commands else 0


if __name__ == "__main__":
    sys.exit(main())
