// Exports the user's form edits, and carries them over to a newer revision of a release.

/** @type {(value: unknown) => value is Record<string, unknown>} */
const isObject = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

/**
 * JSON text that does not depend on key order.
 * @param {unknown} value
 */
export function canonical(value) {
  return JSON.stringify(value, (_, part) => (isObject(part) ? Object.fromEntries(Object.entries(part).sort()) : part));
}

/**
 * A three-way merge in which the user's edit wins a conflict. Lists are single values, as in Helm.
 * @param {unknown} base The release's values when editing began.
 * @param {unknown} mine The form's values.
 * @param {unknown} theirs The release's values now.
 * @param {string[]} path
 * @returns {{ values: unknown, conflicts: string[] }}
 */
export function rebase(base, mine, theirs, path = []) {
  if (isObject(mine) && isObject(theirs)) {
    const before = isObject(base) ? base : {};
    const fields = Object.keys({ ...theirs, ...mine })
      .map((key) => ({ key, ...rebase(before[key], mine[key], theirs[key], [...path, key]) }));
    return {
      values: Object.fromEntries(fields.filter(({ values }) => values !== undefined).map(({ key, values }) => [key, values])),
      conflicts: fields.flatMap(({ conflicts }) => conflicts),
    };
  }
  const [original, edited, current] = [base, mine, theirs].map((value) => canonical(value));
  if (edited === original) {
    return { values: theirs, conflicts: [] };
  }
  return { values: mine, conflicts: current === original || current === edited ? [] : [path.join(".")] };
}

/**
 * The values file that turns `old` into `edited` when Helm merges it: only what differs, with null for a removed key.
 * @param {Record<string, unknown>} old
 * @param {Record<string, unknown>} edited
 * @returns {Record<string, unknown>}
 */
export function patchOf(old, edited) {
  const keys = Object.keys({ ...edited, ...old }).filter((key) => canonical(old[key] ?? null) !== canonical(edited[key] ?? null));
  return Object.fromEntries(keys.map((key) => {
    const [before, after] = [old[key], edited[key]];
    const patch = isObject(before) && isObject(after) ? patchOf(before, after) : after ?? null;
    // The stored values may have a further resource, such as `ephemeral-storage`, beside `other`, and that spelling wins.
    const hasResources = ["limits", "requests"].includes(key) && isObject(patch) && isObject(patch.other);
    return [key, hasResources ? { ...patch, .../** @type {object} */ (patch.other) } : patch];
  }));
}
