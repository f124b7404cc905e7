"""The page's model of the members, run in the browser with times that are handed in."""
import json


def run(browser, module, code):
    return browser.evaluate(f"import('./{module}.js').then(module => {{ {code} }})")


def states_after(browser, steps, times):
    return run(browser, "freshness", f"const it = new module.Freshness(); {steps}; return {times}.map(now => it.state(now));")


def a_list_is_fresh_for_less_than_three_seconds(browser):
    assert states_after(browser, "it.onAsked(0)", [0, 6000]) == ["waiting", "lost"]
    assert states_after(browser, "it.onAsked(0); it.onListed(10); it.onAsked(1000)", [2000, 2800, 7000]) == ["fresh", "waiting", "lost"]
    assert states_after(browser, "it.onAsked(0); it.onListed(1e5); it.onAsked(it.pause)", [6000, 9500]) == ["fresh", "lost"]
    assert states_after(browser, "it.onAsked(0); it.onListed(10); it.onFailed({})", [1]) == ["lost"]
    assert states_after(browser, "it.onFailed({}); it.onAsked(0); it.onListed(10)", [1]) == ["fresh"]
    assert states_after(browser, "it.onAsked(0); it.onHeard(4000); it.onListed(10)", [4001]) == ["waiting"], "an answer that came late"


def only_silence_blames_the_agent(browser):
    assert states_after(browser, "it.onAsked(0); it.onListed(10); it.onAsked(60000)", [60001]) == ["waiting"], "a page that was hidden"
    assert states_after(browser, "it.onAsked(0); it.onHeard(4000)", [8000]) == ["waiting"], "a slow list"
    assert states_after(browser, "it.onAsked(0); it.onHeard(9000)", [9001]) == ["lost"], "the end of a stall"


def history_after(browser, *steps):
    """A step is ("event", group, time) or ("list", group, the time of the change, that of the list)."""
    return run(browser, "history", f"""
        const it = new module.History();
        for (const [text, group, time, listedAt] of {json.dumps(steps)})
            text === 'event' ? it.addEvent({{time, group, text}}) : it.addListed(group, text, time, listedAt);
        return it.changes.map(({{text, group, time}}) => `${{text}} ${{group}} ${{time}}`).join(', ');""")


def a_history_has_each_change_once_and_ends_as_the_list(browser):
    for time in (9, 11):
        assert history_after(browser, ("list", "failed", 10, 20), ("event", "suspect", 5), ("event", "failed", time),
                             ("list", "failed", 10, 21)) == f"event suspect 5, event failed {time}"
    assert history_after(browser, ("event", "suspect", 5), ("list", "alive", 7, 20)) == "event suspect 5, list alive 7"
    assert history_after(browser, ("event", "suspect", 5), ("list", "alive", 1, 20)) == "event suspect 5, list alive 20"


def the_clock_is_that_of_the_agent(browser):
    year = run(browser, "membership", """
        const it = new module.Membership();
        it.onListed({node: 'a', time: '2001-06-01T00:00:00Z', members: []});
        return new Date(it.now).getFullYear();""")
    assert year == 2001


def a_restart_leaves_a_gap_in_a_page_that_was_hidden(browser):
    gaps = run(browser, "membership", """
        const it = new module.Membership();
        const iso = seconds => new Date(seconds * 1000).toISOString();
        for (const [start, now] of [[1, 10], [1.002, 100], [150, 200]])
            it.onListed({node: 'a', time: iso(now), members: [{name: 'a', state: 'alive', changed: iso(start)}]});
        return it.gaps;""")
    assert gaps == [{"begin": 100_000, "end": 150_000}], gaps


def check(browser):
    for test in (a_list_is_fresh_for_less_than_three_seconds, only_silence_blames_the_agent,
                 a_history_has_each_change_once_and_ends_as_the_list, the_clock_is_that_of_the_agent,
                 a_restart_leaves_a_gap_in_a_page_that_was_hidden):
        test(browser)
        print(f"ok: {test.__name__.replace('_', ' ')}", flush=True)
