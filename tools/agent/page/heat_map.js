// Round-trip times as colors: between all members if their coordinates are known, or else from this
// agent to each member.

import {byNeighborhood, distance} from "./distances.js";
import {element, setText} from "./elements.js";
import {roundTrip} from "./format.js";
import {label} from "./readable.js";

const steps = 7;  // style.css has a color for each
const cellMax = 24;  // pixels
const matrixMax = 120;  // members; more would be smaller than a pixel
const edgeMax = 160;  // pixels; the height of the map, and the width of a matrix

// The cells of a map: their values in rows of `columns`, and the text for each.
function matrixOf(coordinates) {
    const size = Math.min(coordinates.length, matrixMax);
    const evenly = (_, index) => coordinates[Math.floor(index * coordinates.length / size)];
    const members = byNeighborhood(Array.from({length: size}, evenly));
    const values = members.flatMap((from, row) =>
        members.map((to, column) => row === column ? null : distance(from, to)));
    return {
        values, columnsFor: () => size, widthMax: edgeMax,
        nameOf: cell => `${label(members[Math.floor(cell / size)].name)} – ${label(members[cell % size].name)}`,
        note: size < coordinates.length ? `${size} of ${coordinates.length} members, neighbors side by side`
            : "Between all members, neighbors side by side",
    };
}

function rowOf(members) {
    const known = members.filter(member => member.round_trip_ms != null)
        .sort((a, b) => a.round_trip_ms - b.round_trip_ms);
    return {
        values: known.map(member => member.round_trip_ms), widthMax: Infinity,
        columnsFor: width => {
            const fitting = Math.sqrt(width * edgeMax / Math.max(1, known.length));
            return Math.floor(width / Math.max(2, Math.min(cellMax, Math.floor(fitting))));
        },
        nameOf: cell => known[cell].label,
        note: known.length > 0 ? "From this agent to each member, the nearest first" : "No member has answered a probe yet",
    };
}

export class HeatMap {
    #canvas = element("canvas", {tabindex: 0, role: "img"});
    #caption = element("p", {class: "caption", role: "status"});
    #swatches = Array.from({length: steps}, (_, step) => element("i", {class: `heat heat-${step}`}));
    #low = element("span");
    #high = element("span");
    #legend = element("p", {class: "legend muted"}, this.#low, ...this.#swatches, this.#high);
    #members = [];
    #coordinates = [];
    #map = rowOf([]);
    #cell = cellMax;
    #columns = 1;
    #chosen = null;

    constructor(place) {
        place.append(this.#canvas, element("div", {class: "beside"}, this.#caption, this.#legend));
        this.#canvas.addEventListener("pointermove", event => this.#point(event));
        this.#canvas.addEventListener("pointerleave", () => this.#choose(null));
        this.#canvas.addEventListener("blur", () => this.#choose(null));
        this.#canvas.addEventListener("keydown", event => this.#onKey(event));
        new ResizeObserver(() => this.draw()).observe(place);
    }

    // A new agent knows only its own coordinate.
    get hasMatrix() {
        return this.#coordinates.length > 1;
    }

    showCoordinates(coordinates) {
        this.#coordinates = coordinates;
        this.#update();
    }

    // A matrix takes long to draw, so it changes only if one of its members has gone.
    showMembers(members) {
        this.#members = members;
        const present = new Set(members.filter(({group}) => group === "alive" || group === "suspect").map(({name}) => name));
        const remaining = this.#coordinates.filter(({name}) => present.has(name));
        if (!this.hasMatrix || remaining.length < this.#coordinates.length) this.showCoordinates(remaining);
    }

    #update() {
        const name = this.#chosen === null ? null : this.#map.nameOf(this.#chosen);
        this.#map = this.hasMatrix ? matrixOf(this.#coordinates) : rowOf(this.#members);
        const isSame = this.#chosen in this.#map.values && this.#map.nameOf(this.#chosen) === name;
        if (!isSame) this.#chosen = null;
        this.draw();
    }

    draw() {
        const {values, columnsFor, widthMax, note} = this.#map;
        const width = Math.min(widthMax, this.#canvas.parentElement.clientWidth);
        if (width === 0) return;
        this.#columns = Math.max(1, columnsFor(width));
        this.#cell = Math.min(cellMax, width / this.#columns);
        const rows = Math.ceil(values.length / this.#columns);
        const ratio = devicePixelRatio;
        const edge = position => Math.round(position * this.#cell * ratio);
        this.#canvas.width = edge(Math.min(this.#columns, values.length));
        this.#canvas.height = edge(rows);
        this.#canvas.style.width = `${this.#canvas.width / ratio}px`;
        this.#canvas.hidden = values.length === 0;
        this.#canvas.setAttribute("aria-label", note);
        const context = this.#canvas.getContext("2d");
        const colors = this.#swatches.map(swatch => getComputedStyle(swatch).backgroundColor);
        const stepOf = this.#scale(values.filter(value => value !== null));
        const gap = this.#cell * ratio >= 6 ? 1 : 0;
        values.forEach((value, index) => {
            if (value === null) return;
            const [x, y] = [index % this.#columns, Math.floor(index / this.#columns)];
            context.fillStyle = colors[stepOf(value)];
            context.fillRect(edge(x), edge(y), edge(x + 1) - edge(x) - gap, edge(y + 1) - edge(y) - gap);
        });
        this.#choose(this.#chosen);
    }

    // Logarithmic, because some members are a thousand times as far away as others.
    #scale(values) {
        const least = 0.01;
        const low = values.reduce((a, b) => Math.min(a, b), Infinity);
        // At least twice the lowest value, so that small differences do not look large.
        const high = values.reduce((a, b) => Math.max(a, b), 2 * Math.max(low, least));
        this.#legend.hidden = values.length === 0;
        setText(this.#low, roundTrip(low));
        setText(this.#high, roundTrip(high));
        const [from, to] = [Math.log(Math.max(low, least)), Math.log(high)];
        return value => Math.max(0, Math.min(steps - 1, Math.floor((Math.log(value) - from) / (to - from) * steps)));
    }

    #point({offsetX, offsetY}) {
        const cell = Math.floor(offsetY / this.#cell) * this.#columns + Math.floor(offsetX / this.#cell);
        this.#choose(cell);
    }

    #onKey(event) {
        const moves = {ArrowLeft: -1, ArrowRight: 1, ArrowUp: -this.#columns, ArrowDown: this.#columns};
        if (!(event.key in moves)) return;
        event.preventDefault();
        const next = this.#chosen === null ? 0 : this.#chosen + moves[event.key];
        if (next in this.#map.values) this.#choose(next);
    }

    // Describes a cell, or the whole map.
    #choose(cell) {
        const {values, nameOf, note} = this.#map;
        this.#chosen = cell !== null && cell in values ? cell : null;
        const value = values[this.#chosen] ?? null;
        setText(this.#caption, value === null ? note : `${nameOf(this.#chosen)}: ${roundTrip(value)}`);
    }
}
