// What the agent's events mean. Events without an entry here, such as messages, are not shown:
// there may be thousands of them per second.

import {label, listedName, readable} from "./readable.js";

// `group` is the state that the member is in afterwards; absent if the event does not change it.
const kinds = {
    join: {group: "alive", text: () => "joined"},
    refute: {group: "alive", text: () => "refuted the suspicion"},
    suspect: {group: "suspect",
        text: ({accuser, accuser_bytes: bytes}) =>
            accuser ? `is suspected by ${label(listedName(accuser, bytes))}` : "is suspected"},
    unreachable: {group: "suspect", text: () => "has not refuted the suspicion in time"},
    failed: {group: "failed", text: () => "failed"},
    leave: {group: "left", text: () => "left"},
    reap: {group: "none", text: () => "was removed from the list"},
    update: {text: event => event.tags ? "changed its tags" : "changed its metadata"},
    conflict: {text: event => `has a name conflict with the node at ${event.claimant}`},
    name_lost: {text: event => 
        `is already taken by the node at ${event.address}; rename this agent`},
    query: {text: event => `sent the query ${readable(event.name)}`},
    user: {text: event => event.name && `User event ${readable(event.name)}`},  // not memberlist's plain messages
    restarted: {text: () => "The agent has restarted"},
    dropped: {text: event => `${event.count} events were missed`},
    joined: {text: event => `Joined through ${event.seeds} ${event.seeds === 1 ? "seed" : "seeds"}`},
    join_failed: {text: event => `Could not join: ${readable(event.error)}`},
};

// In a query, the field `name_bytes` belongs to the query's own name if that is cut or not UTF-8.
function memberOf({node, name = "", name_bytes: bytes}) {
    if (node === undefined) return "";
    return listedName(node, /\uFFFD|… \d+ bytes$/.test(name) ? undefined : bytes);
}

// Returns null for events that are not shown.
export function explain(event) {
    const kind = kinds[event.event];
    const text = kind?.text(event);
    if (!text) return null;
    return {time: Date.parse(event.time), name: memberOf(event), text, group: kind.group ?? null};
}
