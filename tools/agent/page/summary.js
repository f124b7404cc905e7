// The head of the page in words: the state of the cluster, and how this agent is set up.

import {age, clockTime, count} from "./format.js";
import {label, readable} from "./readable.js";

/** @typedef {import("./membership.js").Membership} Membership */

/** @type {Record<string, string>} */
const encryptionTexts = {on: "encrypted", partial: "encryption not enforced", off: "not encrypted"};

/**
 * Members that have left do not count.
 * @param {(group: string) => number} countOf how many members are in a group of membership.js
 * @returns {{group: string, text: string}} the worst state, and a sentence such as "1 of 5 members failed"
 */
export function clusterState(countOf) {
    const failed = countOf("failed");
    const suspect = countOf("suspect");
    const all = countOf("alive") + suspect + failed;
    const ofAll = `of ${count(all)} ${all === 1 ? "member" : "members"}`;
    const suspected = `${suspect === 1 ? "is" : "are"} suspected`;
    if (failed > 0) {
        const more = suspect > 0 ? `, ${count(suspect)} ${suspected}` : "";
        return {group: "failed", text: `${count(failed)} ${ofAll} failed${more}`};
    }
    if (suspect > 0) return {group: "suspect", text: `${count(suspect)} ${ofAll} ${suspected}`};
    if (all === 0) return {group: "left", text: "This node has left the cluster"};
    if (all === 1) return {group: "alive", text: "1 member is alive"};
    return {group: "alive", text: `${all === 2 ? "Both" : `All ${count(all)}`} members are alive`};
}

/**
 * Only a fresh list says anything about the present.
 * @param {Membership} membership
 */
export function headline(membership) {
    const {state} = membership;
    if (state === "fresh") return clusterState(group => membership.countOf(group));
    if (state === "waiting") return {group: "none", text: "Waiting for the list of members"};
    const {failure} = membership.freshness;
    return {group: "left", text: failure?.status ? `The agent refuses: ${readable(failure.message)}` : "The agent does not answer"};
}

/**
 * Dates what the page shows. Empty while that is fresh, or while there is nothing.
 * @param {Membership} membership
 */
export function staleNotice({isFresh, listedAt, now}) {
    if (isFresh || listedAt === null) return "";
    return `Not up to date: this is the state of ${clockTime(listedAt)}, ${age(now - listedAt)} ago.`;
}

/**
 * @param {{node: string, label: string, encryption: string, version: string,
 *     members: {name: string, address: string}[]}} details the answer to `details`
 * @returns {Record<string, string>} texts by the id of their element
 */
export function agentFacts(details) {
    return {
        "node-name": label(details.node),
        "node-address": details.members.find(({name}) => name === details.node)?.address ?? "",
        label: details.label === "" ? "no label" : `label ${label(details.label)}`,
        encryption: encryptionTexts[details.encryption],
        version: `version ${details.version}`,
    };
}
