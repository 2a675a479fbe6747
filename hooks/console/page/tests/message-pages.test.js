import assert from "node:assert/strict";
import { test } from "node:test";
import { withNext } from "../message-pages.js";

const time = (millisecond) => `2026-01-31T12:00:00.00${millisecond}Z`;
const after = (isCutOff, ...times) => {
  const { next, skipped } = withNext({ isCutOff, messages: times.map((one) => ({ stored: time(one) })) });
  return [next, skipped];
};

test("a list continues without a gap, or names it", () => {
  assert.deepEqual(after(false, 1, 2), [undefined, undefined]);
  assert.deepEqual(after(true, 1, 2), [time(2), undefined]);
  assert.deepEqual(after(true, 2, 2), [time(3), time(2)]);
});
