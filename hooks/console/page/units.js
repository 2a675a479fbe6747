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
