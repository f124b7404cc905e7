// The buttons that show how many members are in each state, and choose one.

import {element, setText} from "./elements.js";
import {count} from "./format.js";
import {groups} from "./membership.js";

const all = {name: "all", states: []};

export class StateFilter {
    #membership;
    #roster;
    #onChoice;
    #buttons;

    constructor(place, membership, roster, onChoice) {
        this.#membership = membership;
        this.#roster = roster;
        this.#onChoice = onChoice;
        this.#buttons = [all, ...groups].map(group => {
            const number = element("b");
            const button = element("button",
                {type: "button", "aria-pressed": group === all, "data-group": group.name},
                number, " ", element("span", {text: group.name}));
            button.addEventListener("click", () => this.choose(group));
            return {group, button, number};
        });
        place.append(...this.#buttons.map(({button}) => button));
    }

    // By default, all members.
    choose(chosen = all) {
        for (const {group, button} of this.#buttons) button.setAttribute("aria-pressed", group === chosen);
        this.#roster.showGroup(chosen === all ? null : chosen.name);
        this.#onChoice();
    }

    update() {
        for (const {group, number} of this.#buttons) {
            const size = group === all ? this.#membership.members.length : this.#membership.countOf(group.name);
            setText(number, count(size));
        }
    }
}
