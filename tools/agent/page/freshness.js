// Whether the latest list of members may be shown as the present. Times are those of performance.now(),
// which no change of the clock moves.

const pauseMin = 1000;
const pauseMax = 4000;
const pausePerMember = 2;  // milliseconds; a long list costs the agent and the network more
const lateness = 750;  // that a list may have, besides the age of two pauses
const silenceMax = 5000;

export class Freshness {
    /** @type {{status: number, message: string} | null} Why the latest request has failed. */
    failure = null;
    // Milliseconds from one request for the list to the next.
    pause = pauseMin;
    // When the latest list was asked for. Its answer may have been under way ever since.
    #listedAt = -Infinity;
    #heardAt = -Infinity;
    /** @type {number | null} Null unless a request for the list is open. */
    #askedAt = null;

    /**
     * "fresh": the list is recent. "waiting": it is not, but the agent is not to blame, as when a
     * hidden page is shown again. "lost": the agent is silent, or refuses.
     * @param {number} now
     */
    state(now) {
        if (this.failure !== null) return "lost";
        if (now - this.#listedAt <= 2 * this.pause + lateness) return "fresh";
        const isSilent = this.#askedAt !== null && now - Math.max(this.#askedAt, this.#heardAt) > silenceMax;
        return isSilent ? "lost" : "waiting";
    }

    /** @param {number} now */
    onAsked(now) {
        this.#askedAt = now;
    }

    /**
     * The agent has answered another question, so a late list is only slow. An agent that is lost
     * comes back only with a list.
     * @param {number} now
     */
    onHeard(now) {
        if (this.state(now) !== "lost") this.#heardAt = now;
    }

    /** @param {number} members How many the list has. */
    onListed(members) {
        this.pause = Math.max(pauseMin, Math.min(pauseMax, members * pausePerMember));
        this.#listedAt = this.#askedAt ?? -Infinity;
        this.#askedAt = null;
        this.failure = null;
    }

    /** @param {{status: number, message: string}} failure */
    onFailed(failure) {
        this.#askedAt = null;
        this.failure = failure;
    }
}
