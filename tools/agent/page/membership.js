// All that the page knows about the members: the agent's latest list, how fresh that is, and how
// each member came to its state. Every part of the page draws from here. No drawing or asking here.
//
// The list alone says what holds now. Each member's history ends in the state that the list has.

import {description} from "./format.js";
import {Freshness} from "./freshness.js";
import {History} from "./history.js";
import {label} from "./readable.js";

/** @typedef {import("./history.js").Change} Change */
/**
 * A member of the answer to `details`, which has further fields, and what the page adds to it.
 * @typedef {object} Member
 * @property {string} name Identifies it, also in commands.
 * @property {string} address
 * @property {string} state
 * @property {string | null} changed
 * @property {Record<string, string>} [tags]
 * @property {string} label The name as the page shows it.
 * @property {string} description
 * @property {string} group
 * @property {number | null} changedAt
 */

export const groups = [
    {name: "alive", states: ["alive"]},
    {name: "suspect", states: ["suspect", "unreachable"]},
    {name: "failed", states: ["failed"]},
    {name: "left", states: ["left", "leaving"]},
];
export const historySpan = 60 * 60 * 1000;

const unlistedMax = 2000;  // histories of members that the list does not have
const waitingEventsMax = 20_000;
const startJitter = 1000;  // the agent computes its start anew for each list

/** @param {string} state */
const groupOf = state => groups.find(group => group.states.includes(state))?.name ?? "none";

export class Membership {
    freshness = new Freshness();
    /** @type {Member[]} */
    members = [];
    ownName = "";
    /** @type {number | null} When the list was made. This and the times below are the agent's. */
    listedAt = null;
    // When the agent started, or the first one, if it has restarted since the page was opened.
    knownSince = Infinity;
    /** @type {{begin: number, end: number}[]} When the agent was lost or down. */
    gaps = [];
    /** @type {Map<string, History>} By name. */
    histories = new Map();
    /** @type {Map<string, Member>} */
    #byName = new Map();
    /** @type {(Change & {name: string})[]} Events that came after the latest request for the list. */
    #waiting = [];
    /** @type {(Change & {name: string})[]} Those that came before it, which its answer agrees with. */
    #due = [];
    #agentStart = -Infinity;
    #askedAt = 0;
    #clockOffset = Date.now() - performance.now();

    // The present by the agent's clock, which may differ from the browser's.
    get now() {
        return performance.now() + this.#clockOffset;
    }

    get state() {
        return this.freshness.state(performance.now());
    }

    get isFresh() {
        return this.state === "fresh";
    }

    // Only members of Serf clusters have tags, and they have them even if there are none.
    get isSerf() {
        return this.members[0]?.tags !== undefined;
    }

    /** @param {string} name */
    find(name) {
        return this.#byName.get(name);
    }

    /** @param {string} group */
    countOf(group) {
        return this.members.reduce((sum, member) => sum + Number(member.group === group), 0);
    }

    /** @param {Change & {name: string}} event One that changes a member's state. */
    onEvent(event) {
        if (this.#waiting.length < waitingEventsMax) this.#waiting.push(event);
    }

    onAsked() {
        this.#askedAt = performance.now();
        this.freshness.onAsked(this.#askedAt);
        this.#due = this.#due.concat(this.#waiting.splice(0)).slice(-waitingEventsMax);
    }

    /** @param {{node: string, time: string, members: Member[]}} details The agent's answer. */
    onListed({node, time, members}) {
        const wasLost = this.state === "lost";
        const listedAt = Date.parse(time);
        for (const member of members) {
            member.label = label(member.name);
            member.description = description(member);
            member.group = groupOf(member.state);
            member.changedAt = member.changed ? Date.parse(member.changed) : null;
        }
        this.members = members;
        this.ownName = node;
        this.#byName = new Map(members.map(member => [member.name, member]));
        this.#noteGap(wasLost, listedAt);
        this.#extendHistories(listedAt);
        this.listedAt = listedAt;
        // The agent has read its clock at some time between the request and the answer.
        this.#clockOffset = Math.max(listedAt - performance.now(), Math.min(this.#clockOffset, listedAt - this.#askedAt));
        this.freshness.onListed(members.length);
    }

    /**
     * A page that was only hidden has no gap, because the agent tells it the events of that time.
     * @param {boolean} wasLost
     * @param {number} listedAt
     */
    #noteGap(wasLost, listedAt) {
        const own = this.find(this.ownName);
        const start = own?.group === "alive" ? own.changedAt ?? listedAt : this.#agentStart;
        const begin = this.listedAt ?? Infinity;
        const hasRestarted = start > Math.max(begin, this.#agentStart + startJitter);
        if (begin < listedAt && (wasLost || hasRestarted)) this.gaps.push({begin, end: wasLost ? listedAt : start});
        this.gaps = this.gaps.filter(({end}) => end > listedAt - historySpan);
        this.#agentStart = start;
        this.knownSince = Math.min(this.knownSince, start);
    }

    /** @param {number} listedAt */
    #extendHistories(listedAt) {
        for (const event of this.#due.splice(0)) this.#historyOf(event.name).addEvent(event);
        for (const {name, group, state, changedAt} of this.members)
            this.#historyOf(name).addListed(group, `is listed as ${state}`, changedAt, listedAt);
        const unlisted = [...this.histories].filter(([name]) => !this.#byName.has(name));
        for (const [, history] of unlisted) history.addListed("none", "is no longer listed", null, listedAt);
        unlisted.sort(([, a], [, b]) => b.changedAt - a.changedAt).forEach(([name, history], rank) => {
            if (rank >= unlistedMax || history.changedAt < listedAt - historySpan) this.histories.delete(name);
        });
    }

    /** @param {string} name */
    #historyOf(name) {
        const history = this.histories.get(name) ?? new History();
        this.histories.set(name, history);
        return history;
    }
}
