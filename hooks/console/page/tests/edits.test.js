import assert from "node:assert/strict";
import { test } from "node:test";
import { canonical, patchOf, rebase } from "../edits.js";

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

test("Helm's merge of the exported file gives the edited values, and the file has nothing else", () => {
  const isMap = (value) => value?.constructor === Object;
  const merge = (old, patch) => Object.fromEntries(Object.entries({ ...old, ...patch }).filter(([, value]) => value !== null)
    .map(([key, value]) => [key, isMap(old[key]) && isMap(patch[key]) ? merge(old[key], value) : value]));
  const leaves = [undefined, 0, "", false, [], [1, 2], {}];
  const maps = leaves.flatMap((a) => leaves.map((b) => JSON.parse(JSON.stringify({ a, b }))));
  const trees = maps.flatMap((map) => [map, { a: map, b: 1 }]);
  for (const [old, edited] of trees.flatMap((one) => trees.map((other) => [one, other]))) {
    const patch = patchOf(old, edited);
    assert.deepEqual(merge(old, patch), edited);
    assert.ok(Object.keys(patch).every((key) => canonical(old[key]) !== canonical(edited[key])));
  }
});

test("a further resource is exported in both of its spellings", () => {
  const limits = (other) => ({ limits: { cpu: 1, other } });
  const changed = { "ephemeral-storage": "5Gi", gpu: null };
  assert.deepEqual(patchOf(limits({ "ephemeral-storage": "1Gi", gpu: 1 }), limits({ "ephemeral-storage": "5Gi" })), { limits: { other: changed, ...changed } });
});
