"""The status page shows nothing false: beside an agent that stalls or restarts, while members change, and with any text."""
import json
import os
import signal
import subprocess
import urllib.parse

from cluster import Node

ROWS = "[...document.querySelectorAll('.view .row:not([hidden])')]"
LANES = "[...document.querySelectorAll('.lanes li:not([hidden])')]"
HEADLINE = "document.querySelector('h1').textContent"
CONNECTION = "document.querySelector('#connection').textContent"
DETAIL = "document.querySelector('dialog[open]')?.innerText"
IS_DIMMED = "getComputedStyle(document.querySelector('.members')).filter.includes('grayscale')"
IS_DATED = "/state of \\d+:\\d\\d:\\d\\d/.test(document.querySelector('#stale').innerText)"
RECORD_PAUSES = """{
    const original = window.setTimeout;
    window.pauses = [];
    window.setTimeout = (task, pause) => (pauses.push(pause), original(task, pause));
}"""


def row(label):
    return f"{ROWS}.find(row => row.querySelector('.name').textContent === {json.dumps(label)})"


def lane(label):
    """The groups of the parts of that member's line, such as "alive suspect failed"."""
    found = f"{LANES}.find(lane => lane.querySelector('.lane-name').textContent === {json.dumps(label)})"
    return f"[...{found}.querySelectorAll('.track span')].map(part => part.dataset.group).join(' ')"


def shows(browser, what, condition):
    browser.wait_for(what, condition)
    print(f"ok: {what}", flush=True)


def open_page(browser, cluster):
    browser.open(cluster.url)
    browser.wait_for("all members are alive", f"{ROWS}.filter(row => row.dataset.group === 'alive').length === {len(cluster.nodes)}")


def open_detail(browser, label):
    browser.wait_for(f"{label} can be opened", f"({row(label)}.click(), true)")


def command(cluster, *words):
    return subprocess.run([cluster.programs / "memberlist-agent", *words, "--control", cluster.control("cpp-1")],
                          check=True, capture_output=True, text=True).stdout


def restart(cluster, old, *options):
    """Starts a node at the address of one that has been stopped."""
    seed = next(iter(cluster.nodes.values())).address
    cluster.nodes[old.name] = Node(cluster.programs / "memberlist-agent", old.name, old.address.split(":")[0],
                                   "--join", seed, *options, *cluster.options)


def a_stall_shows_and_delays_nothing_later(browser, cluster):
    browser.call("Page.addScriptToEvaluateOnNewDocument", source=RECORD_PAUSES)
    open_page(browser, cluster)
    agent = cluster.nodes["cpp-1"].process
    # Somebody sets the clock back.
    browser.evaluate("(now => Date.now = () => now() - 600000)(Date.now), null")
    agent.send_signal(signal.SIGSTOP)
    shows(browser, "a stalled agent is not live", f"{CONNECTION} === 'offline' && {IS_DIMMED} && {IS_DATED}")
    # Its event hurries the list after the stall.
    cluster.start("cpp-9", "--join", cluster.nodes["cpp-2"].address)
    agent.send_signal(signal.SIGCONT)
    shows(browser, "the page is live again", f"{CONNECTION} === 'live' && !{IS_DIMMED} && !{IS_DATED} && !!{row('cpp-9')}")
    shows(browser, "the timeline has a gap for the stall", f"/unknown.* alive$/.test({lane('cpp-2')})")
    cluster.stop("cpp-9")
    shows(browser, "a later failure shows", f"{row('cpp-9')}.dataset.group === 'failed'")
    assert browser.evaluate("Math.max(...pauses)") <= 2000, "the stall has made a pause long"


