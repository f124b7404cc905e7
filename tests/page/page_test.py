#!/usr/bin/env python3
"""page_test.py [--bin BIN] [--images FOLDER] [--entries N] TEST

Opens the status page in headless Chromium. BIN holds memberlist-agent and, for a mixed cluster, go-peer. --images
writes screenshots.

Tests:
  cluster   a real cluster of C++ and Go nodes; its images are those of the README
  serf      a real cluster of agents with --serf
  tables    real agents with 12 entries and with many; setting 50,000 takes two minutes
  outages   an agent that stalls, and one that restarts
  changes   members that fail, return, join and are removed while the page is in use; many tabs
  texts     long, binary and invisible names, tags and metadata
  sizes     3, 300 and 5,000 members of a fake agent; images in both themes, and as on a phone
"""
import argparse
import json
import pathlib
import random
import signal
import socket
import subprocess
import sys
import time
import urllib.parse

import fake_agent
import model
import tables
import truth
from browser import Browser, find_chromium
from cluster import LIMIT, Cluster

HOSTILE_NAME = "<img src=x onerror=document.title='attacked'>"
KEY = "AAECAwQFBgcICQoLDA0ODw=="
FOLLOWERS_MAX = 64  # of an agent's events
SHOWN_ROWS = ".view .row:not([hidden])"


def row(name):
    """A JavaScript expression: the text of a member's row, or undefined."""
    return (f"[...document.querySelectorAll('{SHOWN_ROWS}')]"
            f".find(row => row.querySelector('.name').textContent === {json.dumps(name)})?.innerText")


def shows(browser, what, condition):
    browser.wait_for(what, condition)
    print(f"ok: {what}", flush=True)


def leads_with(browser, text, group):
    shows(browser, f"the page leads with '{text}'",
          f"(h1 => h1.textContent === {json.dumps(text)} && h1.dataset.group === '{group}')(document.querySelector('h1'))"
          f" && document.title.startsWith({json.dumps(text)})")


def describes_the_agent(browser, program, label, encryption):
    version = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout.split()[-1]
    facts = json.dumps([label, encryption, f"version {version}"])
    shows(browser, "it shows label, encryption and version",
          f"[...document.querySelectorAll('.facts li')].slice(1).map(item => item.innerText).join() === {facts}.join()")
    shows(browser, "only this node is marked",
          f"[...document.querySelectorAll('{SHOWN_ROWS} .name')]"
          ".filter(name => getComputedStyle(name, '::after').content.includes('this node'))"
          ".map(name => name.textContent).join() === 'cpp-1'")


def every_state_has_its_sentence(browser):
    for alive, suspect, failed, expected in [
            (5, 0, 0, "alive: All 5 members are alive"), (2, 0, 0, "alive: Both members are alive"),
            (1, 0, 0, "alive: 1 member is alive"), (0, 0, 0, "left: This node has left the cluster"),
            (4, 1, 0, "suspect: 1 of 5 members is suspected"), (3, 2, 0, "suspect: 2 of 5 members are suspected"),
            (4, 0, 1, "failed: 1 of 5 members failed"), (997, 1, 2, "failed: 2 of 1,000 members failed, 1 is suspected")]:
        counts = json.dumps({"alive": alive, "suspect": suspect, "failed": failed, "left": 3})
        said = browser.evaluate(f"import('./summary.js').then(({{clusterState}}) => clusterState(name => ({counts})[name]))")
        assert f"{said['group']}: {said['text']}" == expected, f"{counts} is {said}"
    print("ok: every state of a cluster has its sentence", flush=True)


def a_phone_shows_what_matters(browser):
    browser.show(390, 664)
    shows(browser, "a phone shows the state, the latest event and a member without scrolling",
          f"['h1', '#feed li', '{SHOWN_ROWS}[aria-rowindex=\"2\"]'].every(part => "
          "(box => box.height > 0 && box.top >= 0 && box.bottom + scrollY <= 664)"
          "(document.querySelector(part).getBoundingClientRect())) && document.documentElement.scrollWidth <= 390")
    browser.show(1440, 900)


def random_network():
    return f"127.{random.randrange(128, 250)}.{random.randrange(250)}"


def members_appear(browser, cluster):
    browser.open(cluster.url)
    shows(browser, "all members are listed", f"document.querySelectorAll('{SHOWN_ROWS}').length === {len(cluster.nodes)}")
    shows(browser, "members have round-trip times", f"/ ms/.test({row('cpp-2')})")
    shows(browser, "the page follows the agent's events", "document.querySelector('#connection').textContent === 'live'")


