// All about one member: its state, what happened to it, and how its list of members differs from ours.

import {ask} from "./client.js";
import {element, setText} from "./elements.js";
import {feedItem} from "./feed.js";
import {age, clockTime, metadata, roundTrip, tagsOf} from "./format.js";
import {historySpan} from "./membership.js";
import {label} from "./readable.js";
import {staleNotice} from "./summary.js";

const namesMax = 100;  // in each list
const silentMemberStatus = 500;

// The names and values of its fields, in turn.
function fields(member, now) {
    if (member === undefined) return ["State", "not listed"];
    return [
        ["State", member.state],
        ["Address", member.address],
        ["Round trip", roundTrip(member.round_trip_ms)],
        ["Incarnation", `${member.incarnation ?? "–"}`],
        ["Changed", member.changedAt === null ? "–"
            : `${new Date(member.changedAt).toLocaleString()} (${age(now - member.changedAt)} ago)`],
        ...tagsOf(member).map(([name, value]) => [`Tag ${name}`, value]),
        member.meta ? ["Metadata", metadata(member)] : [],
    ].flat();
}

function names(title, list) {
    if (list.length === 0) return [];
    const shown = list.slice(0, namesMax).map(label);
    if (list.length > namesMax) shown.push(`and ${list.length - namesMax} more`);
    return [element("h3", {text: title}), element("ul", {}, ...shown.map(name => element("li", {text: name})))];
}

function differences({missing, unknown_here: unknown, members}) {
    if (missing.length + unknown.length === 0)
        return [element("p", {text: `It lists the same ${members} members as this agent.`})];
    return [...names("Missing from its list", missing), ...names("Only in its list", unknown)];
}

function whyNotCompared({status, message}) {
    if (status === 0) return "The agent does not answer, so the member could not be asked.";
    return status === silentMemberStatus ? `It did not answer: ${message}` : `The agent could not ask it: ${message}`;
}

// Updating keeps the elements, so that selected text stays selected.
export class MemberDetails {
    #dialog;
    #membership;
    #name = "";
    #shownChanges = "";
    #title = element("h2", {id: "member-name"});
    #notice = element("p", {class: "notice"});
    #fields = element("dl");
    #compare = element("button", {type: "button", text: "Which members does it see?"});
    #result = element("div", {role: "status"});
    #history = element("div");

    constructor(dialog, membership) {
        this.#dialog = dialog;
        this.#membership = membership;
        const close = element("button", {type: "button", class: "quiet", text: "Close"});
        close.addEventListener("click", () => dialog.close());
        this.#compare.addEventListener("click", () => this.#compareLists());
        dialog.append(element("header", {}, this.#title, close), this.#notice, this.#fields, this.#compare,
            this.#result, this.#history);
    }

    open(name) {
        this.#name = name;
        this.#result.replaceChildren();
        setText(this.#title, label(name));
        this.#dialog.showModal();
        this.update();
    }

    update() {
        if (!this.#dialog.open) return;
        const membership = this.#membership;
        const member = membership.find(this.#name);
        this.#dialog.dataset.group = member?.group ?? "none";
        setText(this.#notice, staleNotice(membership));
        this.#showFields(fields(member, membership.now));
        this.#compare.hidden = member?.group !== "alive" && member?.group !== "suspect";
        this.#compare.disabled = !membership.isFresh;
        if (this.#compare.hidden) this.#result.replaceChildren();
        const changes = membership.histories.get(this.#name)?.changes ?? [];
        this.#showChanges(changes.filter(({time}) => time > membership.now - historySpan).reverse());
    }

    #showFields(texts) {
        if (this.#fields.children.length !== texts.length)
            this.#fields.replaceChildren(...texts.map((_, index) => element(index % 2 === 0 ? "dt" : "dd")));
        texts.forEach((text, index) => setText(this.#fields.children[index], text));
    }

    #showChanges(changes) {
        const json = JSON.stringify(changes);
        if (json === this.#shownChanges) return;
        this.#shownChanges = json;
        this.#history.hidden = changes.length === 0;
        this.#history.replaceChildren(element("h3", {text: "Last hour"}),
            element("ol", {class: "feed"}, ...changes.map(change => feedItem(change, change.text))));
    }

    // A late answer replaces only its own question, which is gone if another member has been opened.
    async #compareLists() {
        const question = element("p", {class: "muted", text: "Asking …"});
        this.#result.replaceChildren(question);
        const answer = await ask("compare", {name: this.#name})
            .then(differences, error => [element("p", {text: whyNotCompared(error)})]);
        question.replaceWith(...answer, element("p", {class: "muted", text: `As of ${clockTime(this.#membership.now)}`}));
    }
}
