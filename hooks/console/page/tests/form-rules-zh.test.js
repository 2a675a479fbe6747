import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { chineseRules } from "../form-rules-zh.js";

test("every documented rule has a Chinese message", () => {
  const reference = readFileSync(new URL("../../../../docs/reference/validation-rules.md", import.meta.url), "utf8");
  const rules = [...reference.matchAll(/^\| `([a-z0-9-]+)` \|/gm)].map(([, id]) => id);
  assert.ok(rules.length > 100);
  // The form says "Required." for these two.
  assert.deepEqual(rules.filter((id) => !chineseRules[id] && !["required", "missing-field"].includes(id)), []);
});
