// Formats measurements for tables and chart axes.

const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 }).format;

/** @param {number} value */
export function bytes(value) {
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), BYTE_UNITS.length - 1);
  return `${Number((value / 1024 ** power).toFixed(1))} ${BYTE_UNITS[power]}`;
}

/** A formatter for each `unit` of the metrics API. @type {Record<string, (value: number) => string>} */
export const formats = {
  count: compact,
  perSecond: (value) => `${compact(value)}/s`,
  bytes,
  bytesPerSecond: (value) => `${bytes(value)}/s`,
  ratio: (value) => `${compact(value * 100)}%`,
  seconds: (value) => `${compact(value)} s`,
};

/** @type {[string, number][]} */
const TIME_UNITS = [["day", 86_400], ["hour", 3600], ["minute", 60], ["second", 1]];

/** A number of seconds in the largest unit that it has twice. @type {(seconds: number, language: string) => string} */
export function duration(seconds, language) {
  const [unit, length] = TIME_UNITS.find(([, size]) => seconds >= 2 * size) ?? ["second", 1];
  return new Intl.NumberFormat(language, { style: "unit", unit, maximumFractionDigits: 0 }).format(seconds / length);
}
