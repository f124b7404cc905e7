// The members as the page knows them: which are shown, and in which order. No drawing here.

import {description} from "./format.js";
import {TextOrder} from "./text_order.js";

export const groups = [
    {name: "alive", states: ["alive"]},
    {name: "suspect", states: ["suspect", "unreachable"]},
    {name: "failed", states: ["failed"]},
    {name: "left", states: ["left", "leaving"]},
];
const troubleFirst = ["failed", "suspect", "left", "alive"];

export function groupOf(state) {
    return groups.find(group => group.states.includes(state))?.name ?? "left";
}

// What members are sorted by, as numbers. Those without a number come last.
const numbers = {
    state: member => troubleFirst.indexOf(member.group),
    roundTrip: member => member.round_trip_ms,
    incarnation: member => member.incarnation,
    changed: member => member.changedAt && -member.changedAt,  // latest first
};

export class Roster {
    members = [];
    shown = [];
    ownName = "";
    #texts = {name: new TextOrder(), address: new TextOrder(), description: new TextOrder()};
    #words = [];
    #group = null;
    #key = "name";
    #isDescending = false;

    // Takes over the members of an answer to `details`.
    replace(members, ownName) {
        this.ownName = ownName;
        this.members = members;
        for (const member of members) {
            member.group = groupOf(member.state);
            member.changedAt = member.changed ? Date.parse(member.changed) : null;
            member.description = description(member);
            member.searched = `${member.name} ${member.address} ${member.description}`.toLowerCase();
        }
        this.#choose();
    }

    // Each word must occur in the name, the address, the metadata or the tags.
    filter(text) {
        this.#words = text.toLowerCase().split(/\s+/).filter(Boolean);
        this.#choose();
    }

    // Null shows all groups.
    showGroup(name) {
        this.#group = name;
        this.#choose();
    }

    // Sorts by this key, by default in the other direction if that is so already.
    sortBy(key, isDescending = key === this.#key && !this.#isDescending) {
        this.#isDescending = isDescending;
        this.#key = key;
        this.#choose();
    }

    get order() {
        return {key: this.#key, isDescending: this.#isDescending};
    }

    countOf(group) {
        return this.members.reduce((sum, member) => sum + (member.group === group), 0);
    }

    #choose() {
        const valueOf = numbers[this.#key] ?? this.#rankBy(this.#key);
        const rankOf = this.#rankBy("name");
        const sign = this.#isDescending ? -1 : 1;
        this.shown = this.members
            .filter(member => (this.#group === null || member.group === this.#group) &&
                this.#words.every(word => member.searched.includes(word)))
            .map(member => ({member, value: valueOf(member) ?? null, rank: rankOf(member)}))
            .sort((a, b) => (a.value === null) - (b.value === null) ||
                sign * (a.value - b.value) || a.rank - b.rank)
            .map(({member}) => member);
    }

    #rankBy(key) {
        const order = this.#texts[key];
        order.learn(this.members.map(member => member[key]));
        return member => order.rankOf(member[key]);
    }
}