def a_failure_shows_everywhere(browser, cluster):
    cluster.stop("go-2")
    shows(browser, "the row of a killed node says that it failed", f"/failed/.test({row('go-2')})")
    shows(browser, "the events say so, too", "/go-2 failed/.test(document.querySelector('#feed').innerText)")
    shows(browser, "they say who suspected it", "/go-2 is suspected by /.test(document.querySelector('#feed').innerText)")
    timeline = ("[...document.querySelectorAll('.lanes li')].some(lane => lane.innerText.includes('go-2') &&"
                " lane.querySelector('.track :last-child[data-group=failed]'))")
    shows(browser, "the timeline shows it", timeline)
    lane = "[...document.querySelectorAll('.lane')].find(lane => lane.innerText.includes('go-2'))"
    accused = "/is suspected by (cpp|go)-\\d/.test(document.querySelector('dialog[open] .feed')?.innerText)"
    browser.evaluate(f"{lane}.click()")
    shows(browser, "a click there opens its history, which says who suspected it", accused)
    browser.press("Escape")
    shows(browser, "Escape closes it", "!document.querySelector('dialog').open")
    browser.evaluate(f"{lane}.focus()")
    browser.press("Enter", "\r")
    shows(browser, "Enter opens it, too", accused)
    browser.press("Escape")
    browser.open(cluster.url)
    shows(browser, "the failed node is still listed when the page is loaded again", f"/failed/.test({row('go-2')})")
    shows(browser, "and still in the timeline", timeline)


def text_is_never_markup(browser, cluster):
    cluster.start(HOSTILE_NAME, "--meta", HOSTILE_NAME)
    shows(browser, "a name with markup is shown as text", row(HOSTILE_NAME))
    shows(browser, "it is text in the events, too",
          f"document.querySelector('#feed').innerText.includes({json.dumps(HOSTILE_NAME)})")
    assert browser.evaluate("document.title") != "attacked"
    assert browser.evaluate("document.querySelectorAll('img').length") == 0


def tables_are_shown_as_text(browser, cluster):
    subprocess.run([cluster.programs / "memberlist-agent", "table", "set", *[HOSTILE_NAME] * 3,
                    "--control", cluster.control("cpp-1")], check=True)
    shows(browser, "a table's name, key and value are shown as text",
          f"document.querySelector('.tables:not([hidden])')?.innerText.split({json.dumps(HOSTILE_NAME)}).length === 4")
    assert browser.evaluate("document.querySelectorAll('img').length") == 0


def the_keyboard_suffices(browser):
    browser.press("/", "/")
    assert browser.evaluate("document.activeElement.id") == "filter"
    browser.call("Input.insertText", text="cpp-2")
    shows(browser, "the filter leaves one row", f"document.querySelectorAll('{SHOWN_ROWS}').length === 1")
    browser.evaluate("document.querySelector('.grid').focus()")
    browser.press("Enter")
    shows(browser, "Enter opens the member", "document.querySelector('dialog[open] h2')?.textContent === 'cpp-2'")
    # Asks again until that member, too, has heard of all others.
    shows(browser, "a member can be asked whom it sees", """(() => {
        const text = document.querySelector('dialog').innerText;
        if (!text.includes('Asking')) document.querySelector('dialog > button').click();
        return text.includes('lists the same');
    })()""")
    browser.press("Escape")
    shows(browser, "Escape closes it", "!document.querySelector('dialog').open")
    browser.evaluate("document.querySelector('#filter').value = ''; "
                     "document.querySelector('#filter').dispatchEvent(new Event('input'))")


def nothing_comes_from_elsewhere(browser, cluster):
    foreign = [url for url in browser.requests if not url.startswith(cluster.url)]
    assert not foreign, f"the page loads {foreign}"
    assert not browser.errors, "\n".join(browser.errors)


def follow_in_all_places(url):
    """Takes the places of all clients that may follow events, also one that another client is about to leave."""
    address = urllib.parse.urlsplit(url)
    followers = []
    deadline = time.monotonic() + LIMIT
    while len(followers) < FOLLOWERS_MAX:
        assert time.monotonic() < deadline, f"the agent accepts only {len(followers)} followers"
        follower = socket.create_connection((address.hostname, address.port), LIMIT)
        follower.sendall(b"GET /v1/events HTTP/1.1\r\nHost: localhost\r\n\r\n")
        if follower.recv(12, socket.MSG_WAITALL) == b"HTTP/1.1 200":
            followers.append(follower)
        else:
            follower.close()
            time.sleep(0.1)
    return followers


