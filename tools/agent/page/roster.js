// Which members the table shows, and in which order. No drawing here.

import {TextOrder} from "./text_order.js";

const troubleFirst = ["failed", "suspect", "left", "alive"];

// What members are sorted by, as numbers. Those without a number come last.
const numbers = {
    state: member => troubleFirst.indexOf(member.group),
    roundTrip: member => member.round_trip_ms,
    incarnation: member => member.incarnation,
    changed: member => member.changedAt && -member.changedAt,  // latest first
};

const searchedText = member => `${member.label} ${member.address} ${member.description}`.toLowerCase();

export class Roster {
    shown = [];
    #membership;
    #texts = {name: new TextOrder(), address: new TextOrder(), description: new TextOrder()};
    #words = [];
    #group = null;
    #key = "name";
    #isDescending = false;

    constructor(membership) {
        this.#membership = membership;
    }

    // Each word must occur in the name, the address, the metadata or the tags.
    filter(text) {
        this.#words = text.toLowerCase().split(/\s+/).filter(Boolean);
        this.update();
    }

    // Null shows all groups.
    showGroup(name) {
        this.#group = name;
        this.update();
    }

    // Sorts by this key, by default in the other direction if that is so already.
    sortBy(key, isDescending = key === this.#key && !this.#isDescending) {
        this.#isDescending = isDescending;
        this.#key = key;
        this.update();
    }

    get order() {
        return {key: this.#key, isDescending: this.#isDescending};
    }

    update() {
        const valueOf = numbers[this.#key] ?? this.#rankBy(this.#key);
        const rankOf = this.#rankBy("name");
        const sign = this.#isDescending ? -1 : 1;
        this.shown = this.#membership.members
            .filter(member => (this.#group === null || member.group === this.#group) &&
                this.#words.every(word => searchedText(member).includes(word)))
            .map(member => ({member, value: valueOf(member) ?? null, rank: rankOf(member)}))
            .sort((a, b) => (a.value === null) - (b.value === null) ||
                sign * (a.value - b.value) || a.rank - b.rank)
            .map(({member}) => member);
    }

    #rankBy(key) {
        const order = this.#texts[key];
        const field = key === "name" ? "label" : key;
        order.learn(this.#membership.members.map(member => member[field]));
        return member => order.rankOf(member[field]);
    }
}
