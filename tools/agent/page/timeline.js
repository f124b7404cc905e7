// The last hour of the members that have changed, or the time since the agent started: one line
// each, colored by state. A click on a line opens the member.

import {element, setText} from "./elements.js";
import {clockTime} from "./format.js";
import {historySpan} from "./membership.js";
import {label} from "./readable.js";

const spanMin = 60 * 1000;
const linesMax = 8;

// Nothing is known about the time of a gap. After it, the line goes on with the latest change,
// whose `since` then says where its part begins.
function withGap(changes, {begin, end}) {
    const untilEnd = changes.filter(({time, since = time}) => since <= end);
    const resumed = end < Infinity && untilEnd.length > 0 ? [{...untilEnd.at(-1), since: end}] : [];
    return [...changes.filter(({time, since = time}) => since < begin),
        {time: begin, group: "unknown", text: "could not be observed"}, ...resumed, ...changes.slice(untilEnd.length)];
}

// Redrawing keeps the buttons, because the user may be about to click on one.
function makeLane(onOpen) {
    const name = element("span", {class: "lane-name"});
    const track = element("span", {class: "track"});
    const button = element("button", {type: "button", class: "lane"}, name, track);
    button.addEventListener("click", () => onOpen(button.value));
    return {item: element("li", {}, button), button, name, track};
}

export class Timeline {
    #lanes;
    #none = element("p", {class: "muted", text: "No member has changed."});
    #axisBegin = element("span");
    #more = element("button", {type: "button"});
    #axis = element("p", {class: "axis muted"}, this.#axisBegin, this.#more, element("span", {text: "now"}));
    #membership;
    #begin = 0;  // of all lines
    #length = historySpan;

    // `onOpen` is called with the name of the member whose line was chosen, and `onMore` if the user
    // wants to see the members that have no line.
    constructor(place, membership, onOpen, onMore) {
        this.#membership = membership;
        this.#lanes = Array.from({length: linesMax}, () => makeLane(onOpen));
        this.#more.addEventListener("click", onMore);
        const items = this.#lanes.map(({item}) => item);
        place.append(element("ol", {class: "lanes"}, ...items), this.#none, this.#axis);
        this.draw();
    }

    draw() {
        const {now, knownSince, listedAt} = this.#membership;
        this.#length = Math.max(spanMin, Math.min(historySpan, now - knownSince));
        this.#begin = now - this.#length;
        const isRecent = time => time > now - historySpan;
        const hasTrouble = ([, {changes}]) => changes.some(({time, group}) => isRecent(time) && group !== "alive");
        const histories = [...this.#membership.histories].filter(([, {changedAt}]) => isRecent(changedAt))
            .sort(([, a], [, b]) => b.changedAt - a.changedAt);
        const chosen = [...histories.filter(hasTrouble), ...histories.filter(one => !hasTrouble(one))].slice(0, linesMax);
        const more = histories.length - chosen.length;
        this.#lanes.forEach((lane, index) => {
            lane.item.hidden = index >= chosen.length;
            if (!lane.item.hidden) this.#fill(lane, ...chosen[index]);
        });
        this.#none.hidden = histories.length > 0 || listedAt === null;
        this.#axis.hidden = histories.length === 0;
        this.#more.hidden = more === 0;
        setText(this.#axisBegin, clockTime(this.#begin).slice(0, 5));
        setText(this.#more, `${more} more ${more === 1 ? "member" : "members"} changed`);
    }

    // The part of a line, in percent from the left, that stands for `time`.
    #position(time) {
        return 100 * Math.min(1, Math.max(0, (time - this.#begin) / this.#length));
    }

    // The parts are kept where they can be, or their tooltips would close.
    #fill(lane, name, {changes}) {
        const {gaps, isFresh, listedAt} = this.#membership;
        const parts = [...gaps, ...isFresh ? [] : [{begin: listedAt, end: Infinity}]].reduce(withGap, changes);
        if (lane.track.children.length !== parts.length) lane.track.replaceChildren(...parts.map(() => element("span")));
        const begins = parts.map(({time, since = time}) => since);
        const shown = label(name);
        parts.forEach(({time, group, text}, index) => {
            const [begin, end] = [begins[index], begins[index + 1] ?? Infinity];
            const part = lane.track.children[index];
            part.hidden = end <= this.#begin;
            part.dataset.group = group;
            part.title = `${clockTime(time)} ${shown} ${text}`;
            // Even the latest change has a width that can be seen.
            part.style.left = `min(${this.#position(begin)}%, 100% - 4px)`;
            part.style.right = `${100 - this.#position(end)}%`;
        });
        lane.button.value = name;
        lane.button.setAttribute("aria-label", lane.track.lastElementChild.title);
        lane.name.title = shown;
        setText(lane.name, shown);
    }
}
