// Removes from a draft whatever may be a credential, before the browser stores it.
// This runs at every keystroke and without the server, so it is coarser than the generator's masking: in doubt, it leaves a value out.

/** Keys that hold a credential. Those that refer to one, such as `secretName`, `secretKey` and `passwordKey`, are stored. */
const SECRET_KEY = /(pass(words?|wd|phrase)?|pwd|auth|secret|token|cookie|authorization|credentials?|(access|private|api|[_.-]secret)[_.-]?key)$|^secret[_.-]key$/i;
/** Maps whose keys are the user's own, so `secretKey` is no reference there. */
const OWN_KEYS = ["configuration", "data", "env"];
/** Lists of `name` and `value`. */
const VARIABLES = ["env", "httpHeaders"];
/** Lists in which a password can follow its flag as a separate item. */
const ARGUMENTS = ["args", "command"];
/** Credentials inside text: templates, YAML that is still being typed, command lines, URLs and ACL rules. */
const SECRET_TEXT = new RegExp([
  /(pass(words?|wd|phrase)?|pwd|auth|secret|token|cookie|authorization|credentials?|(access|private|api|secret)[_.-]?key)["']?(\s*[=:,]|\s+\S)/,
  /\bkind["']?:\s*["']?Secret\b|\b(stringData|data|env|value)["']?:|PRIVATE KEY|(redis|valkey)-cli/,
  /:\/\/[^\s/]*:\S*@|:\/\/\S*(hook|[?&](sig|key)=)|(^|\s)[<>]\S/,
  /(^|[\s"'[,])(-[apu]|--user)["']?[\s=,]+\S/,
].map(({ source }) => source).join("|"), "i");

/** @type {(value: unknown) => value is Record<string, unknown>} */
const isObject = (value) => typeof value === "object" && value !== null;

/** @type {(steps: (string | number)[], value: unknown, parent: Record<string, unknown>) => boolean} */
function isSecret(steps, value, parent) {
  const names = steps.filter((step) => typeof step === "string");
  const [key = "", outer = ""] = names.toReversed();
  if (['""', "{}", "[]", "true", "false", "null", undefined].includes(JSON.stringify(value))) {
    return false;
  }
  // A YAML editor's text has all that was read from it.
  if (steps.join() === "text" && withoutSecrets({ value: parent.value }).omitted.length > 0) {
    return true;
  }
  // A manifest that is being typed may not have its kind yet.
  if (key === "stringData" || (key === "data" && parent.kind !== "ConfigMap")) {
    return true;
  }
  if (isObject(value)) {
    return Array.isArray(value) && ARGUMENTS.includes(key) && SECRET_TEXT.test(ARGUMENTS.flatMap((part) => parent[part] ?? []).join(" "));
  }
  return SECRET_KEY.test(key) || SECRET_TEXT.test(String(value)) || VARIABLES.includes(key)
    || (VARIABLES.includes(outer) && key !== "name") || (OWN_KEYS.includes(outer) && /secret/i.test(key));
}

/**
 * A copy without secrets, and the paths of what it lacks.
 * @param {unknown} draft
 * @returns {{ kept: unknown, omitted: string[] }}
 */
export function withoutSecrets(draft) {
  /** @type {string[]} */
  const omitted = [];
  /** @type {(value: unknown, steps: (string | number)[]) => unknown} */
  const copy = (value, steps) => {
    if (!isObject(value)) {
      return value;
    }
    const isList = Array.isArray(value);
    const entries = Object.entries(value).flatMap(([key, inner]) => {
      const own = [...steps, isList ? Number(key) : key];
      if (!isSecret(own, inner, value)) {
        return [[key, copy(inner, own)]];
      }
      omitted.push(own.map((step) => (typeof step === "number" ? `[${step}]` : `.${step}`)).join("").replace(/^\./, ""));
      return [];
    });
    return isList ? entries.map(([, inner]) => inner) : Object.fromEntries(entries);
  };
  return isSecret([], draft, {}) ? { kept: undefined, omitted: [""] } : { kept: copy(draft, []), omitted };
}