def the_page_says_what_it_gets(browser, cluster):
    """Last, because the browser reports what it cannot load as errors."""
    browser.open("about:blank")
    followers = follow_in_all_places(cluster.url)
    browser.open(cluster.url)
    shows(browser, "the page says if it gets no events",
          "document.querySelector('#connection').textContent === 'live, without events'")
    for follower in followers:
        follower.close()
    shows(browser, "it follows events as soon as it can",
          "document.querySelector('#connection').textContent === 'live'")
    cluster.stop("cpp-1")
    shows(browser, "it says when the agent has gone", "document.querySelector('#connection').textContent === 'offline'")
    leads_with(browser, "The agent does not answer", "left")


def take_images(browser, cluster, folder):
    """For the README and docs/agent.md."""
    tables.register_services([cluster.control(f"cpp-{number}") for number in (1, 2, 3)])
    tables.says(browser, "caught up 12 entries")
    browser.wait_for("the charts have some points",
                     "document.querySelector('.plot path').getAttribute('d')?.split('L').length > 45")
    for theme in ("light", "dark"):
        browser.show(1280, 880, theme)
        browser.screenshot(folder / f"page-{theme}.png")
    browser.show(1440, 900)


def test_cluster(options, browser):
    with Cluster(options.bin, random_network()) as cluster:
        if not cluster.has_go:
            print("*** NO go-peer: ALL NODES ARE C++ ***")
        for number in (1, 2, 3):
            cluster.start(f"go-{number}", "--meta", "role=db", is_go=True)
            cluster.start(f"cpp-{number + 1}", "--meta", "role=web", "--control", cluster.control(f"cpp-{number + 1}"))
        members_appear(browser, cluster)
        leads_with(browser, "All 7 members are alive", "alive")
        describes_the_agent(browser, options.bin / "memberlist-agent", "no label", "not encrypted")
        cluster.stop("cpp-4", signal.SIGTERM)
        shows(browser, "a node that left is listed as left", f"/left/.test({row('cpp-4')})")
        a_failure_shows_everywhere(browser, cluster)
        leads_with(browser, "1 of 6 members failed", "failed")
        a_phone_shows_what_matters(browser)
        assert browser.evaluate("document.querySelector('.tables').hidden")
        if options.images:
            take_images(browser, cluster, options.images)
        text_is_never_markup(browser, cluster)
        the_keyboard_suffices(browser)
        tables_are_shown_as_text(browser, cluster)
        nothing_comes_from_elsewhere(browser, cluster)
        the_page_says_what_it_gets(browser, cluster)


def test_serf(options, browser):
    with Cluster(options.bin, random_network(), "--serf", "--label", HOSTILE_NAME, "--encrypt", KEY) as cluster:
        for number in (2, 3):
            cluster.start(f"cpp-{number}", "--tag", f"role={HOSTILE_NAME}")
        browser.open(cluster.url)
        shows(browser, "tags are shown as text", f"({row('cpp-2')})?.includes({json.dumps('role=' + HOSTILE_NAME)})")
        shows(browser, "members have round-trip times", f"/ ms/.test({row('cpp-2')})")
        browser.open(cluster.url)  # coordinates are asked for once a minute
        shows(browser, "round-trip times between all members are known",
              "/^Between all members/.test(document.querySelector('.caption').textContent)")
        leads_with(browser, "All 3 members are alive", "alive")
        describes_the_agent(browser, options.bin / "memberlist-agent", f"label {HOSTILE_NAME}", "encrypted")
        assert browser.evaluate("document.querySelectorAll('img').length") == 0
        cluster.stop("cpp-3")
        leads_with(browser, "1 of 3 members failed", "failed")
        a_phone_shows_what_matters(browser)
        shows(browser, "a killed node fails", f"/failed/.test({row('cpp-3')})")
        shows(browser, "the events say so, too", "/cpp-3 failed/.test(document.querySelector('#feed').innerText)")
        shows(browser, "they say who suspected it", "/cpp-3 is suspected by /.test(document.querySelector('#feed').innerText)")
        nothing_comes_from_elsewhere(browser, cluster)
        assert not [url for url in browser.requests if "/v1/table" in url], "the page asks an agent with --serf for tables"


