// Text from the network, as the page shows it: every byte can be seen, and none can break or reverse
// a line. The escapes are those of the command line.

const hidden = /[\p{C}\p{Default_Ignorable_Code_Point}]|(?! )\p{Z}/u;
const toEscape = new RegExp(`${hidden.source}|["\\\\]`, "gu");
const hexPrefix = "hex:";
const decoder = new TextDecoder("utf-8", {fatal: true, ignoreBOM: true});

/** @type {(bytes: Uint8Array) => string} */
const hexOf = bytes => Array.from(bytes, byte => byte.toString(16).padStart(2, "0")).join("");

/** @type {(hex: string) => Uint8Array} */
export const fromHex = hex => Uint8Array.from(hex.match(/../g) ?? [], pair => parseInt(pair, 16));

/** @type {(base64: string) => Uint8Array} */
export const fromBase64 = base64 => Uint8Array.from(atob(base64), character => character.charCodeAt(0));

/** @type {(bytes: Uint8Array) => string} */
const escaped = bytes => hexOf(bytes).replace(/../g, "\\x$&");

/**
 * Null if the bytes are not UTF-8.
 * @param {Uint8Array} bytes
 */
function textOf(bytes) {
    try {
        return decoder.decode(bytes);
    } catch {
        return null;
    }
}

/**
 * Leaves ordinary text as it is. Other text gets quotes, and \xHH for each byte that cannot be seen.
 * @param {string} text
 */
export function readable(text) {
    if (!hidden.test(text) && !text.startsWith('"')) return text;
    return `"${text.replace(toEscape, found => hidden.test(found) ? escaped(new TextEncoder().encode(found)) : `\\${found}`)}"`;
}

/** @param {Uint8Array} bytes */
export function readableBytes(bytes) {
    const text = textOf(bytes);
    if (text !== null) return readable(text);
    const parts = Array.from(bytes, byte => byte >= 0x20 && byte < 0x7f
        ? String.fromCharCode(byte).replace(/["\\]/, "\\$&") : escaped(Uint8Array.of(byte)));
    return `"${parts.join("")}"`;
}

/**
 * How the page spells a member, wherever it shows one.
 * @param {string} name As in the agent's lists and commands, where "hex:" stands before bytes.
 */
export function label(name) {
    return name.startsWith(hexPrefix) ? readableBytes(fromHex(name.slice(hexPrefix.length))) : readable(name);
}

/**
 * Returns the name that the agent's lists have for a member that an event names.
 * @param {string} shown The event's field, which may be cut.
 * @param {string} [hex] All bytes of the name, if that field does not have them.
 */
export function listedName(shown, hex) {
    const bytes = hex === undefined ? new TextEncoder().encode(shown) : fromHex(hex);
    const text = textOf(bytes);
    return text === null || text.startsWith(hexPrefix) ? hexPrefix + hexOf(bytes) : text;
}
