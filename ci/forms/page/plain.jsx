// The form libraries as they come, embedded as docs/platform/forms.md describes.
//
//   plain.html?form=CHART[.short]&library=rjsf|rjsf-mui|json-forms&language=en|zh-CN
import { useState } from "react";
import { createRoot } from "react-dom/client";
import { materialCells, materialRenderers } from "@jsonforms/material-renderers";
import { JsonForms } from "@jsonforms/react";
import CoreForm from "@rjsf/core";
import MaterialForm from "@rjsf/mui";
import validator from "@rjsf/validator-ajv8";

const { form, library, language } = Object.fromEntries(new URLSearchParams(location.search));
const kinds = library === "json-forms" ? ["json-forms.schema", "json-forms.ui", `json-forms.${language}`] : ["rjsf.schema", `rjsf.ui.${language}`];
const [schema, ui, texts] = await Promise.all(kinds.map(async (kind) => (await fetch(`schemas/${form}.${kind}.json`)).json()));
/** @type {import("@jsonforms/core").JsonFormsI18nState} */
const i18n = { locale: language, translate: (key, fallback) => texts[key] ?? fallback };

/** @param {unknown} values */
function install(values) {
  document.body.dataset.submitted = JSON.stringify(values);
}

function WithJsonForms() {
  const [{ data, errors }, setState] = useState(/** @type {{ data: unknown, errors?: unknown[] }} */ ({ data: schema.default }));
  return (
    <>
      <JsonForms schema={schema} uischema={ui} data={schema.default} i18n={i18n} renderers={materialRenderers} cells={materialCells} onChange={setState} />
      <button type="submit" disabled={Boolean(errors?.length)} onClick={() => install(data)}>Install</button>
    </>
  );
}

const Form = library === "rjsf" ? CoreForm : MaterialForm;
createRoot(document.body.appendChild(document.createElement("main"))).render(
  library === "json-forms" ? <WithJsonForms /> : <Form schema={schema} uiSchema={ui} validator={validator} onSubmit={({ formData }) => install(formData)} />,
);
