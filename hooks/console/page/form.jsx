// The form in RJSF: fields of a group in a grid, advanced and expert ones folded, YAML where no other field fits.
import { useEffect, useState } from "react";
import { Accordion, AccordionDetails, AccordionSummary, Box, FormHelperText, Typography } from "@mui/material";
import ExpandMore from "@mui/icons-material/ExpandMore";
import { getDefaultRegistry } from "@rjsf/core";
import { Form, Templates } from "@rjsf/mui";
import validator from "@rjsf/validator-ajv8";
import { ask } from "./api.js";
import { freeFormInput } from "./form-editor.jsx";
import { useRjsfWords } from "./form-rjsf-words.js";

const { ObjectField } = getDefaultRegistry().fields;

const words = {
  en: { advanced: "Advanced", expert: "Expert" },
  "zh-CN": { advanced: "高级", expert: "专家" },
};

/** The page's own editors for maps and for YAML; RJSF's field for the groups. */
function FreeFormField(properties) {
  const { formData, onChange, fieldPathId, schema, uiSchema } = properties;
  const shown = { ...schema, title: uiSchema["ui:title"] ?? schema.title, description: "", ...(uiSchema["ui:field"] && { "x-widget": "yaml" }) };
  // RJSF turns the entries of a map into properties.
  const isGroup = schema.properties && !schema.additionalProperties;
  const Input = isGroup ? undefined : freeFormInput({ ...shown, properties: undefined });
  return Input
    ? <Input field={{ path: fieldPathId.path.join("."), schema: shown }} value={formData} onChange={(value) => onChange(value, fieldPathId.path)} />
    : <ObjectField {...properties} />;
}

/** A field with its path and help. */
function FieldTemplate(properties) {
  const { id, children, schema, uiSchema, rawErrors, hidden } = properties;
  const options = uiSchema["ui:options"];
  if (hidden || !options) {
    return <Box data-path={id}>{children}</Box>;
  }
  const ownsHelp = schema.type === "boolean";
  return (
    <Box data-path={id} data-level={options.level}>
      {children}
      {!ownsHelp && <FormHelperText>{uiSchema["ui:description"]}</FormHelperText>}
      {(rawErrors ?? []).map((error) => <FormHelperText error key={error}>{error}</FormHelperText>)}
    </Box>
  );
}

function Grid({ elements }) {
  return (
    <Box sx={{ display: "grid", gridTemplateColumns: "repeat(auto-fill, minmax(300px, 1fr))", columnGap: 3, rowGap: 2.5, my: 1.5 }}>
      {elements.map(({ name, content, isWide }) => <Box key={name} sx={{ minWidth: 0, "& .MuiFormControl-root": { width: "100%" }, ...(isWide && { gridColumn: "1 / -1" }) }}>{content}</Box>)}
    </Box>
  );
}

function levels(uiSchema) {
  if (uiSchema?.["ui:options"]?.level) {
    return [uiSchema["ui:options"].level];
  }
  return Object.entries(uiSchema ?? {}).filter(([key]) => !key.startsWith("ui:") && key !== "items").flatMap(([, inner]) => levels(inner));
}

/** The fields of a group: basic ones at once, the others folded. */
function ObjectFieldTemplate({ title, description, properties, uiSchema, schema, formContext, registry, fieldPathId }) {
  const language = (formContext ?? registry?.formContext)?.language ?? "en";
  if (!uiSchema?.["ui:order"]) {
    return <Templates.ObjectFieldTemplate {...arguments[0]} />;
  }
  const sorted = { basic: [], advanced: [], expert: [] };
  for (const { name, content } of properties) {
    const found = levels(uiSchema[name]);
    const level = ["basic", "advanced", "expert"].find((one) => found.includes(one)) ?? "expert";
    const property = schema.properties?.[name];
    const isWide = Boolean(property?.properties) || ["array", "object"].includes(property?.type);
    sorted[level].push({ name, content, isWide });
  }
  const isRoot = fieldPathId?.path.length === 0;
  return (
    <Box sx={isRoot ? {} : { borderLeft: "3px solid #dbe4ee", pl: 2, my: 1 }}>
      {!isRoot && <Typography variant="subtitle1" sx={{ fontWeight: 600 }}>{title}</Typography>}
      {!isRoot && description && <Typography variant="body2" color="text.secondary">{description}</Typography>}
      <Grid elements={sorted.basic} />
      {["advanced", "expert"].filter((level) => sorted[level].length > 0).map((level) => (
        <Accordion key={level} variant="outlined" disableGutters sx={{ my: 1 }}>
          <AccordionSummary expandIcon={<ExpandMore />}><Typography variant="body2">{words[language][level]}</Typography></AccordionSummary>
          <AccordionDetails><Grid elements={sorted[level]} /></AccordionDetails>
        </Accordion>
      ))}
    </Box>
  );
}

const nothing = () => null;

/** What the form of a chart is made of. */
export function useForm(chart, language) {
  const [found, setFound] = useState({});
  useEffect(() => {
    const load = (kind) => ask(`forms/${chart}.${kind}`);
    Promise.all([load("model.json"), load("rjsf.schema.json"), load(`rjsf.ui.${language}.json`)])
      .then(([model, schema, ui]) => setFound({ files: { model, schema, ui } }), (problem) => setFound({ problem }));
  }, [chart, language]);
  return found;
}

/** The form. */
export function RjsfPage({ files, language, values, onChange }) {
  return (
    <Form
      schema={files.schema}
      uiSchema={{ ...files.ui, "ui:submitButtonOptions": { norender: true } }}
      formData={values}
      formContext={{ language }}
      validator={validator}
      idSeparator="."
      liveValidate
      showErrorList={false}
      onChange={(event) => onChange(event.formData)}
      fields={{ yaml: FreeFormField, ObjectField: FreeFormField }}
      translateString={useRjsfWords()}
      templates={{ FieldTemplate, ObjectFieldTemplate, DescriptionFieldTemplate: nothing, FieldHelpTemplate: nothing, FieldErrorTemplate: nothing }}
    >
      <></>
    </Form>
  );
}
