import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { test } from "node:test";
import { fieldsOf } from "../form-model.js";
import { OTHER, categorize, categoryOf } from "../form-sections.js";
import { formWords } from "../form-words.js";

const schemas = new URL("../../../../schemas/", import.meta.url);

test("every section of every chart has a category with a title", () => {
  const files = readdirSync(schemas).filter((name) => /^[a-z-]+\.model\.json$/.test(name));
  assert.ok(files.length > 0);
  for (const file of files) {
    const fields = fieldsOf(JSON.parse(readFileSync(new URL(file, schemas), "utf8")));
    const sections = [...new Set(fields.map(({ schema }) => schema["x-group"]))];
    assert.deepEqual(sections.filter((section) => categoryOf(section) === OTHER), [], file);
    assert.ok(categorize(sections).every(([category]) => formWords[category].length === 2), file);
  }
});
