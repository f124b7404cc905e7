// Connects the parts of the page with the agent's answers and events. A hidden page asks nothing.

import {Charts} from "./charts.js";
import {ask, EventStream, Unanswered} from "./client.js";
import {setText} from "./elements.js";
import {explain} from "./event_text.js";
import {Feed} from "./feed.js";
import {HeatMap} from "./heat_map.js";
import {MemberDetails} from "./member_details.js";
import {MembersTable} from "./members_table.js";
import {Membership} from "./membership.js";
import {label} from "./readable.js";
import {Roster} from "./roster.js";
import {StateFilter} from "./state_filter.js";
import {agentFacts, headline, staleNotice} from "./summary.js";
import {TablesPanel} from "./tables.js";
import {offerThemes} from "./theme.js";
import {Timeline} from "./timeline.js";

const statsMilliseconds = 1000;
const tablesMilliseconds = 2000;
const coordinatesMilliseconds = 60_000;  // they change slowly
const freshnessMilliseconds = 200;
const restMax = 1000;

const place = id => document.getElementById(id);

const membership = new Membership();
const roster = new Roster(membership);
const details = new MemberDetails(place("member"), membership);
const table = new MembersTable(place("members"), membership, roster, name => details.open(name));
const states = new StateFilter(place("states"), membership, roster, () => table.update());
const timeline = new Timeline(place("timeline"), membership, name => details.open(name), showLatestChanges);
const feed = new Feed(place("feed"));
const charts = new Charts(place("charts"));
const heatMap = new HeatMap(place("heat-map"));
const tables = new TablesPanel(place("tables"), place("tables-state"), place("filter"));
const events = new EventStream(event => {
    const entry = explain(event);
    if (entry === null) return;
    feed.add(entry);
    if (entry.group !== null) membership.onEvent(entry);
    refreshMembers();
});

function connectionText(state) {
    if (state !== "fresh") return state === "lost" ? "offline" : "connecting";
    // The agent limits how many clients follow its events.
    return events.isRefused ? "live, without events" : "live";
}

// Shows what changes with the mere passing of time.
function showFreshness() {
    const {state} = membership;
    const {group, text} = headline(membership);
    const own = label(membership.ownName) || "memberlist";
    document.title = document.hidden ? own : `${text} – ${own}`;
    document.body.dataset.freshness = place("connection").dataset.state = state;
    place("summary").dataset.group = group;
    setText(place("summary"), text);
    setText(place("connection"), connectionText(state));
    setText(place("stale"), staleNotice(membership));
    details.update();
    events.follow(!document.hidden && membership.listedAt !== null && state !== "lost");
    if (state !== "fresh" && !document.hidden) timeline.draw();
}

function showMembers() {
    roster.update();
    table.update();
    states.update();
    timeline.draw();
    heatMap.showMembers(membership.members);
    showFreshness();
}

// In the table, which has room for all of them.
function showLatestChanges() {
    place("filter").value = "";
    roster.filter("");
    refreshTables();
    states.choose();
    table.showLatestChanges();
}

// Repeats `task` every `milliseconds()` while the page is shown. Calling the function that it returns
// runs the task earlier, but never twice at a time, and only after a short rest.
function repeat(task, milliseconds) {
    let timer = 0;
    let isRunning = false;
    let isWanted = false;
    let restEnd = 0;
    const run = async () => {
        isRunning = true;
        isWanted = false;
        const begin = performance.now();
        await (document.hidden ? Promise.resolve() : task()).catch(error => {
            if (!(error instanceof Unanswered)) reportError(error);
        });
        const took = performance.now() - begin;
        const pause = Math.max(0, milliseconds() - took);
        const rest = Math.min(pause, restMax, 5 * took);
        restEnd = performance.now() + rest;
        isRunning = false;
        timer = setTimeout(run, isWanted ? rest : pause);
    };
    const hurry = () => {
        if (isWanted) return;
        isWanted = true;
        if (isRunning) return;
        clearTimeout(timer);
        timer = setTimeout(run, Math.max(0, restEnd - performance.now()));
    };
    document.addEventListener("visibilitychange", hurry);
    run();
    return hurry;
}

// An agent has either tables or coordinates, and only its list tells which.
const refreshTables = repeat(async () => {
    if (membership.isSerf) tables.show([]);
    else if (membership.listedAt !== null) await tables.refresh();
}, () => tablesMilliseconds);

const refreshCoordinates = repeat(async () => {
    if (membership.isSerf) heatMap.showCoordinates((await ask("coordinates")).coordinates);
}, () => heatMap.hasMatrix ? coordinatesMilliseconds : tablesMilliseconds);

const refreshMembers = repeat(async () => {
    membership.onAsked();
    const answer = await ask("details").catch(error => {
        membership.freshness.onFailed(error);
        throw error;
    });
    const wasFresh = membership.isFresh;
    membership.onListed(answer);
    for (const [id, text] of Object.entries(agentFacts(answer))) setText(place(id), text);
    showMembers();
    if (wasFresh) return;
    refreshTables();
    refreshCoordinates();
}, () => membership.freshness.pause);

repeat(async () => {
    charts.add(await ask("stats"));
    membership.freshness.onHeard(performance.now());
}, () => statsMilliseconds);

setInterval(showFreshness, freshnessMilliseconds);
document.addEventListener("visibilitychange", showFreshness);
offerThemes(place("theme"), () => heatMap.draw());

place("filter").addEventListener("input", event => {
    roster.filter(event.target.value);
    table.update();
    refreshTables();
});
document.addEventListener("keydown", event => {
    if (event.key !== "/" || event.target.matches("input")) return;
    event.preventDefault();
    place("filter").focus();
});
