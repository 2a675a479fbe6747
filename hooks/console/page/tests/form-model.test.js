import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { at, essentials, fieldsOf, initialValues, installValues, search, withValue, withoutHiddenEdits } from "../form-model.js";

/** @param {string} name */
const model = (name) => JSON.parse(readFileSync(new URL(`../../../../schemas/${name}.model.json`, import.meta.url), "utf8"));
const fields = fieldsOf(model("rabbitmq"));
const initial = initialValues(fields);
const BUCKET = "backup.destination.s3.bucket";

test("an install submits the version, the pinned fields and visible edits only", () => {
  const edited = withValue(withValue(initial, BUCKET, "old"), "replicas", 5);
  const pinned = { version: initial.version, spreadOverNodes: true, server: { image: { exactTag: true } } };
  assert.deepEqual(installValues(fields, edited), { ...pinned, replicas: 5 });
});

test("an upgrade keeps the release's hidden values and drops hidden edits", () => {
  const old = withValue(initial, BUCKET, "old");
  const edited = withValue(old, BUCKET, "new");
  assert.deepEqual(withoutHiddenEdits(fields, old, edited), old);
  assert.equal(at(withoutHiddenEdits(fields, old, withValue(edited, "backup.enabled", true)), BUCKET), "new");
});

test("search matches paths, both languages and the server's own setting names", () => {
  for (const query of [BUCKET, "Backup BUCKET", "存储桶"]) {
    assert.equal(search(fields, query)[0].path, BUCKET);
  }
  assert.equal(search(fields, "vm_memory_high_watermark")[0].path, "tuning.memoryPercent");
});

test("the short form's choices are suggestions", () => {
  const { schema } = essentials(fields, model("rabbitmq.short"), false).filter(({ path }) => path.endsWith("limits.memory"))[0];
  assert.ok(schema.examples.includes("2Gi"));
  assert.equal(schema.enum, undefined);
});
