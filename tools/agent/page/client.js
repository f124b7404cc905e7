// Talks to the agent: questions, and the stream of events.

const retryMilliseconds = 1000;
const refusedMilliseconds = 5000;
const streamsMax = 4;  // of all pages of one browser
const answerMilliseconds = 30_000;

// The agent cannot be reached, or refuses. The message says why.
export class Unanswered extends Error {
    // `status`: that of HTTP, or 0 if the agent has not answered.
    constructor(message, status) {
        super(message);
        this.status = status;
    }
}

/**
 * Leaves out the password that the page's own URL may have: fetch() refuses a URL with one, and the
 * browser sends it anyway.
 * @param {string} path
 */
const urlOf = path => new URL(`v1/${path}`, location.origin + location.pathname);

// Returns the answer to a GET, or throws Unanswered.
export async function ask(path, parameters = {}) {
    const query = new URLSearchParams(parameters).toString();
    const request = fetch(urlOf(`${path}${query && "?" + query}`), {signal: AbortSignal.timeout(answerMilliseconds)});
    const [status, answer] = await request.then(async response => [response.status, await response.json()])
        .catch(error => [0, {error: error.message}]);
    if (status !== 200) throw new Unanswered(answer.error, status);
    return answer;
}

// Calls `onEvent` for each event that the agent remembers and then for each new one. After a break, it
// goes on with the event after the last one.
//
// A browser opens only six connections to a host, for all its pages together, and each stream holds
// one. So the pages tell each other when they open a stream, and the oldest streams give way for a while.
export class EventStream {
    isRefused = false;
    #onEvent;
    #source = null;
    #after = "0";
    #retryAt = 0;
    #pages = new BroadcastChannel("streams");
    #newerStreams = 0;

    constructor(onEvent) {
        this.#onEvent = onEvent;
        this.#pages.onmessage = () => {
            if (this.#source !== null && ++this.#newerStreams >= streamsMax) this.#break(true);
        };
    }

    // Call this regularly, because it also opens a stream again that has broken.
    follow(isWanted) {
        if (!isWanted) return this.#close();
        if (this.#source !== null || performance.now() < this.#retryAt) return;
        this.#pages.postMessage("opened");
        this.#newerStreams = 0;
        this.#source = new EventSource(urlOf(`events?after=${this.#after}`));
        this.#source.onopen = () => this.isRefused = false;
        this.#source.onmessage = message => this.#take(message);
        // The browser closes the stream after an answer that is none, and otherwise would try again.
        this.#source.onerror = () => this.#break(this.#source.readyState === EventSource.CLOSED);
    }

    #break(isRefused) {
        this.isRefused = isRefused;
        this.#retryAt = performance.now() + (isRefused ? refusedMilliseconds : retryMilliseconds);
        this.#close();
    }

    #close() {
        this.#source?.close();
        this.#source = null;
    }

    #take(message) {
        this.#after = message.lastEventId || this.#after;
        const event = JSON.parse(message.data);
        // The page has missed nothing of what happened before it was opened.
        if (event.event !== "dropped" || this.#after !== "0") this.#onEvent(event);
    }
}