def an_outage_leaves_a_gap(browser, cluster):
    open_detail(browser, "cpp-2")
    agent = cluster.nodes["cpp-1"]
    cluster.stop("cpp-1")
    shows(browser, "what is stale is dimmed and dated, also in a detail",
          f"{IS_DIMMED} && {IS_DATED} && {DETAIL}.includes('Not up to date') && document.querySelector('dialog > button').disabled")
    # As a click does that comes before the page has noticed.
    browser.evaluate("(button => { button.disabled = false; button.click(); })(document.querySelector('dialog > button'))")
    shows(browser, "a comparison does not blame the member", f"{DETAIL}.includes('the member could not be asked')")
    browser.press("Escape")
    shows(browser, "the lanes end where the agent was lost", f"/alive unknown$/.test({lane('cpp-3')})")
    browser.evaluate(f"""window.seen = new Set();
        new MutationObserver(() => seen.add({HEADLINE} + {ROWS}.some(row => row.innerText.includes('cpp-3') && row.dataset.group === 'alive')))
            .observe(document.querySelector('h1'), {{childList: true}})""")
    cluster.stop("cpp-3", signal.SIGTERM)
    restart(cluster, agent, "--http", urllib.parse.urlsplit(cluster.url).netloc)
    shows(browser, "the restarted agent's list is shown", f"{HEADLINE} === 'Both members are alive'")
    shows(browser, "the lane of a member that went meanwhile does not stay alive", f"/unknown (none|left)$/.test({lane('cpp-3')})")
    shows(browser, "the other lanes go on after the gap", f"/unknown.* alive$/.test({lane('cpp-2')})")
    stale = [text for text in browser.evaluate("[...seen]") if "member" in text and "Waiting" not in text and text.endswith("true")]
    assert not stale, f"a summary came before a fresh list: {stale}"
    shows(browser, "the events go on", "document.querySelector('#feed').innerText.includes('The agent has restarted')")


def outages(browser, make_cluster):
    with make_cluster() as cluster:
        for name in ("cpp-2", "cpp-3"):
            cluster.start(name)
        a_stall_shows_and_delays_nothing_later(browser, cluster)
        an_outage_leaves_a_gap(browser, cluster)


def the_selection_stays_with_its_member(browser, cluster):
    selected = "document.querySelector('.row.active:not([hidden]) .name').textContent"
    browser.evaluate("document.querySelector('.grid').focus()")
    browser.press("ArrowDown")
    assert browser.evaluate(selected) == "cpp-2"
    cluster.start("cpp-0")
    shows(browser, "a new member is listed", f"!!{row('cpp-0')}")
    assert browser.evaluate(selected) == "cpp-2", "the selection has moved to another member"
    assert browser.evaluate("document.querySelector('.grid').getAttribute('aria-activedescendant')") == browser.evaluate(f"{row('cpp-2')}.id")


def a_detail_follows_its_member(browser, cluster):
    open_detail(browser, "cpp-3")
    shows(browser, "the detail says alive", f"/State\\s+alive/.test({DETAIL})")
    cluster.stop("cpp-3")
    shows(browser, "the open detail follows a failure", f"/State\\s+failed[^]*is suspected/.test({DETAIL})")
    command(cluster, "force-leave", "cpp-3")
    shows(browser, "row, lane and detail follow a removal, which has no event",
          f"{row('cpp-3')}.dataset.group === 'left' && /failed left$/.test({lane('cpp-3')}) && /State\\s+left/.test({DETAIL})")
    browser.press("Escape")


def hidden_tabs_give_way(browser, cluster):
    first = browser.session
    tabs = []
    for _ in range(7):
        tabs.append(browser.call("Target.createTarget", url=cluster.url)["targetId"])
        browser.session = None
        browser.session = browser.call("Target.attachToTarget", targetId=tabs[-1], flatten=True)["sessionId"]
        browser.wait_for("a further tab has its events", f"{CONNECTION} === 'live' && /joined/.test(document.querySelector('#feed').innerText)")
    print("ok: eight tabs work", flush=True)
    browser.session = first
    shows(browser, "a hidden tab claims no state in its title", "document.hidden && document.title === 'cpp-1'")
    cluster.start("cpp-8")
    browser.call("Page.bringToFront")
    shows(browser, "a tab that is shown again catches up",
          f"!!{row('cpp-8')} && /cpp-8 joined/.test(document.querySelector('#feed').innerText)")
    assert browser.evaluate("document.querySelector('#feed').innerText.split('cpp-2 joined').length") == 2, "events came twice"
    for tab in tabs:
        browser.call("Target.closeTarget", targetId=tab)


def visible_windows_leave_connections_free(browser, cluster):
    """A lack of connections would keep the last of these from loading."""
    first = browser.session
    windows = []
    for _ in range(7):
        browser.session = None
        windows.append(browser.call("Target.createTarget", url="about:blank", newWindow=True)["targetId"])
        browser.session = browser.call("Target.attachToTarget", targetId=windows[-1], flatten=True)["sessionId"]
        browser.open(cluster.url)
        browser.wait_for("a further window has its events", "!document.hidden && /joined/.test(document.querySelector('#feed').innerText)")
    browser.session = first
    shows(browser, "of eight windows, the first gives up its stream", f"{CONNECTION} === 'live, without events'")
    for window in windows:
        browser.call("Target.closeTarget", targetId=window)
    shows(browser, "it takes it again when there is room", f"{CONNECTION} === 'live'")


