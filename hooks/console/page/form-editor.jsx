// The editor for a value of any type, with the findings about it. RJSF adds, moves and removes the items of lists.
import { useMemo } from "react";
import { Box, Paper } from "@mui/material";
import { Form } from "@rjsf/mui";
import { FieldInput } from "./form-field.jsx";
import { Messages, useFindings } from "./form-findings.jsx";
import { MapInput } from "./form-map-input.jsx";
import { RowsFrame } from "./form-rows.jsx";
import { useRjsfWords } from "./form-rjsf-words.js";
import { YamlInput } from "./form-yaml-input.jsx";
import validator from "./validator.js";
import { useWords } from "./words.js";

/**
 * @typedef {import("./form-model.js").Schema} Schema
 * @typedef {import("./form-field.jsx").Props} Props
 */

/** @param {Schema} schema */
export const isCollection = (schema) => ["array", "object"].includes(schema.type);

/** The value of a new item or input. An item starts with its required properties. @type {(schema: Schema) => unknown} */
function emptyOf(schema) {
  if (schema.type === "object") {
    return Object.fromEntries((schema.required ?? []).map((/** @type {string} */ name) => [name, emptyOf(schema.properties[name])]));
  }
  return schema.default ?? (schema.type === "array" ? [] : "");
}

/** The properties of a list item. One that is cleared is left out, unless it would then get another value. @param {Props} props */
function ItemInputs({ field: { path, schema }, value, onChange }) {
  return (
    <Paper variant="outlined" sx={{ display: "grid", gridTemplateColumns: { xs: "1fr", sm: "1fr 1fr" }, gap: 2, p: 1.5, pt: 2 }}>
      {Object.entries(schema.properties).map(([name, /** @type {Schema} */ own]) => {
        const isRequired = schema.required?.includes(name) ?? false;
        const choices = own.type === "boolean" && own.default === undefined ? [true, false] : own.enum;
        // Without a default in the schema, the server decides. That is a choice of its own.
        const shown = { ...own, "x-required": isRequired, enum: choices && !isRequired && own.default === undefined ? [...choices, ""] : choices };
        /** @type {(next: unknown) => void} */
        const change = (next) => {
          const isCleared = !isRequired && ["{}", "[]", '""'].includes(JSON.stringify(next)) && JSON.stringify(next) === JSON.stringify(emptyOf(own));
          onChange(Object.fromEntries(Object.entries({ ...value, [name]: next }).filter(([key]) => key !== name || !isCleared)));
        };
        return (
          <Box key={name} sx={{ minWidth: 0, gridColumn: isCollection(own) ? "1 / -1" : "auto" }}>
            <Editor field={{ path: `${path}.${name}`, schema: shown }} value={value?.[name] ?? emptyOf(own)} onChange={change} />
          </Box>
        );
      })}
    </Paper>
  );
}

/** @param {import("@rjsf/utils").FieldProps} props */
function ItemField({ fieldPathId, formData, onChange, registry: { formContext: { field } } }) {
  const word = useWords();
  const index = Number(fieldPathId.path.at(-1));
  const schema = { ...field.schema.items, title: word("listItem").replace("{}", String(index + 1)), "x-title-zh": "", description: "", "x-help-zh": "" };
  return <Editor field={{ path: `${field.path}[${index}]`, schema }} value={formData} onChange={(next) => onChange(next, fieldPathId.path)} />;
}

/** @type {Partial<import("@rjsf/utils").TemplatesType>} */
const TEMPLATES = {
  FieldTemplate: ({ children }) => children,
  ArrayFieldTemplate: ({ items, canAdd, onAddClick, registry }) => (
    <RowsFrame schema={registry.formContext.field.schema} canAdd={canAdd} onAdd={() => onAddClick()}>{items}</RowsFrame>
  ),
  ArrayFieldItemTemplate: ({ children, buttonsProps, registry: { formContext, templates: { ArrayFieldItemButtonsTemplate: Buttons } } }) => (
    <Box sx={{ display: "flex", alignItems: "start", gap: 1 }}>
      <Box sx={{ flex: 1, minWidth: 0 }}>{children}</Box>
      <Box sx={{ display: "flex", flexDirection: formContext.field.schema.items.properties ? "column" : "row", mt: 0.5 }}><Buttons {...buttonsProps} /></Box>
    </Box>
  ),
};
const FIELDS = { ArraySchemaField: ItemField };

/** @param {Props} props */
function ListInput({ field, value, onChange }) {
  const { items, maxItems } = field.schema;
  // RJSF does not get the items' properties, because it would write their defaults into values that are only being viewed.
  const bare = useMemo(() => ({ type: "array", maxItems, items: { type: items.type } }), [items.type, maxItems]);
  /** @type {(event: { formData?: unknown[] }) => void} */
  const change = ({ formData = [] }) => {
    onChange(formData.map((item, index) => (index < value.length ? item : emptyOf(items))));
  };
  return (
    <Form tagName="div" idPrefix={field.path} schema={/** @type {Schema} */ (bare)} formData={value} formContext={{ field }} onChange={change}
      validator={/** @type {any} */ (validator)} templates={TEMPLATES} fields={FIELDS} translateString={useRjsfWords()}>
      <></>
    </Form>
  );
}

/** The editor of a value that is not edited as a list, as items' properties or as a single input. @param {Schema} schema */
export function freeFormInput(schema) {
  const isMap = schema.type === "object" && !schema.properties;
  if (schema["x-widget"] === "yaml" || (isMap && !schema.additionalProperties?.type)) {
    return YamlInput;
  }
  return isMap ? MapInput : undefined;
}

/** `children` follow the findings. @param {Props & { children?: import("react").ReactNode }} props */
export function Editor({ children, ...props }) {
  const { field: { path, schema }, value, hasError } = props;
  const FreeForm = freeFormInput(schema);
  const parts = Array.isArray(value) ? value.map((_, index) => `${path}[${index}]`) : Object.keys(schema.properties ?? {}).map((name) => `${path}.${name}`);
  const findings = useFindings(path, parts);
  const Input = (schema.type === "array" && ListInput) || (schema.properties && ItemInputs) || FieldInput;
  return (
    <div data-path={`root.${path}`}>
      {FreeForm ? <FreeForm {...props} /> : (
        <>
          <Input {...props} hasError={hasError || findings.some(({ isError }) => isError)} />
          <Messages path={path} findings={findings} />
        </>
      )}
      {children}
    </div>
  );
}
