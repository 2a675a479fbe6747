// Reads a chart's model.json: its fields, their conditions and texts, and the values that a form yields.
import { canonical } from "./edits.js";

/**
 * @typedef {Record<string, any>} Schema
 * @typedef {Record<string, any>} Values
 * @typedef {{ path: string, schema: Schema, groups: Schema[] }} Field
 * @typedef {{ name: string, map: string, field: string | null }} Setting
 */

const VERSIONS = ["version", "brokers.image.tag"];

/** @type {(values: Values | undefined, path: string) => any} */
export const at = (values, path) => path.split(".").reduce((value, step) => value?.[step], values);

/** A copy of the values with one field changed. @type {(values: Values | undefined, path: string, value: unknown) => Values} */
export function withValue(values, path, value) {
  const [first, ...rest] = path.split(".");
  return { ...values, [first]: rest.length > 0 ? withValue(values?.[first], rest.join("."), value) : value };
}

/** Whether a path is that of a field or group, or of something inside it. @type {(path: string, outer: string) => boolean} */
export const isWithin = (path, outer) => path === outer || path.startsWith(`${outer}.`) || path.startsWith(`${outer}[`);

/** The fields that forms show, each with its enclosing groups. @type {(model: Schema, prefix?: string, groups?: Schema[]) => Field[]} */
export function fieldsOf(model, prefix = "", groups = []) {
  return Object.entries(model.properties).filter(([, schema]) => !schema["x-hidden"]).flatMap(([name, schema]) => (
    schema.properties ? fieldsOf(schema, `${prefix}${name}.`, [...groups, schema]) : [{ path: prefix + name, schema, groups }]
  ));
}

/** The values of a new form. Later fields override earlier ones. @type {(fields: Field[]) => Values} */
export function initialValues(fields) {
  return fields.reduce((values, { path, schema }) => withValue(values, path, schema["x-recommended"] ?? schema.default), {});
}

/** The values plus the defaults of fields that they lack. @type {(fields: Field[], values: Values) => Values} */
export function withDefaults(fields, values) {
  return fields.reduce((all, { path, schema }) => (at(all, path) === undefined ? withValue(all, path, schema.default) : all), values);
}

/** The unmet terms of a condition such as `a == true && b in [X, Y]`, as paths. @type {(field: Field, values: Values) => string[]} */
export function unmetConditions({ schema }, values) {
  /** @type {string[]} */
  const terms = schema["x-visible-if"]?.split(" && ") ?? [];
  return terms.flatMap((term) => {
    const [, path, one, several] = /^(\S+) (?:== (.*)|in \[(.*)\])$/.exec(term) ?? [];
    return (several?.split(", ") ?? [one]).includes(String(at(values, path))) ? [] : [path];
  });
}

/** @type {(field: Field, values: Values) => boolean} */
export const isVisible = (field, values) => unmetConditions(field, values).length === 0;

/**
 * The values file of a new release: visible fields that differ from the defaults. The version and the pinned fields are always
 * included, so that a newer chart's default cannot change them.
 * @type {(fields: Field[], values: Values) => Values}
 */
export function installValues(fields, values) {
  return fields
    .filter((field) => isVisible(field, values))
    .filter(({ path, schema }) => VERSIONS.includes(path) || schema["x-pinned"] || canonical(at(values, path)) !== canonical(schema.default))
    .reduce((output, { path }) => withValue(output, path, at(values, path)), {});
}

/** The fields in which values differ from the initial ones. @type {(fields: Field[], initial: Values, values: Values) => Values} */
export function editsOf(fields, initial, values) {
  return fields
    .filter(({ path }) => at(values, path) !== undefined && canonical(at(values, path)) !== canonical(at(initial, path)))
    .reduce((edits, { path }) => withValue(edits, path, at(values, path)), {});
}

/** The initial values with those edits. @type {(fields: Field[], initial: Values, edits: Values) => Values} */
export function withEdits(fields, initial, edits) {
  return fields.filter(({ path }) => at(edits, path) !== undefined).reduce((values, { path }) => withValue(values, path, at(edits, path)), initial);
}

