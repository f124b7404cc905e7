// All about one member: its state, what happened to it, and how its list of members differs from ours.

import {ask} from "./client.js";
import {element} from "./elements.js";
import {feedItem} from "./feed.js";
import {age, metadata, roundTrip} from "./format.js";

const namesMax = 100;  // in each list

function field(name, value) {
    return [element("dt", {text: name}), element("dd", {text: value})];
}

function fields(member) {
    const rows = [
        ["State", member.state],
        ["Address", member.address],
        ["Round trip", roundTrip(member.round_trip_ms)],
        ["Incarnation", member.incarnation ?? "–"],
        ["Changed", member.changedAt === null ? "–"
            : `${new Date(member.changedAt).toLocaleString()} (${age(Date.now() - member.changedAt)} ago)`],
        ...Object.entries(member.tags ?? {}).map(([name, value]) => [`Tag ${name}`, value]),
    ];
    if (member.meta) rows.push(["Metadata", metadata(member)]);
    return element("dl", {}, ...rows.flatMap(([name, value]) => field(name, value)));
}

function names(title, list) {
    if (list.length === 0) return [];
    const shown = list.slice(0, namesMax);
    if (list.length > namesMax) shown.push(`and ${list.length - namesMax} more`);
    return [element("h3", {text: title}), element("ul", {}, ...shown.map(name => element("li", {text: name})))];
}

function differences({missing, unknown_here: unknown, members}) {
    if (missing.length + unknown.length === 0)
        return [element("p", {text: `It lists the same ${members} members as this agent.`})];
    return [...names("Missing from its list", missing), ...names("Only in its list", unknown)];
}

async function compareLists(member, result) {
    result.replaceChildren(element("p", {class: "muted", text: "Asking …"}));
    try {
        result.replaceChildren(...differences(await ask("compare", {name: member.name})));
    } catch (error) {
        result.replaceChildren(element("p", {text: `It did not answer: ${error.message}`}));
    }
}

function history(changes) {
    if (changes.length === 0) return [];
    return [element("h3", {text: "Last hour"}),
        element("ol", {class: "feed"}, ...changes.map(change => feedItem(change, change.text)))];
}

// `changes`: its changes of state within the last hour, latest first.
export function showMember(dialog, member, changes) {
    const result = element("div", {role: "status"});
    const compare = element("button", {type: "button", text: "Which members does it see?"});
    const close = element("button", {type: "button", class: "quiet", text: "Close"});
    compare.addEventListener("click", () => compareLists(member, result));
    close.addEventListener("click", () => dialog.close());
    dialog.replaceChildren(
        element("header", {}, element("h2", {id: "member-name", text: member.name}), close),
        fields(member), ...(member.group === "failed" || member.group === "left" ? [] : [compare, result]),
        ...history(changes));
    dialog.dataset.group = member.group;
    dialog.showModal();
}
