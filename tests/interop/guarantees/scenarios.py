"""The one list of scenarios. Each names the row of the guide that it checks.

A scenario may look at a member's kind only where the guide says that Go differs."""
import signal

from members import LIMIT, expect, until

SCENARIOS = []
SMALL, LARGE, MIB = 20, 5000, 1 << 20  # LARGE fits no packet
PATIENT = LIMIT * 1000
HOUR = 3_600_000


def row(title, *, live=False):
    """A live scenario takes much CPU time, or needs the failure detector."""
    def register(scenario):
        SCENARIOS.append((title, live, scenario))
        return scenario
    return register


def too_large(sender):
    return "message_too_large" if sender.kind == "cpp" else "limit_exceeded"


def numbered(count):
    return [f"m{i}" for i in range(count)]


# --- docs/guarantees.md: messages and requests ---

@row("Largest size")
def what_fits_arrives_and_the_rest_is_refused(cluster):
    a, b = cluster.start()
    a.do("send b packet 1250", "send b stream 90000", "broadcast all 1250", f"request b echo asked 90000 {PATIENT}")
    b.hears("packet", "stream", "all")
    expect(dict(b.handled), {"packet": "1250", "stream": "90000", "all": "1250", "asked": "90000"})
    expect(a.ask("broadcast all 1400"), too_large(a))


@row("Largest size", live=True)
def nineteen_mib_of_random_bytes_arrive_with_a_key(cluster):
    a, _ = cluster.start()
    a.do(f"request b echo huge {19 * MIB} {PATIENT}")
    expect(a.ask(f"send b huge {21 * MIB}"), too_large(a))


@row("The network loses it")
def only_a_connection_repeats_what_is_lost(cluster):
    a, b = cluster.start(relayed=True)
    b.relay.treat("lost-packet", copies=0)
    a.do(f"post b lost-packet {SMALL}")
    until("the packet is lost", lambda: b.relay.hits)
    b.relay.treat("lost-stream", cuts=1)
    a.do(f"send b lost-stream {LARGE}")
    expect(b.relay.cuts, 0)
    b.relay.treat("lost-request", copies=0)
    a.do(f"request b echo lost-request {SMALL} {PATIENT}")
    b.relay.treat("confirmed", copies=0)
    a.do(f"send b confirmed {SMALL}")
    b.hears("lost-stream", "lost-request", "confirmed")


@row("The network loses it")
def a_receiver_passes_a_broadcast_on(cluster):
    a, _ = cluster.start(relayed=True)
    a.relay.treat("passed-on")
    a.do(f"broadcast passed-on {SMALL}")
    until("b gossips it", lambda: a.relay.hits)
    expect(a.labels(), [])


@row("It cannot be delivered")
def a_call_that_fails_says_why(cluster):
    a, _ = cluster.start()
    expect(a.ask(f"send nobody m {LARGE}"), "unknown_node")
    expect(a.ask(f"request nobody echo m {SMALL} {PATIENT}"), "unknown_node")
    expect(a.ask(f"request b other m {SMALL} {PATIENT}"), "unhandled_topic")
    expect(a.ask(f"request b fail m {SMALL} {PATIENT}"), "remote_error")


@row("It cannot be delivered", live=True)
def calls_to_a_crashed_member_fail(cluster):
    a, b = cluster.start(detects_failures=True)
    call = a.begin(f"request b hold m {SMALL} {PATIENT}")
    b.hears("m")
    b.kill()
    for size in (LARGE, SMALL):
        expect(a.ask(f"send b m {size}") == "ok", False)
    expect(a.result(call), "no_response" if a.kind == "cpp" else "unknown_node")


@row("It cannot be delivered", live=True)
def a_frozen_member_does_not_block_sends_to_others(cluster):
    a, b, c = cluster.start("abc", relayed=True)  # without compression, which only takes time
    b.process.send_signal(signal.SIGSTOP)
    for _ in range(9):
        expect(a.ask(f"request b echo stuck {15 * MIB} 300"), "timed_out")
    a.do(f"send c free {15 * MIB}")
    c.hears("free")


@row("It is handled twice")
def duplicates_are_handled_only_where_the_guide_says(cluster):
    a, b = cluster.start(relayed=True)
    b.relay.treat("twice-", copies=2)
    a.do(f"broadcast twice-all {SMALL}")
    b.hears("twice-all")
    a.do(f"post b twice-sent {SMALL}", f"request b echo twice-asked {SMALL} {PATIENT}")
    # Go posts on the connection, which duplicates nothing.
    expected = ["twice-all"] + ["twice-asked"] + ["twice-sent"] * (2 if a.kind == "cpp" else 1)
    until("the copies arrive", lambda: len(b.handled) >= len(expected))
    expect(sorted(b.labels()), expected)


@row("Order")
def large_messages_arrive_once_and_on_a_connection_in_order(cluster):
    a, b = cluster.start()
    labels = numbered(20)
    a.do(*(f"post b {label} {LARGE}" for label in labels))
    b.hears(*labels)
    expect(b.labels(), labels)


@row("Order")
def a_broadcast_replaces_older_ones_with_its_key(cluster):
    a, b = cluster.start()
    labels = numbered(30)
    a.do(*(f"broadcast {label} {SMALL} price" for label in labels), "leave")
    b.hears(labels[-1])
    heard = b.labels()
    expect(heard, sorted(set(heard), key=labels.index))


