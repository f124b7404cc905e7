// The head of the page in words: the state of the cluster, and how this agent is set up.

import {count} from "./format.js";

/** @type {Record<string, string>} */
const encryptionTexts = {on: "encrypted", partial: "encryption not enforced", off: "not encrypted"};

/**
 * Members that have left do not count.
 * @param {(group: string) => number} countOf how many members are in a group of roster.js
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
 * @param {{label: string, encryption: string, version: string}} details the answer to `details`
 * @returns {Record<string, string>} texts by the id of their element
 */
export function agentFacts({label, encryption, version}) {
    return {
        label: label === "" ? "no label" : `label ${label}`,
        encryption: encryptionTexts[encryption],
        version: `version ${version}`,
    };
}
