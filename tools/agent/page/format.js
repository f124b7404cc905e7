// Numbers, times and members' data as text.

import {fromHex, readable, readableBytes} from "./readable.js";

const units = [["d", 86400], ["h", 3600], ["min", 60]];

// "12 s", "5 min": one unit is enough to see what is recent.
export function age(milliseconds) {
    const seconds = Math.max(0, Math.round(milliseconds / 1000));
    for (const [unit, length] of units) {
        if (seconds >= length) return `${Math.floor(seconds / length)} ${unit}`;
    }
    return `${seconds} s`;
}

export function clockTime(time) {
    return new Date(time).toLocaleTimeString([], {hour12: false});
}

// The time if it was today, or else the date.
export function timeOrDate(time) {
    const date = new Date(time);
    const isToday = date.toDateString() === new Date().toDateString();
    return isToday ? clockTime(time) : date.toLocaleDateString([], {day: "numeric", month: "short"});
}

// With about two digits that count. Null and undefined are "–".
export function roundTrip(milliseconds) {
    if (milliseconds == null) return "–";
    const digits = milliseconds < 1 ? 2 : milliseconds < 10 ? 1 : 0;
    return `${milliseconds.toFixed(digits)} ms`;
}

export function count(number) {
    return number.toLocaleString("en");
}

export function rate(number) {
    return number < 10 && !Number.isInteger(number) ? number.toFixed(1) : count(Math.round(number));
}

export function metadata(member) {
    return member.meta_hex ? readableBytes(fromHex(member.meta_hex)) : readable(member.meta ?? "");
}

// Pairs of name and value. If any tag is not UTF-8, only `tags_hex` has them all.
export function tagsOf({tags = {}, tags_hex: hex}) {
    if (!hex) return Object.entries(tags).map(tag => tag.map(readable));
    return Object.keys(hex).sort().map(name => [name, hex[name]].map(part => readableBytes(fromHex(part))));
}

// A member's tags or metadata on one line.
export function description(member) {
    if (!member.tags) return metadata(member);
    return tagsOf(member).map(([name, value]) => `${name}=${value}`).join("  ");
}
