// Talks to the agent: questions, and the stream of events.

const retryMilliseconds = 5000;
const answerMilliseconds = 30_000;

// The agent cannot be reached, or refuses. The message says why.
export class Unanswered extends Error {}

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
    if (status !== 200) throw new Unanswered(answer.error);
    return answer;
}

// Calls `onEvent` for each event that the agent remembers and then for each new one, and `onState`
// with whether new ones will come. The browser reconnects by itself, except after an answer that is no
// stream, for example if too many clients follow events. `after`: the id of the last known event.
export function follow(onEvent, onState, after = "0") {
    const source = new EventSource(urlOf(`events?after=${after}`));
    source.onopen = () => onState(true);
    source.onmessage = message => {
        after = message.lastEventId || after;
        const event = JSON.parse(message.data);
        // The page has missed nothing of what happened before it was opened.
        if (event.event !== "dropped" || after !== "0") onEvent(event);
    };
    source.onerror = () => {
        onState(false);
        if (source.readyState === EventSource.CLOSED)
            setTimeout(() => follow(onEvent, onState, after), retryMilliseconds);
    };
}
