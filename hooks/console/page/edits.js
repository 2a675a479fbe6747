// Carries the user's unsaved form edits over to a newer revision of a release.

/** @typedef {{ properties?: Record<string, Schema>, default?: unknown }} Schema */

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
 * @param {Schema} [schema]
 * @param {string[]} path
 * @returns {{ values: unknown, conflicts: string[] }}
 */
export function rebase(base, mine, theirs, schema, path = []) {
  if (isObject(mine) && isObject(theirs)) {
    const before = isObject(base) ? base : {};
    const fields = Object.keys({ ...theirs, ...mine })
      .map((key) => ({ key, ...rebase(before[key], mine[key], theirs[key], schema?.properties?.[key], [...path, key]) }));
    return {
      values: Object.fromEntries(fields.filter(({ values }) => values !== undefined).map(({ key, values }) => [key, values])),
      conflicts: fields.flatMap(({ conflicts }) => conflicts),
    };
  }
  // The form fills in the default of a field that an older chart lacks. That is not an edit.
  const [original, edited, current] = [base, mine, theirs].map((value) => canonical(value ?? schema?.default));
  if (edited === original) {
    return { values: theirs, conflicts: [] };
  }
  return { values: mine, conflicts: current === original || current === edited ? [] : [path.join(".")] };
}
