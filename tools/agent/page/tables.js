// The tables that the agent has opened, each with its first entries.

import {element} from "./elements.js";

/** @typedef {{name: string, entries: number, omitted_members: number, first_entries: Record<string, string>[]}} Table */

/** @param {number} number */
const count = number => number.toLocaleString("en");

/** @param {Table} table */
function tableOf({name, entries, omitted_members: omitted, first_entries: first}) {
    const notes = [entries === 1 ? "1 entry" : `${count(entries)} entries`];
    if (first.length < entries) notes.push(`the first ${first.length} are shown`);
    if (omitted > 0) notes.push(`members that do not fit: ${count(omitted)}`);
    /** @type {(tag: string, ...texts: string[]) => HTMLElement} */
    const row = (tag, ...texts) => element("tr", {}, ...texts.map(text => element(tag, {text})));
    return element("table", {},
        element("caption", {}, element("b", {text: name}), element("span", {class: "muted", text: ` ${notes.join("; ")}`})),
        row("th", "Member", "Key", "Value"),
        ...first.map(({member, key, value}) => row("td", member, key, value)));
}

let shown = "";

/**
 * Leaves the document alone if nothing changes, so that selected text stays selected.
 * @param {HTMLElement} place
 * @param {Table[]} tables
 */
export function showTables(place, tables) {
    const text = JSON.stringify(tables);
    if (text === shown) return;
    shown = text;
    place.parentElement?.toggleAttribute("hidden", tables.length === 0);
    place.replaceChildren(...tables.map(tableOf));
}
