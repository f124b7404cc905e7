// The changes of one member's state. Events tell them best, but some are missed, and some changes
// have none. So each list of members adds what the events have not told.

/**
 * @typedef {object} Change
 * @property {number} time By the agent's clock.
 * @property {string} group A group of membership.js, or "none" if the member is not listed.
 * @property {string} text Such as "is suspected by db-1".
 * @property {boolean} [isFromList]
 */

const changesMax = 200;

/** @type {(event: Change, neighbor?: Change) => boolean} */
const isListingOf = (event, neighbor) => neighbor?.isFromList === true && neighbor.group === event.group;

export class History {
    /** @type {Change[]} In the order of their times. */
    changes = [];

    /**
     * An event may come after the list that has shown its change, and then takes that change's place.
     * @param {Change} change
     */
    addEvent(change) {
        const later = this.changes.findIndex(({time}) => time > change.time);
        const index = later < 0 ? this.changes.length : later;
        const [before, after] = [this.changes.slice(0, index), this.changes.slice(index)];
        if (isListingOf(change, before.at(-1))) before.pop();
        if (isListingOf(change, after[0])) after.shift();
        this.changes = [...before, change, ...after].slice(-changesMax);
    }

    /**
     * Afterwards, the history ends in `group`.
     * @param {string} group
     * @param {string} text
     * @param {number | null} changedAt When the list says that the state has changed.
     * @param {number} listedAt
     */
    addListed(group, text, changedAt, listedAt) {
        const latest = this.changes.at(-1);
        if (latest?.group === group) return;
        const before = latest?.time ?? -Infinity;
        const time = changedAt !== null && changedAt >= before ? changedAt : Math.max(before, listedAt);
        this.changes = [...this.changes, {time, group, text, isFromList: true}].slice(-changesMax);
    }

    // When the member has last changed. It is no news that the agent forgets a member that has gone.
    get changedAt() {
        const [before, latest] = [this.changes.at(-2), this.changes.at(-1)];
        const isForgotten = latest?.group === "none" && (before?.group === "failed" || before?.group === "left");
        return (isForgotten ? before : latest)?.time ?? -Infinity;
    }
}
