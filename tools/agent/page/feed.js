// The list of events, latest first.

import {element} from "./elements.js";
import {timeOrDate} from "./format.js";
import {label} from "./readable.js";

const entriesMax = 200;

// A line of a list with the class "feed".
export function feedItem({time, group}, ...sentence) {
    return element("li", {"data-group": group ?? "none"},
        element("time", {datetime: new Date(time).toISOString(), text: timeOrDate(time)}),
        element("span", {}, ...sentence));
}

export class Feed {
    #list;
    #waiting = [];

    constructor(list) {
        this.#list = list;
        list.append(element("li", {class: "muted none", text: "Nothing has happened yet."}));
    }

    // Takes an explained event. Draws at most once per frame, however many there are.
    add(entry) {
        if (this.#waiting.length === 0) requestAnimationFrame(() => this.#draw());
        this.#waiting.push(entry);
        if (this.#waiting.length > entriesMax) this.#waiting.shift();  // no frames while in the background
    }

    #draw() {
        const latest = this.#waiting.reverse();
        this.#waiting = [];
        this.#list.querySelector(".none")?.remove();
        this.#list.prepend(...latest.map(entry =>
            feedItem(entry, element("b", {text: label(entry.name)}), ` ${entry.text}`)));
        while (this.#list.children.length > entriesMax) this.#list.lastElementChild.remove();
    }
}
