"""The tables on the status page of real agents, with 12 entries and with many."""
import contextlib
import http.client
import json
import signal
import socket
import tempfile

from cluster import LIMIT

TOKEN = "the-password-of-the-page"
PANEL = "document.querySelector('.tables').innerText"
VALUES_IN_VIEW = """[...document.querySelectorAll('#tables td:last-child')].filter(cell => {
    const box = cell.getBoundingClientRect();
    return document.elementFromPoint(box.x + 4, box.y + box.height / 2) === cell;
}).length"""


def fill(control, table, entries):
    for key, value in entries:
        with contextlib.closing(http.client.HTTPConnection("localhost")) as agent:
            agent.sock = socket.socket(socket.AF_UNIX)
            agent.sock.settimeout(LIMIT)
            agent.sock.connect(control)
            agent.request("POST", "/v1/table/set", json.dumps({"table": table, "key": key, "value": value}).encode(),
                          {"Content-Type": "application/json"})
            answer = agent.getresponse().read()
            assert json.loads(answer).get("set"), answer


def register_services(controls):
    """Four at each agent."""
    for host, control in enumerate(controls, 11):
        ports = {"api": 8443, "cache": 6379, "search": 9200, "web": 8080}
        fill(control, "services", [(name, f"10.0.0.{host}:{port}") for name, port in ports.items()])


def says(browser, text):
    browser.wait_for(f"the tables say '{text}'", f"{PANEL}.includes({json.dumps(text)})")
    print(f"ok: the tables say '{text}'", flush=True)


def search(browser, text):
    browser.evaluate(f"(input => {{ input.value = {json.dumps(text)}; input.dispatchEvent(new Event('input')); }})"
                     "(document.querySelector('#filter'))")


def fits_all_screens(browser, images, name):
    for width, height, theme in [(390, 1200, "dark"), (1280, 860, "light")]:
        browser.show(width, height, theme)
        assert browser.evaluate("document.documentElement.scrollWidth") <= width, f"{name} is wider than {width}"
        if images:
            browser.screenshot(images / f"tables-{name}-{width}.png")


def any_entry_can_be_found(browser, control, size, images):
    fill(control, "accounts", ((f"user/{number:05}", f"shard-{number % 10}") for number in range(size)))
    says(browser, f"{size:,} entries; the first 50 are shown")
    fits_all_screens(browser, images, size)
    search(browser, f"USER/{size - 1:05} shard")
    says(browser, f"the filter finds 1 of {size:,} entries")
    says(browser, f"user/{size - 1:05}")
    fits_all_screens(browser, images, "filtered")
    browser.evaluate("document.querySelector('#tables summary').click()")
    search(browser, "shard-9")
    says(browser, f"{size // 10:,} of {size:,} entries; the first 50 are shown")
    assert not browser.evaluate("document.querySelector('#tables details').open"), "a folded table has opened"
    assert not browser.errors, "\n".join(browser.errors)
    search(browser, "x" * 1100)
    says(browser, "not up to date")
    search(browser, "")
    says(browser, "2 caught up")


def a_search_finds_what_is_meant(browser, control):
    long_key = "k" * 220
    fill(control, "accounts-2", [("Москва", "city"), (long_key, "long"), ("cpp", "exact"), *((f"a{number}", "v") for number in range(60))])
    first_value = "[...document.querySelectorAll('#tables table[aria-label=accounts-2] td')][2]?.textContent"
    for text, value in [("москва", "city"), (long_key, "long"), ("cpp", "exact")]:
        search(browser, text)
        browser.wait_for(f"the entry '{value}' comes first", f"{first_value} === '{value}'")
    says(browser, "this exact key first")
    search(browser, "")


def readiness_is_shown(browser, cluster, holder, images):
    holder.process.send_signal(signal.SIGSTOP)
    newcomer = cluster.start("cpp-4", "--http", "127.0.0.1:0", "--table", "accounts", "--table-total-bytes", "1024")
    browser.open(newcomer.url())
    says(browser, "accounts catching up")
    holder.process.send_signal(signal.SIGCONT)
    says(browser, "accounts incomplete")
    says(browser, "1 incomplete")
    fits_all_screens(browser, images, "incomplete")


def the_token_is_the_password(browser, control, url):
    fill(control, "guarded", ((f"user/{number:02}", "v") for number in range(60)))
    browser.open(url.replace("://", f"://operator:{TOKEN}@"))
    says(browser, "60 entries")
    search(browser, "user/59")
    says(browser, "finds 1 of 60 entries")
    browser.wait_for("the events arrive", "document.querySelector('#connection').innerText === 'live'")


def check(browser, cluster, size, images):
    controls = [cluster.control(f"cpp-{number}") for number in (1, 2, 3)]
    holder = cluster.start("cpp-2", "--http", "127.0.0.1:0", "--control", controls[1], "--table-own-entries", str(size))
    url = holder.url()
    with tempfile.NamedTemporaryFile(buffering=0) as token:
        token.write(TOKEN.encode())
        guarded_url = cluster.start("cpp-3", "--http", "127.0.0.1:0", "--control", controls[2], "--http-token-file", token.name).url()
    register_services(controls)
    browser.open(url)
    says(browser, "services caught up 12 entries")
    fits_all_screens(browser, images, "12")
    browser.wait_for("12 entries are in view without scrolling", f"{VALUES_IN_VIEW} === 12")
    any_entry_can_be_found(browser, controls[1], size, images)
    a_search_finds_what_is_meant(browser, controls[1])
    readiness_is_shown(browser, cluster, holder, images)
    the_token_is_the_password(browser, controls[2], guarded_url)
