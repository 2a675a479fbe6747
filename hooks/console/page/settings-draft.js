// The edits of a release's settings, which outlast the view and follow the release's upgrades.
import { useMemo, useState } from "react";
import { withoutSecrets } from "./draft-secrets.js";
import { useDraft } from "./drafts.js";
import { canonical, rebase } from "./edits.js";
import { at, editsOf, isWithin, withEdits, withValue } from "./form-model.js";

/**
 * @typedef {import("./form-model.js").Values} Values
 * @typedef {{ values: Values, base: Values, conflicts?: string[] }} Draft The edited fields, and what the release had in them.
 */

/**
 * `conflicts` is set once the release has changed. `generation` then remounts the form, whose YAML fields keep their own text.
 * @param {string} key
 * @param {import("./values-form.jsx").Form} form
 * @param {Values} current The release's values, with all defaults.
 */
export function useSettingsDraft(key, { fields }, current) {
  const [draft, setDraft, lost] = useDraft(key, /** @type {Draft} */ ({ values: {}, base: {} }));
  const [{ seen, generation }, setView] = useState({ seen: canonical(current), generation: 0 });
  const values = useMemo(() => withEdits(fields, current, draft.values), [fields, current, draft.values]);
  /** @type {(edited: Values) => Draft} */
  const draftOf = (edited) => ({ values: editsOf(fields, current, edited), base: editsOf(fields, edited, current) });
  /** @type {(next: Draft) => void} */
  const restart = (next) => {
    setDraft(next);
    setView({ seen: canonical(current), generation: generation + 1 });
  };

  const isOutdated = fields.some(({ path }) => at(draft.values, path) !== undefined && canonical(at(draft.base, path)) !== canonical(at(current, path)));
  if (isOutdated || seen !== canonical(current)) {
    // A list is applied whole, so one from which a reload has erased the release's secrets would delete them.
    const intact = withoutSecrets({ base: draft.base }).omitted;
    const erased = lost.paths.filter((one) => one.includes("[") && !intact.includes(one));
    const whole = fields.filter(({ path }) => !erased.some((one) => isWithin(one, `base.${path}`)));
    const merged = rebase(withEdits(whole, current, draft.base), withEdits(whole, current, draft.values), current);
    const hasChanged = seen !== canonical(current) || merged.conflicts.length > 0;
    restart({ ...draftOf(/** @type {Values} */ (merged.values)), conflicts: hasChanged ? merged.conflicts : undefined });
  }

  /** @type {(path: string, value: unknown) => void} */
  const setValue = (path, value) => setDraft((now) => {
    const given = value === undefined ? fields.find((field) => field.path === path)?.schema.default : value;
    return { ...now, ...draftOf(withValue(withEdits(fields, current, now.values), path, given)) };
  });
  // Where the release itself has a secret, the edit of the whole key or list is lost.
  const paths = [...new Set(lost.paths.map((one) => one.replace(/^base\.([^[]*).*/, "values.$1")))];
  return { values, generation, conflicts: draft.conflicts, lost: { ...lost, paths }, setValue, discard: () => restart({ values: {}, base: {} }) };
}