def a_lane_ends_as_the_list(browser, cluster):
    member = cluster.start("cpp-2")
    open_page(browser, cluster)
    cluster.stop("cpp-2")
    browser.wait_for("the member has failed", f"{row('cpp-2')}.dataset.group === 'failed'")
    restart(cluster, member)
    shows(browser, "the lane of a member of Serf that returns at once ends alive",
          f"{row('cpp-2')}.dataset.group === 'alive' && /failed.* alive$/.test({lane('cpp-2')})")


def changes(browser, make_cluster):
    with make_cluster() as cluster:
        for name in ("cpp-2", "cpp-3"):
            cluster.start(name)
        open_page(browser, cluster)
        the_selection_stays_with_its_member(browser, cluster)
        a_detail_follows_its_member(browser, cluster)
        hidden_tabs_give_way(browser, cluster)
        visible_windows_leave_connections_free(browser, cluster)
    with make_cluster("--serf") as cluster:
        a_lane_ends_as_the_list(browser, cluster)


def a_member_has_one_spelling(browser, cluster):
    names = {os.fsdecode(b"bin-\xff\x80"): r'"bin-\xff\x80"', os.fsdecode(b"bin-\xfe\x80"): r'"bin-\xfe\x80"', "n" * 155: "n" * 155,
             "hex:6162": "hex:6162", "two\nlines": r'"two\x0alines"', "abc\u202edef": r'"abc\xe2\x80\xaedef"', "Zürich": "Zürich"}
    for name in names:
        cluster.start(name, "--meta", "a\n\u202eb")
    open_page(browser, cluster)
    labels = json.dumps(sorted([*names.values(), "cpp-1"]))
    for part, texts in [("rows", f"{ROWS}.map(row => row.querySelector('.name').textContent)"),
                        ("events", "[...new Set([...document.querySelectorAll('#feed b')].map(name => name.textContent).filter(Boolean))]"),
                        ("lanes", f"{LANES}.map(lane => lane.querySelector('.lane-name').textContent)")]:
        shows(browser, f"the {part} spell each member in one way", f"JSON.stringify({texts}.sort()) === JSON.stringify({labels})")
    assert browser.evaluate("document.querySelector('.axis button').hidden"), "the timeline has more members than the list"
    metadata = browser.evaluate(f"{row('Zürich')}.querySelector('.description').textContent")
    printed = command(cluster, "members")
    for text in [metadata, *(label for label in names.values() if len(label) < 64)]:
        assert text in printed, f"the command line does not print {text}:\n{printed}"
    assert metadata == r'"a\x0a\xe2\x80\xaeb"'
    open_detail(browser, r'"bin-\xff\x80"')
    browser.evaluate("document.querySelector('dialog > button').click()")
    shows(browser, "a member with a binary name can be asked", f"/lists the same|its list/.test({DETAIL})")


def tags_can_be_read(browser, cluster):
    cluster.start("binary", "--tag", os.fsdecode(b"\xff=\x80"), "--tag", os.fsdecode(b"\xfe=b"), "--tag", "role=a\nb")
    cluster.start("long", "--tag", "t" * 40 + "=first-value", "--tag", "u" * 120 + "=second-value")
    open_page(browser, cluster)
    tags = browser.evaluate(f"{row('binary')}.querySelector('.description').textContent").split("  ")
    assert tags == [r'role="a\x0ab"', r'"\xfe"=b', r'"\xff"="\x80"'], tags
    assert ",".join(tags) in command(cluster, "members"), "the command line prints these tags in another way"
    open_detail(browser, "long")
    for width in (390, 1280):
        browser.show(width, 860)
        shows(browser, f"long names of tags leave their values half of a detail at {width} pixels", """(dialog =>
            dialog.innerText.includes('second-value') && dialog.scrollWidth <= dialog.clientWidth &&
            [...dialog.querySelectorAll('dd')].every(value => value.offsetWidth > 0.45 * dialog.clientWidth) &&
            [...dialog.querySelectorAll('dt')].every(name => name.scrollWidth <= name.clientWidth))(document.querySelector('dialog'))""")


def texts(browser, make_cluster):
    with make_cluster() as cluster:
        a_member_has_one_spelling(browser, cluster)
    with make_cluster("--serf") as cluster:
        tags_can_be_read(browser, cluster)
