// Shows Redis keys and values, which the API returns as text or, if they are not UTF-8, in base64.

/** @typedef {string | { base64: string }} Bytes */

/** @type {Record<string, string>} */
const SHORT = { "\\": "\\\\", "\n": "\\n", "\r": "\\r", "\t": "\\t" };

/** One character, or one byte above ASCII, as an escape sequence of the API. @type {(letter: string, isByte: boolean) => string} */
function escapeOf(letter, isByte) {
  const code = letter.codePointAt(0) ?? 0;
  const digits = code.toString(16).padStart(2, "0");
  return SHORT[letter] ?? (isByte || code < 0x80 ? `\\x${digits}` : `\\u{${digits}}`);
}

/** One line that shows every byte, and that the API accepts as a key. @param {Bytes} bytes */
export function escaped(bytes) {
  return typeof bytes === "string"
    ? bytes.replace(/[\\\p{C}]|[^\S ]/gu, (letter) => escapeOf(letter, false))
    : atob(bytes.base64).replace(/\\|[^ -~]/g, (letter) => escapeOf(letter, true));
}

/** Text as it is, and anything binary escaped. @param {Bytes} bytes */
export function readable(bytes) {
  const isText = typeof bytes === "string" && !/[^\P{Cc}\n\r\t]/u.test(bytes);
  return isText ? bytes : escaped(bytes);
}

/**
 * Joins the pages of a string, which may end within a character. With `isCut`, so may the last page.
 * @type {(parts: Bytes[], isCut: boolean) => { bytes: Bytes, length: number }}
 */
export function joined(parts, isCut) {
  const raw = parts.map((part) => (
    typeof part === "string" ? Array.from(new TextEncoder().encode(part), (byte) => String.fromCharCode(byte)).join("") : atob(part.base64)
  )).join("");
  try {
    const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
    return { bytes: decoder.decode(Uint8Array.from(raw, (letter) => letter.charCodeAt(0)), { stream: isCut }), length: raw.length };
  } catch {
    return { bytes: { base64: btoa(raw) }, length: raw.length };
  }
}
