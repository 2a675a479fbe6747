// The validators of RJSF and JSON Forms must refuse the same values of generated own fields as `midships check`.
//
//   node own-fields.mjs CASES
//
// CASES is the file that src/generate/tests/forms.rs writes. The Helm tests compare `check` with Helm on such cases.
import { readFileSync } from "node:fs";
import { createAjv } from "@jsonforms/core";
import validator from "@rjsf/validator-ajv8";

const counts = { accepted: 0, refused: 0, disagreements: 0 };
for (const { seed, rjsf, jsonForms, rounds } of JSON.parse(readFileSync(process.argv[2], "utf8"))) {
  const validate = createAjv().compile(jsonForms);
  /** @type {Record<string, (values: object) => { instancePath: string }[]>} */
  const libraries = {
    RJSF: (values) => {
      const { errors, validationError } = validator.rawValidation(rjsf, values);
      if (validationError) {
        throw validationError;
      }
      return errors ?? [];
    },
    "JSON Forms": (values) => (validate(values) ? [] : (validate.errors ?? [])),
  };
  for (const { values, refused } of rounds) {
    // A text input submits what is typed as a string.
    const typed = (/** @type {string} */ name) => (rjsf.properties[name].type === "string" && !rjsf.properties[name].enum ? String(values[name]) : values[name]);
    const submitted = Object.fromEntries(Object.keys(values).map((name) => [name, typed(name)]));
    for (const [library, errorsOf] of Object.entries(libraries)) {
      const paths = errorsOf(submitted).map((error) => error.instancePath);
      for (const name of Object.keys(values).filter((name) => paths.includes(`/${name}`) !== refused.includes(name))) {
        console.log(`seed ${seed}: only ${refused.includes(name) ? "check" : library} refuses ${JSON.stringify(values[name])} for ${JSON.stringify(rjsf.properties[name])}`);
        counts.disagreements += 1;
      }
    }
    counts.refused += refused.length;
    counts.accepted += Object.keys(values).length - refused.length;
  }
}
console.log(`own fields: ${counts.accepted} values accepted, ${counts.refused} refused; ${counts.disagreements} disagreements`);
process.exit(counts.disagreements > 0 || counts.accepted === 0 || counts.refused === 0 ? 1 : 0);
