// The table of members. Only the rows in view exist: scrolling moves them and fills them anew, so
// that thousands of members scroll as smoothly as ten.

import {element, setText} from "./elements.js";
import {age, roundTrip} from "./format.js";

const columns = [
    {key: "name", title: "Name", text: member => member.label},
    {key: "state", title: "State", text: member => member.state},
    {key: "address", title: "Address", text: member => member.address},
    {key: "roundTrip", title: "Round trip", text: member => roundTrip(member.round_trip_ms)},
    {key: "incarnation", title: "Incarnation", text: member => member.incarnation?.toString() ?? "–"},
    {key: "changed", title: "Changed", text: (member, now) => changed(member, now)},
    {key: "description", title: "Metadata", text: member => member.description},
];

const rowsBeyondView = 2;

function changed(member, now) {
    return member.changedAt === null ? "–" : `${age(now - member.changedAt)} ago`;
}

// Scrolling changes the texts, and keeps the nodes: creating new ones would take half as long again.
function makeRow(number) {
    const texts = columns.map(() => document.createTextNode(""));
    const cells = columns.map(({key}, column) =>
        element("span", {role: "gridcell", class: `cell ${key}`}, texts[column]));
    return {node: element("div", {role: "row", class: "row", id: `row-${number}`}, ...cells), texts, index: -1};
}

export class MembersTable {
    #membership;
    #roster;
    #onOpen;
    #headings;
    #view = element("div", {class: "view", role: "rowgroup"});
    #room = element("div", {class: "room"});
    #empty = element("p", {class: "empty muted", text: "No member matches."});
    #rows = [];
    #rowHeight = 28;
    #active = 0;
    #activeName = null;  // null until the user chooses a row

    // `onOpen` is called with the name of the member that was clicked, or chosen with Enter.
    constructor(place, membership, roster, onOpen) {
        this.#membership = membership;
        this.#roster = roster;
        this.#onOpen = onOpen;
        this.#headings = columns.map(({key, title}) => {
            const button = element("button", {type: "button", text: title});
            button.addEventListener("click", () => this.#sortBy(key));
            return element("span", {role: "columnheader", class: `cell ${key}`}, button);
        });
        this.#view.append(this.#room, this.#empty);
        this.grid = element("div", {role: "grid", class: "grid", tabindex: 0, "aria-label": "Members"},
            element("div", {role: "row", class: "row headings"}, ...this.#headings), this.#view);
        place.append(this.grid);
        this.#view.addEventListener("scroll", () => this.#draw(), {passive: true});
        this.#view.addEventListener("click", event => this.#onClick(event));
        this.grid.addEventListener("focus", () => this.#activeName ??= roster.shown[this.#active]?.name ?? null);
        this.grid.addEventListener("keydown", event => this.#onKey(event));
        new ResizeObserver(() => this.#resize()).observe(this.#view);
    }

    // Shows what the roster shows now.
    update() {
        const {key, isDescending} = this.#roster.order;
        this.#headings.forEach((heading, column) => {
            const isSorted = columns[column].key === key;
            heading.setAttribute("aria-sort", !isSorted ? "none" : isDescending ? "descending" : "ascending");
        });
        setText(this.#headings.at(-1).firstElementChild, this.#membership.isSerf ? "Tags" : "Metadata");
        const size = this.#roster.shown.length;
        this.grid.setAttribute("aria-rowcount", size + 1);
        this.grid.style.setProperty("--members", this.#membership.members.length);
        this.#room.style.height = `${size * this.#rowHeight}px`;
        this.#empty.hidden = size > 0 || this.#membership.members.length === 0;
        // The selection belongs to a member, and stays in its place only if that one is not shown.
        const selected = this.#roster.shown.findIndex(({name}) => name === this.#activeName);
        this.#active = selected >= 0 ? selected : Math.max(0, Math.min(this.#active, size - 1));
        for (const row of this.#rows) row.index = -1;
        this.#draw();
        if (selected >= 0) this.#nameActiveRow();
    }

    // Begins with the members that have changed last, and takes the focus.
    showLatestChanges() {
        this.#roster.sortBy("changed", false);
        this.#view.scrollTop = 0;
        this.#active = 0;
        this.#activeName = null;
        this.update();
        this.grid.focus();
    }

    #sortBy(key) {
        this.#roster.sortBy(key);
        this.#view.scrollTop = 0;
        this.update();
    }

    #resize() {
        this.#rowHeight = parseFloat(getComputedStyle(this.grid).getPropertyValue("--row-height"));
        this.grid.style.setProperty("--scrollbar", `${this.#view.offsetWidth - this.#view.clientWidth}px`);
        const needed = Math.ceil(this.#view.clientHeight / this.#rowHeight) + 2 * rowsBeyondView;
        while (this.#rows.length < needed) {
            this.#rows.push(makeRow(this.#rows.length));
            this.#room.append(this.#rows.at(-1).node);
        }
        this.update();
    }

    // Row number i of the list is always drawn by the same element, i modulo their number. So a row
    // that stays in view is not touched.
    #draw() {
        const {shown} = this.#roster;
        const first = Math.max(0, Math.floor(this.#view.scrollTop / this.#rowHeight) - rowsBeyondView);
        const {now} = this.#membership;
        for (let index = first; index < first + this.#rows.length; ++index) {
            const row = this.#rows[index % this.#rows.length];
            if (row.index === index) continue;
            row.index = index;
            row.node.hidden = index >= shown.length;
            if (!row.node.hidden) this.#fill(row, shown[index], now);
        }
    }

    #fill(row, member, now) {
        const {node, texts, index} = row;
        node.style.transform = `translateY(${index * this.#rowHeight}px)`;
        node.setAttribute("aria-rowindex", index + 2);
        node.dataset.group = member.group;
        node.classList.toggle("own", member.name === this.#membership.ownName);
        node.classList.toggle("active", index === this.#active);
        columns.forEach(({text}, column) => setText(texts[column], text(member, now)));
    }

    #onClick(event) {
        const node = event.target.closest(".row");
        const row = this.#rows.find(candidate => candidate.node === node);
        if (row === undefined) return;
        this.#activate(row.index);
        this.#onOpen(this.#roster.shown[row.index].name);
    }

    #onKey(event) {
        if (event.target !== this.grid) return;  // a heading has the focus
        const page = Math.floor(this.#view.clientHeight / this.#rowHeight) - 1;
        const last = this.#roster.shown.length - 1;
        const targets = {
            ArrowUp: this.#active - 1, ArrowDown: this.#active + 1, PageUp: this.#active - page,
            PageDown: this.#active + page, Home: 0, End: last,
        };
        if (last < 0) return;
        if (event.key in targets) {
            this.#activate(Math.max(0, Math.min(targets[event.key], last)));
        } else if (event.key === "Enter") {
            this.#onOpen(this.#roster.shown[this.#active].name);
        } else {
            return;
        }
        event.preventDefault();
    }

    #activate(index) {
        this.#active = index;
        this.#activeName = this.#roster.shown[index].name;
        const top = index * this.#rowHeight;
        const view = this.#view;
        if (top < view.scrollTop) view.scrollTop = top;
        const hidden = top + this.#rowHeight - view.scrollTop - view.clientHeight;
        if (hidden > 0) view.scrollTop += hidden;
        this.#draw();
        for (const row of this.#rows) row.node.classList.toggle("active", row.index === index);
        this.#nameActiveRow();
    }

    #nameActiveRow() {
        this.grid.setAttribute("aria-activedescendant", `row-${this.#active % this.#rows.length}`);
    }
}
