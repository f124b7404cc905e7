// The tables that the agent has opened, each with its readiness and its first entries. The agent
// applies the filter, because a table may be far too large to load.

import {ask, Unanswered} from "./client.js";
import {element, setText} from "./elements.js";
import {count} from "./format.js";
import {fromBase64, readable, readableBytes} from "./readable.js";

/**
 * @typedef {object} Table
 * @property {string} name
 * @property {number} entries
 * @property {number} [matches] Only with a filter.
 * @property {boolean} caught_up
 * @property {number} omitted_members
 * @property {Record<string, string>[]} first_entries
 */

const filterRule = "The filter finds this exact key first, and then entries with all its words, in any case, " +
    "in the first 200 bytes of their member, key or value.";

// `group` chooses the color, as it does for members.
const caughtUp = {text: "caught up", group: "alive"};
const catchingUp = {text: "catching up", group: "suspect"};
const incomplete = {text: "incomplete", group: "failed"};

/** @param {Table} table */
function readinessOf(table) {
    if (table.omitted_members > 0) return incomplete;
    return table.caught_up ? caughtUp : catchingUp;
}

/**
 * Such as "2 caught up, 1 catching up", since a table in trouble may be scrolled out of view.
 * @param {Table[]} tables
 */
function readinessOfAll(tables) {
    return [caughtUp, catchingUp, incomplete].flatMap(state => {
        const number = tables.filter(table => readinessOf(table) === state).length;
        return number > 0 ? [`${number} ${state.text}`] : [];
    }).join(", ");
}

/** @type {(entry: Record<string, string>, field: string) => string} */
function exact(entry, field) {
    const encoded = entry[`${field}_base64`];
    return encoded ? readableBytes(fromBase64(encoded)) : readable(entry[field]);
}

/** @param {Table} table */
function notesOn({entries, matches, omitted_members: omitted, first_entries: first}) {
    const size = entries === 1 ? "1 entry" : `${count(entries)} entries`;
    const notes = [matches === undefined ? size : `the filter finds ${count(matches)} of ${size}`];
    if (first.length < (matches ?? entries)) notes.push(`the first ${first.length} are shown`);
    if (omitted > 0) notes.push(`members that do not fit: ${count(omitted)}`);
    return notes.join("; ");
}

/** @type {(tag: string, ...texts: string[]) => HTMLElement} */
const row = (tag, ...texts) => element("tr", {}, ...texts.map(text => element(tag, {text})));

// One table. Its element lasts, so that it stays folded or focused while its entries change.
class TableSection {
    #heading = element("summary");
    #rows = element("table");
    #shown = "";
    node = element("details", {open: ""}, this.#heading, this.#rows);

    /**
     * Leaves the document alone if nothing changes, so that selected text stays selected.
     * @param {Table} table
     */
    show(table) {
        const json = JSON.stringify(table);
        if (json === this.#shown) return;
        this.#shown = json;
        const {text, group} = readinessOf(table);
        this.#heading.replaceChildren(element("b", {text: readable(table.name)}), " ",
            element("span", {class: "readiness", "data-group": group, text}), " ",
            element("span", {class: "muted", text: notesOn(table)}));
        this.#rows.setAttribute("aria-label", table.name);
        this.#rows.hidden = table.first_entries.length === 0;
        this.#rows.replaceChildren(row("th", "Member", "Key", "Value"),
            ...table.first_entries.map(entry => row("td", ...["member", "key", "value"].map(field => exact(entry, field)))));
    }
}

export class TablesPanel {
    #place;
    #state;
    #filter;
    #rule = element("p", {class: "muted", text: filterRule, hidden: ""});
    /** @type {Map<string, TableSection>} */
    #sections = new Map();

    /**
     * @param {HTMLElement} place For the tables. Its parent is hidden while there are none.
     * @param {HTMLElement} state For a line about all of them.
     * @param {HTMLInputElement} filter
     */
    constructor(place, state, filter) {
        this.#place = place;
        this.#state = state;
        this.#filter = filter;
        place.before(this.#rule);
    }

    async refresh() {
        const filter = this.#filter.value.trim();
        try {
            const {tables} = await (filter ? ask("table/search", {filter}) : ask("table"));
            this.#rule.hidden = filter === "";
            this.show(tables);
        } catch (error) {
            if (!(error instanceof Unanswered)) throw error;
            // The rows of an earlier answer must not pass for the result of this filter.
            this.#place.classList.add("stale");
            setText(this.#state, `not up to date: ${error.message}`);
        }
    }

    /** @param {Table[]} tables */
    show(tables) {
        this.#place.classList.remove("stale");
        this.#place.parentElement?.toggleAttribute("hidden", tables.length === 0);
        this.#filter.placeholder = tables.length === 0 ? "Filter" : "Filter members, entries";
        setText(this.#state, readinessOfAll(tables));
        this.#sections = new Map(tables.map(table => {
            const section = this.#sections.get(table.name) ?? new TableSection();
            section.show(table);
            return [table.name, section];
        }));
        const nodes = [...this.#sections.values()].map(({node}) => node);
        const {children} = this.#place;
        if (nodes.length !== children.length || nodes.some((node, index) => node !== children[index]))
            this.#place.replaceChildren(...nodes);
    }
}
