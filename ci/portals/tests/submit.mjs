// Usage: submit.mjs PORTAL CHART-DIRECTORY EDITS-AS-JSON. Prints what each version of the portal submits, one JSON line each.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import yaml from "js-yaml";
import * as kubesphere from "./kubesphere.mjs";
import * as openshift from "./openshift.mjs";

const [portal, chart, text] = process.argv.slice(2);
const schema = JSON.parse(readFileSync(`${chart}/values.schema.json`, "utf8"));
const defaults = () => yaml.load(readFileSync(`${chart}/values.yaml`, "utf8"));
const forms = portal === "openshift" ? [2, 4].map((major) => openshift.open(major, schema, defaults())) : [kubesphere.open(schema, defaults())];

for (const form of forms) {
  const inputs = form.inputs();
  for (const [path, value] of Object.entries(JSON.parse(text))) {
    assert(inputs.includes(path), `no input for ${path} among ${inputs}`);
    const choices = form.choices?.(path).map((choice) => String(choice).toLowerCase().replace("redis ", "")) ?? [];
    assert.deepEqual(choices, [...new Set(choices)], `choices of ${path}`);
    form.edit(path, value);
  }
  assert.deepEqual(form.errors?.() ?? [], []);
  console.log(JSON.stringify({ inputs, values: form.submit() }));
  if (portal === "kubesphere" && schema.properties.backup?.properties.enabled) {
    assert(!inputs.includes("backup.destination.s3.bucket"), "the bucket is shown without a backup");
    form.edit("backup.enabled", true);
    assert(form.inputs().includes("backup.destination.s3.bucket"), "the bucket stays hidden");
  }
}