def all_changes_can_be_reached(browser):
    """The fake agent reports changes of 30 members, and 7 events that it no longer has."""
    lanes = browser.wait_for("there is a line for each of eight members",
                             "(lanes => lanes.length === 8 && lanes.map(lane => lane.innerText))"
                             "([...document.querySelectorAll('.lanes li:not([hidden]) .lane-name')])")
    browser.evaluate("document.querySelector('#filter').value = 'nobody'; "
                     "document.querySelector('#filter').dispatchEvent(new Event('input')); "
                     "document.querySelector('.axis button').click()")
    shows(browser, "the others are in the table, the latest change first",
          "document.querySelector('.headings .changed').getAttribute('aria-sort') === 'ascending' && "
          f"document.querySelectorAll('{SHOWN_ROWS}').length > 8")
    seen = set()
    for _ in range(len(lanes) + 1):
        browser.press("Enter")
        seen.add(browser.wait_for("Enter opens a member with its history",
                                  "document.querySelector('dialog[open] .feed li') && "
                                  "document.querySelector('dialog[open] h2').textContent"))
        browser.press("Escape")
        browser.press("ArrowDown")
    assert len(seen) > len(lanes), f"only these have a history: {seen}"
    print("ok: more members have a history than lines", flush=True)
    assert not browser.evaluate("document.querySelector('#feed').innerText.includes('missed')"), "a new page has missed events"
    browser.evaluate("document.querySelector('.headings .name button').click(); document.activeElement.blur()")


def all_members_can_be_reached(browser, size):
    shows(browser, f"{size} members are counted",
          f"document.querySelector('.states b').textContent.replace(',', '') === '{size}'")
    rows = browser.evaluate("document.querySelectorAll('.view .row').length")
    assert rows < 100, f"the table has {rows} rows, not only those in view"
    browser.evaluate("document.querySelector('.grid').focus()")
    browser.press("End")
    shows(browser, "the last one can be reached with a key",
          f"document.querySelector('{SHOWN_ROWS}.active')?.getAttribute('aria-rowindex') === '{size + 1}'")
    browser.press("Home")
    browser.evaluate("document.activeElement.blur()")


def the_legend_shows_the_whole_scale(browser):
    """The colors span at least a factor of two, even if all members are about equally far away."""
    shows(browser, "the legend of the round trips spans a factor of two",
          "(ends => parseFloat(ends.at(-1).textContent) >= 1.9 * parseFloat(ends[0].textContent))([...document.querySelector('.legend').children])")


def test_sizes(options, browser):
    for size, has_serf in [(3, False), (300, False), (300, True), (5000, False)]:
        server = fake_agent.serve(size, has_serf)
        browser.open("http://{}:{}/".format(*server.server_address))
        all_members_can_be_reached(browser, size)
        the_legend_shows_the_whole_scale(browser)
        a_phone_shows_what_matters(browser)
        if size == 3:
            every_state_has_its_sentence(browser)
            model.check(browser)
        if size > 8:
            all_changes_can_be_reached(browser)
        for width, height, theme in [(1280, 860, "light"), (1280, 860, "dark"), (390, 780, "light")]:
            browser.show(width, height, theme)
            too_wide = browser.evaluate("document.documentElement.scrollWidth") - width
            assert too_wide <= 0, f"with {size} members, the page is {too_wide} pixels wider than a screen of {width}"
            if options.images:
                kind = "serf-" if has_serf else ""
                browser.screenshot(options.images / f"{kind}{size}-{width}-{theme}.png")
        browser.show(1440, 900)
        assert not browser.errors, "\n".join(browser.errors)
        server.shutdown()


def test_tables(options, browser):
    # No member fails, however long it is paused.
    with Cluster(options.bin, random_network(), "--suspicion-mult", "100") as cluster:
        tables.check(browser, cluster, options.entries, options.images)


def with_clusters(check):
    return lambda options, browser: check(browser, lambda *flags: Cluster(options.bin, random_network(), *flags))


TESTS = {"cluster": test_cluster, "serf": test_serf, "sizes": test_sizes, "tables": test_tables,
         "outages": with_clusters(truth.outages), "changes": with_clusters(truth.changes), "texts": with_clusters(truth.texts)}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--bin", type=pathlib.Path, default="build/dev/bin")
    parser.add_argument("--images", type=pathlib.Path)
    parser.add_argument("--entries", type=int, default=1000, help="of the large table; at least 1000")
    parser.add_argument("test", choices=TESTS)
    options = parser.parse_args()
    program = find_chromium()
    if program is None:
        print("SKIPPED: there is no Chromium; scripts/bootstrap --ci installs it")
        return 77
    if options.images:
        options.images.mkdir(parents=True, exist_ok=True)
    try:
        with Browser(program) as browser:
            TESTS[options.test](options, browser)
    except AssertionError as failure:
        print(f"FAIL: {failure}")
        return 1
    # ctest hides the output of a test that passes.
    if options.test == "cluster" and not (options.bin / "go-peer").exists():
        print("SKIPPED: there is no go-peer; the page passed with C++ nodes only")
        return 77
    print("PASS")
    return 0


if __name__ == "__main__":
    sys.exit(main())
