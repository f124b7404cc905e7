// Connects the parts of the page with the agent's answers and events.

import {Charts} from "./charts.js";
import {ask, follow, Unanswered} from "./client.js";
import {setText} from "./elements.js";
import {explain} from "./event_text.js";
import {Feed} from "./feed.js";
import {HeatMap} from "./heat_map.js";
import {showMember} from "./member_details.js";
import {MembersTable} from "./members_table.js";
import {Roster} from "./roster.js";
import {StateFilter} from "./state_filter.js";
import {agentFacts, clusterState} from "./summary.js";
import {TablesPanel} from "./tables.js";
import {offerThemes} from "./theme.js";
import {Timeline} from "./timeline.js";

const statsMilliseconds = 1000;
const membersMilliseconds = 10_000;  // for new round-trip times; events refresh the list at once
const tablesMilliseconds = 2000;
const coordinatesMilliseconds = 60_000;

const place = id => document.getElementById(id);

const roster = new Roster();
const table = new MembersTable(place("members"), roster, ({name}) => openMember(name));
const states = new StateFilter(place("states"), roster, () => table.update());
const timeline = new Timeline(place("timeline"), openMember, showLatestChanges);
const feed = new Feed(place("feed"));
const charts = new Charts(place("charts"));
const heatMap = new HeatMap(place("heat-map"));
const tables = new TablesPanel(place("tables"), place("tables-state"), place("filter"));
let coordinatesDue = 0;
let isAgentLost = false;

// Without the agent, the list of members says nothing about the present.
function showSummary() {
    if (!isAgentLost && roster.members.length === 0) return;
    const {group, text} = isAgentLost
        ? {group: "left", text: "The agent does not answer"} : clusterState(name => roster.countOf(name));
    place("summary").dataset.group = group;
    setText(place("summary"), text);
    document.title = `${text} – ${roster.ownName || "memberlist"}`;
}

function openMember(name) {
    const member = roster.members.find(member => member.name === name) ??
        {name, state: "not listed", group: "left", address: "–", changedAt: null};
    showMember(place("member"), member, timeline.changesOf(name));
}

// In the table, which has room for all of them.
function showLatestChanges() {
    place("filter").value = "";
    roster.filter("");
    refreshTables();
    states.choose();
    table.showLatestChanges();
}

// Repeats `task` for as long as the page is open. Calling the function that it returns runs the task
// earlier, but never twice at a time, and not more often than it can be done with ease.
function repeat(task, milliseconds) {
    let timer = 0;
    let isRunning = false;
    let isWanted = false;
    let pause = 0;
    const run = async () => {
        isRunning = true;
        isWanted = false;
        const begin = performance.now();
        await task().catch(error => {
            if (!(error instanceof Unanswered)) reportError(error);
        });
        pause = 5 * (performance.now() - begin);
        isRunning = false;
        timer = setTimeout(run, isWanted ? pause : milliseconds);
    };
    run();
    return () => {
        if (isWanted) return;
        isWanted = true;
        if (isRunning) return;
        clearTimeout(timer);
        timer = setTimeout(run, pause);
    };
}

// Only members of Serf clusters have tags, and coordinates, which change slowly.
async function refreshHeatMap(members) {
    if (!members.some(({tags}) => tags)) return heatMap.update(members, null);
    if (performance.now() < coordinatesDue) return;
    const {coordinates} = await ask("coordinates");
    // A new agent knows only its own.
    if (coordinates.length > 1) coordinatesDue = performance.now() + coordinatesMilliseconds;
    heatMap.update(members, coordinates);
}

const refreshMembers = repeat(async () => {
    const details = await ask("details");
    const {node, members} = details;
    roster.replace(members, node);
    const own = members.find(member => member.name === node);
    setText(place("node-name"), node);
    setText(place("node-address"), own?.address ?? "");
    for (const [id, text] of Object.entries(agentFacts(details))) setText(place(id), text);
    showSummary();
    table.update();
    states.update();
    timeline.learn(members, own?.changedAt ?? 0);
    await refreshHeatMap(members);
}, membersMilliseconds);

// Events show that the agent can be reached, but may be missing although it can: it limits how many
// clients follow them.
const connection = {answers: false, sendsEvents: false};

function showConnection(changes) {
    Object.assign(connection, changes);
    const state = !connection.answers ? "offline" : connection.sendsEvents ? "live" : "slow";
    place("connection").dataset.state = state;
    setText(place("connection"), state === "slow" ? "updated every 10 s" : state);
}

repeat(async () => {
    try {
        charts.add(await ask("stats"));
        showConnection({answers: true});
        isAgentLost = false;
    } catch (error) {
        showConnection({answers: false});
        isAgentLost = true;
        throw error;
    } finally {
        showSummary();
    }
}, statsMilliseconds);

const refreshTables = repeat(() => tables.refresh(), tablesMilliseconds);

follow(event => {
    const entry = explain(event);
    if (entry === null) return;
    feed.add(entry);
    timeline.add(entry);
    refreshMembers();
}, sendsEvents => {
    showConnection({answers: sendsEvents, sendsEvents});
    if (sendsEvents) refreshMembers();
});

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
