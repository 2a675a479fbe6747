import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { test } from "node:test";
import { ADVICE, chineseAdvice } from "../advice-words.js";

const root = new URL("../../../questions/releases/src/", import.meta.url);
/** Titles have their own translations, and switchover plans are sentences only on the command line. */
const WITHOUT_ADVICE = /test|fixtures|recordings|catalog|switchover/;

/** The string literals of `doctor`, without those of its tests. */
const literals = readdirSync(root, { recursive: true }).filter((name) => /^doctor.*\.rs$/.test(name) && !WITHOUT_ADVICE.test(name)).flatMap((name) => {
  const [source] = readFileSync(new URL(name, root), "utf8").split("#[cfg(test)]\nmod tests {");
  const strings = source.replace(/^\s*\/\/.*$|'"'/gm, "").matchAll(/"((?:[^"\\]|\\.)*)"/gs);
  return [...strings].map(([, text]) => text.replace(/\\\n\s*/g, "").replaceAll('\\"', '"').replace(/^\{advice\} /, ""));
});

test("every sentence of doctor has a translation, and every translation is used", () => {
  const translated = ADVICE.map(([english]) => english);
  assert.deepEqual(literals.filter((text) => /^[A-Z].* .*[.:]$/.test(text) && !translated.includes(text)), []);
  assert.deepEqual(translated.filter((text) => !literals.includes(text)), []);
});

test("joined texts and their values are translated", () => {
  assert.equal(chineseAdvice("Start the release. Set a.b to 1.5Gi in the values, and deploy them."), "启动此 Release。在 values 中将 a.b 设为 1.5Gi，然后部署。");
  assert.equal(chineseAdvice("Something new."), "Something new.");
});
