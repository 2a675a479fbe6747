// Writes values as YAML. The page never reads YAML itself: the server does, by Helm's rules.

/** Words, quantities and versions, which no YAML version reads as anything but text. */
const PLAIN = /^([A-Za-z][\w./-]*|\d+(\.\d+)?([KMGTP]i|m)|\d+(\.\d+){2,})$/;
const KEYWORD = /^(y|n|yes|no|on|off|true|false|null)$/i;
/** Characters that JSON allows unescaped, but that Helm rejects or reads as line breaks. */
const UNPRINTABLE = /[\u007f-\u00a0\u2028\u2029\ufeff\ufffe\uffff]/g;
/** Several lines that a literal block keeps exactly: no indented first line, no control characters, at most one final line break. */
const BLOCK = /^(?=.*\n)(?![\s])[\P{C}\n]*[^\s\p{C}]\n?$/u;

/** @type {(text: string) => string} */
function scalar(text) {
  return PLAIN.test(text) && !KEYWORD.test(text)
    ? text
    : JSON.stringify(text).replace(UNPRINTABLE, (letter) => `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

/** @type {(value: unknown) => boolean} */
const isNested = (value) => typeof value === "object" && value !== null && Object.keys(value).length > 0;

/** @type {(line: string) => string} */
const indented = (line) => line && `  ${line}`;

/** @type {(value: any) => string[]} */
function lines(value) {
  if (typeof value === "string") {
    const isBlock = BLOCK.test(value) && value.search(UNPRINTABLE) < 0;
    return isBlock ? [value.endsWith("\n") ? "|" : "|-", ...value.trimEnd().split("\n")] : [scalar(value)];
  }
  if (!isNested(value)) {
    return [JSON.stringify(value)];
  }
  return Object.entries(value).flatMap(([key, inner]) => {
    const start = Array.isArray(value) ? "-" : `${scalar(key)}:`;
    const [first, ...rest] = lines(inner);
    return isNested(inner) && !Array.isArray(value) ? [start, ...[first, ...rest].map(indented)] : [`${start} ${first}`, ...rest.map(indented)];
  });
}

/** YAML that Helm reads back as the same values. What is undefined is left out, as in JSON. @param {object} values */
export const toYaml = (values) => `${lines(JSON.parse(JSON.stringify(values))).join("\n")}\n`;
