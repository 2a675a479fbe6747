// A chart's form as the OpenShift console draws it: its version of RJSF, under the console's rules.

import { createRequire } from "node:module";
import Immutable from "immutable";
import _ from "lodash";
import React from "react";
import renderer from "react-test-renderer";

const isUnsupported = (schema) => Array.isArray(schema.type) || ["allOf", "anyOf", "oneOf"].some((key) => key in schema);

/** The console sorts a hash set of the names, and only tells required fields from the others. */
function order(schema) {
  if (schema.items) return { items: order(schema.items) };
  const names = Immutable.Set(Object.keys(schema.properties ?? {}));
  const sorted = names.sortBy((name) => (schema.required?.includes(name) ? 0 : 1)).toJS();
  return { ..._.mapValues(schema.properties, order), ...(sorted.length > 1 && { "ui:order": sorted }) };
}

/** The console submits no empty strings, lists or mappings. */
function pruned(value) {
  const isKept = (member) => member != null && member !== "" && !(_.isObject(member) && _.isEmpty(member));
  if (Array.isArray(value)) return value.map(pruned).filter(isKept);
  return _.isObject(value) ? _.pickBy(_.mapValues(value, pruned), isKept) : value;
}

/** Opens the form. It has no inputs if the console would offer only YAML. */
export function open(major, schema, values) {
  const Form = createRequire(import.meta.url)(`rjsf-${major}`).default;
  const { SchemaField } = createRequire(import.meta.url)(`rjsf-${major}`).utils.getDefaultRegistry().fields;
  const fields = { SchemaField: (props) => (isUnsupported(props.schema) ? null : React.createElement(SchemaField, props)) };
  const form = React.createElement(Form, { schema, uiSchema: order(schema), formData: values, fields, liveValidate: true });
  const page = renderer.create(isUnsupported(schema) ? React.createElement("p") : form);
  const inputs = () => page.root.findAll((node) => ["input", "select"].includes(node.type) && node.props.id);
  const path = (input) => input.props.id.split("_").slice(1).join(".");
  const input = (wanted) => inputs().find((node) => path(node) === wanted);
  return {
    inputs: () => inputs().map(path),
    choices: (wanted) => input(wanted).findAllByType("option").map((option) => option.props.value),
    edit: (wanted, value) => renderer.act(() => input(wanted).props.onChange({ target: { value, checked: value } })),
    errors: () => page.getInstance().state.errors.map((error) => error.stack),
    submit: () => pruned(page.getInstance().state.formData),
  };
}
