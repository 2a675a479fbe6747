import assert from "node:assert/strict";
import { test } from "node:test";
import { rebase } from "../edits.js";

const shards = (count, replicas) => ({ shards: { count, replicas } });

test("an untouched form follows the release", () => {
  assert.deepEqual(rebase(shards(3, 1), shards(3, 1), shards(4, 1)), { values: shards(4, 1), conflicts: [] });
});

test("an edit is kept beside another user's change", () => {
  assert.deepEqual(rebase(shards(3, 1), shards(3, 0), shards(4, 1)), { values: shards(4, 0), conflicts: [] });
});

test("a field is a conflict only if both changed it differently", () => {
  assert.deepEqual(rebase(shards(3, 1), shards(5, 2), shards(4, 2)), { values: shards(5, 2), conflicts: ["shards.count"] });
});

test("map entries merge, and lists do not", () => {
  const merged = rebase({ a: 1, b: 1, list: [1] }, { b: 1, c: 1, list: [1, 2] }, { a: 1, d: 1, list: [3] });
  assert.deepEqual(merged, { values: { c: 1, d: 1, list: [1, 2] }, conflicts: ["list"] });
});

test("a default that the form filled in is not an edit", () => {
  const schema = { properties: { backup: { properties: { enabled: { default: false } } } } };
  const theirs = { backup: { enabled: true } };
  assert.deepEqual(rebase({}, { backup: { enabled: false } }, theirs, schema), { values: theirs, conflicts: [] });
});
