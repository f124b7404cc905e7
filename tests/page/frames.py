#!/usr/bin/env python3
"""frames.py

Measures how smoothly the list of 5,000 members scrolls. Fails if fewer than 95 % of the frames take less than 16 ms.
No test runs it, because the result depends on what else the machine does.
"""
import argparse
import json
import sys

import fake_agent
from browser import Browser, find_chromium

MEMBERS = 5000
LIMIT_MS = 16
PART = 0.95

# Scrolls for five seconds, down and up again, as fast as people do with a wheel: about 150 rows per
# second. Returns how long each frame took.
SCROLL = """
new Promise(resolve => {
    const view = document.querySelector(".view");
    const frames = [];
    const begin = performance.now();
    let last = begin;
    const step = now => {
        frames.push(now - last);
        last = now;
        const part = (now - begin) / 5000;
        if (part >= 1) return resolve(frames.slice(1));
        view.scrollTop = 7500 * Math.sin(part * Math.PI) ** 2;
        requestAnimationFrame(step);
    };
    requestAnimationFrame(step);
})
"""


def main():
    argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter).parse_args()
    program = find_chromium()
    if program is None:
        sys.exit("there is no Chromium; scripts/bootstrap --ci installs it")
    server = fake_agent.serve(MEMBERS)
    # Without a limit on the frame rate, the time between two frames is what a frame costs.
    with Browser(program, "--disable-frame-rate-limit", "--disable-gpu-vsync") as browser:
        browser.open("http://{}:{}/".format(*server.server_address))
        browser.wait_for("there are rows", "document.querySelector('#row-0[aria-rowindex]') !== null")
        frames = sorted(browser.evaluate(SCROLL))
    server.shutdown()
    figures = {f"{percent} %": round(frames[len(frames) * percent // 100], 1) for percent in (50, 95, 99)}
    smooth = sum(frame < LIMIT_MS for frame in frames) / len(frames)
    print(f"{len(frames)} frames with {MEMBERS} members, milliseconds: {json.dumps(figures)}; "
          f"{smooth:.1%} took less than {LIMIT_MS} ms")
    return smooth < PART


if __name__ == "__main__":
    sys.exit(main())
