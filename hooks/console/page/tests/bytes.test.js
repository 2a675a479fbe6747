import assert from "node:assert/strict";
import { test } from "node:test";
import { escaped, joined, readable } from "../bytes.js";

const binary = (...bytes) => ({ base64: Buffer.from(bytes).toString("base64") });

test("a key is escaped as the API reads it", () => {
  assert.equal(escaped("t:dir\\name 订单"), String.raw`t:dir\\name ` + "订单");
  assert.equal(escaped("a\n\0\u200b\u00a0"), String.raw`a\n\x00\u{200b}\u{a0}`);
  assert.equal(escaped(binary(0x74, 0x5c, 0, 0xff)), String.raw`t\\\x00\xff`);
});

test("only binary values are escaped", () => {
  assert.equal(readable('{"path": "a\\\\b"}\n'), '{"path": "a\\\\b"}\n');
  assert.equal(readable("a\0"), String.raw`a\x00`);
});

test("a character survives the end of a page", () => {
  const pages = [binary(0x61, 0xe8, 0xae), binary(0xa2)];
  assert.deepEqual(joined(pages.slice(0, 1), true), { bytes: "a", length: 3 });
  assert.deepEqual(joined([...pages, "单"], false), { bytes: "a订单", length: 7 });
  assert.deepEqual(joined(pages.slice(0, 1), false).bytes, pages[0]);
});