/** Undoes edits to fields that were revealed and then hidden again. @type {(fields: Field[], old: Values, values: Values) => Values} */
export function withoutHiddenEdits(fields, old, values) {
  const states = [withDefaults(fields, old), withDefaults(fields, values)];
  return fields
    .filter((field) => at(values, field.path) !== at(old, field.path) && !states.some((state) => isVisible(field, state)))
    .reduce((kept, { path }) => withValue(kept, path, at(old, path)), values);
}

/** @type {(schema: Schema, language: string) => string} */
export function titleOf(schema, language) {
  const title = (language !== "en" && schema["x-title-zh"]) || schema.title;
  return schema["x-unit"] ? `${title} (${schema["x-unit"]})` : title;
}

/** @type {(schema: Schema, language: string) => string} */
export function helpOf(schema, language) {
  return (language !== "en" && (schema["x-summary-zh"] ?? schema["x-help-zh"])) || (schema["x-summary"] ?? schema.description ?? "");
}

/** The titles of nested groups and fields as one breadcrumb. @type {(schemas: Schema[], language: string) => string} */
export const breadcrumb = (schemas, language) => schemas.map((schema) => titleOf(schema, language)).join(" › ");

/** The titles along a path inside a list, such as `[0].name`. A key of a map stands for itself. @type {(schema: Schema, rest: string, language: string) => string[]} */
export function innerTitles(schema, rest, language) {
  const [step, index, name] = /^(?:\[(\d+)\]|\.(\w+))/.exec(rest) ?? [""];
  const inner = index ? schema.items : schema.properties?.[name];
  if (!inner) {
    return rest ? [rest.replace(/^\./, "")] : [];
  }
  return [index ? `#${Number(index) + 1}` : (inner.title && titleOf(inner, language)) || name, ...innerTitles(inner, rest.slice(step.length), language)];
}

/** The fields that match every word, in either language. Matches by name come first. @type {(fields: Field[], query: string) => Field[]} */
export function search(fields, query) {
  const words = query.toLowerCase().split(/\s+/);
  /** @type {(texts: string[]) => boolean} */
  const matches = (texts) => words.every((word) => texts.join(" ").toLowerCase().includes(word));
  /** @type {(field: Field) => string[]} */
  const names = ({ path, schema, groups }) => [path, ...[...groups, schema].flatMap((one) => [one.title, one["x-title-zh"]])];
  const byHelp = fields.filter((field) => matches([...names(field), field.schema.description, field.schema["x-help-zh"], field.schema.enum]));
  return [...new Set([...byHelp.filter((field) => matches(names(field))), ...byHelp])];
}

/**
 * The server settings that a query names in full or, if there are none, in part. A RabbitMQ setting stands for the keys below it.
 * @type {(settings: Setting[], query: string) => { matches: Setting[], isExact: boolean }}
 */
export function searchSettings(settings, query) {
  const wanted = query.toLowerCase();
  const named = settings.filter(({ name }) => isWithin(wanted, name.toLowerCase()));
  const longest = Math.max(...named.map(({ name }) => name.length));
  const exact = named.filter(({ name }) => name.length === longest).map((one) => ({ ...one, name: one.name + query.slice(longest) }));
  const partial = settings.filter(({ name }) => wanted.split(/\s+/).every((word) => name.toLowerCase().includes(word)));
  // A group of keys may be reserved as a whole, while fields set some of them.
  const isExact = exact.some(({ field }) => field) || (exact.length > 0 && partial.length <= exact.length);
  return { matches: isExact ? exact : partial, isExact };
}

/**
 * The fields of the first screen: the short form's, or else the basic and required ones. A short form lends its texts and suggests its
 * choices, but its narrower bounds do not apply, because an existing release may be outside them.
 * @type {(fields: Field[], short: Schema | undefined, isOffering: boolean) => Field[]}
 */
export function essentials(fields, short, isOffering) {
  if (!short) {
    const routine = /^(hook|imageRegistry)|\.(image|resources|pod)\./;
    return fields.filter(({ path, schema }) => schema["x-required"] || (schema["x-level"] === "basic" && (isOffering || !routine.test(path))));
  }
  return fieldsOf(short).flatMap(({ path, schema: own }) => fields.filter((field) => field.path === path).map(({ schema }) => {
    const texts = Object.fromEntries(["title", "description", "x-title-zh", "x-help-zh"].map((key) => [key, own[key]]));
    return { path, groups: [], schema: { ...schema, ...texts, examples: own.enum } };
  }));
}