@row("A burst of thousands", live=True)
def a_burst_arrives_whole(cluster):
    a, b = cluster.start()
    labels = numbered(4000)
    for post in [a.begin(f"post b {label} {SMALL}") for label in labels]:
        expect(a.result(post), "ok")
    b.hears(*labels)
    a.do(f"request b echo after {LARGE} {PATIENT}")
    heard = b.labels()
    expect(len(heard), len(set(heard)))


@row("The call fails with `limit_exceeded` when", live=True)
def waiting_broadcasts_are_bounded(cluster):
    a, _ = cluster.start()
    expect(any(a.ask("broadcast m 1200") == "limit_exceeded" for _ in range(10_000)), True)


@row("The call fails with `limit_exceeded` when", live=True)
def a_request_beyond_the_limit_is_refused_unhandled(cluster):
    a, b = cluster.start()
    calls = []
    for label in numbered(4100):
        calls.append(a.begin(f"request b hold {label} {SMALL} {PATIENT}"))
        until("it is handled or refused", lambda: len(b.handled) == len(calls) or calls[-1] in a.results)
        if calls[-1] in a.results:
            break
    limit = 256 if b.kind == "go" else 4096 if a.kind == "cpp" else None
    expect(a.results.get(calls[-1]), "limit_exceeded" if limit else None)
    expect(len(b.handled), limit or len(calls))


@row("`leave()` waits until")
def a_leaving_member_answers_open_requests_and_refuses_new_ones(cluster):
    a, b = cluster.start()
    calls = [a.begin(f"request b hold m{size} {size} {PATIENT}") for size in (SMALL, LARGE)]
    b.hears(f"m{SMALL}", f"m{LARGE}")
    leave = b.begin("leave")
    until("b refuses", lambda: a.ask(f"request b echo late {SMALL} {PATIENT}") == "unknown_node")
    b.do("release")
    expect([*map(a.result, calls), b.result(leave)], ["ok"] * 3)


@row("`leave()` waits until")
def a_leaving_member_gets_its_own_replies(cluster):
    a, b = cluster.start()
    call = a.begin(f"request b hold m {SMALL} {PATIENT}")
    b.hears("m")
    leave = a.begin("leave")
    until("a refuses", lambda: b.ask(f"request a echo late {SMALL} {PATIENT}") == "unknown_node")
    b.do("release")
    expect([a.result(call), a.result(leave)], ["ok"] * 2)


@row("`leave()` waits until")
def messages_and_broadcasts_go_out_before_a_leave(cluster):
    a, b = cluster.start()
    labels = numbered(20)
    a.do(*(f"broadcast {label} 300" for label in labels), f"post b packet {SMALL}", f"post b stream {LARGE}", "leave")
    b.hears("packet", "stream", *labels)


# --- docs/guarantees.md: tables ---

@row("A member sets or erases entries")
def readers_see_real_states_and_never_an_earlier_one(cluster):
    a, b = cluster.start()
    b.do("sync")
    states, seen = [set()], 0
    for i in range(30):
        a.do(f"set k{i} v", f"erase k{i - 1}")
        states += [states[-1] | {f"a/k{i}=v"}, {f"a/k{i}=v"}]
        if i % 10 == 9:
            b.shows(*states[-1])
        expect(shown := b.entries(), *states[seen:])
        seen = states.index(shown, seen)


@row("Packets are lost")
def comparing_repairs_lost_news(cluster):
    a, b = cluster.start(relayed=True)
    a.do("set k first")
    b.shows("a/k=first")
    b.relay.treat("MLT\x01\x00", copies=0)  # messages, but not requests or replies
    a.do("set k second")
    b.shows("a/k=second")


@row("A member fails or leaves")
def a_departed_members_entries_are_hidden_and_give_way(cluster):
    a, b, c = cluster.start("abc")
    value = "v" * LARGE  # the table has room for one
    b.do(f"set k {value}")
    a.shows(f"b/k={value}")
    c.shows(f"b/k={value}")
    b.do("leave")
    a.shows()
    c.shows()
    c.do(f"set k {value}")
    a.shows(f"c/k={value}")


@row("A member fails or leaves", live=True)
def entries_return_with_their_member_without_the_erased_ones(cluster):
    a, b = cluster.start(detects_failures=True)
    a.do("set kept v", "set erased v")
    b.shows("a/kept=v", "a/erased=v")
    a.process.send_signal(signal.SIGSTOP)
    b.shows()
    a.process.send_signal(signal.SIGCONT)
    a.do("erase erased")
    a.join(b)
    b.shows("a/kept=v")


@row("A member restarts")
def new_entries_replace_all_old_ones(cluster):
    a, b = cluster.start()
    a.do("set old 1", "set old 2")
    b.shows("a/old=2")
    a.kill()
    a.start()
    a.do("set new 1")
    a.join(b)
    b.shows("a/new=1")


@row("A member does not open the table")
def a_member_without_the_table_holds_no_sync_up(cluster):
    a, b, c = cluster.start("abc")
    a.do("set k v", "sync")
    c.do("sync")
    expect(c.entries(), {"a/k=v"})
    expect(b.labels(), [])


@row("An entry's TTL ends")
def an_entry_expires_unless_it_is_set_again(cluster):
    a, b = cluster.start()
    a.do(f"lease ends v {HOUR}")
    b.shows("a/ends=v")
    a.do("lease renewed v 200", f"lease renewed v {HOUR}", "lease plain v 200", "set plain v", "lease ends v 300")
    for ttl in (0, -1, 366 * 24 * HOUR):
        expect(a.ask(f"lease ends other {ttl}"), "invalid_argument")
    expect(a.ask(f"lease plain {'v' * 9000} 1"), "limit_exceeded")
    b.shows("a/renewed=v", "a/plain=v")
