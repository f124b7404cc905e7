// Small charts of the agent's counters over the last two minutes.

import {element, setText, svg} from "./elements.js";
import {rate} from "./format.js";

const pointsMax = 120;  // one per second
const gapSeconds = 3;  // without counters
const width = 150;
const height = 32;

// The counters begin again at zero if the agent restarts.
const perSecond = (...names) => (now, before, seconds) =>
    Math.max(0, names.reduce((sum, name) => sum + now[name] - before[name], 0)) / seconds;

// A chart has one line or two. `least` is the lowest value that its top stands for.
const charts = [
    {title: "This node's health score", note: "0 is best", least: 2, lines: [{value: now => now.health_score}]},
    {
        title: "Packets", note: "per second", least: 10,
        lines: [{name: "in", value: perSecond("datagrams_received")}, {name: "out", value: perSecond("datagrams_sent")}],
    },
    {
        title: "Membership messages", note: "per second", least: 1,
        lines: [{value: perSecond("alive_messages", "suspect_messages", "dead_messages")}],
    },
    {title: "Failed probes", note: "per second", least: 1, lines: [{value: perSecond("probes_failed")}]},
];

function pathOf(values, top) {
    const step = width / (pointsMax - 1);
    const left = width - step * (values.length - 1);
    return values.map((value, index) => {
        if (value === null) return "";
        const x = (left + index * step).toFixed(1);
        return `${(values[index - 1] ?? null) === null ? "M" : "L"}${x} ${(height - 1 - value / top * (height - 2)).toFixed(1)}`;
    }).join("");
}

class Chart {
    constructor({title, note, least, lines}) {
        this.least = least;
        this.lines = lines.map(({name, value}) => ({
            value, values: [], path: svg("path"), number: element("b", {text: "–"}), name,
        }));
        const numbers = this.lines.map(({name, number}) =>
            element("span", {class: "number"}, number, name ? ` ${name}` : ""));
        this.node = element("figure", {},
            element("figcaption", {}, element("span", {text: title}), element("span", {class: "muted", text: note})),
            element("div", {class: "plot"}, element("p", {}, ...numbers),
                svg("svg", {viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", "aria-hidden": true},
                    ...this.lines.map(({path}) => path))));
    }

    add(now, before, seconds) {
        const gap = Array(seconds > gapSeconds ? Math.min(pointsMax, Math.round(seconds) - 1) : 0).fill(null);
        for (const line of this.lines) {
            line.values = [...line.values, ...gap, line.value(now, before, seconds)].slice(-pointsMax);
            setText(line.number, rate(line.values.at(-1)));
        }
        const top = Math.max(this.least, ...this.lines.flatMap(({values}) => values));
        for (const {path, values} of this.lines) path.setAttribute("d", pathOf(values, top));
    }
}

export class Charts {
    #charts = charts.map(chart => new Chart(chart));
    #before = null;
    #time = 0;

    constructor(place) {
        place.append(...this.#charts.map(({node}) => node));
    }

    // Takes an answer to `stats`. The first one only tells where the counters begin.
    add(stats) {
        const now = performance.now();
        if (this.#before !== null) {
            for (const chart of this.#charts) chart.add(stats, this.#before, (now - this.#time) / 1000);
        }
        this.#before = stats;
        this.#time = now;
    }
}
