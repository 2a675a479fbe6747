// Fills in each short form in the unmodified libraries, and submits each full form untouched. Prints one line of JSON per output.
//
//   node short-plain.mjs SCREENSHOTS
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { open } from "./browser.mjs";
import { ANSWERS, MAX_INPUTS, NOISE } from "./short-answers.mjs";

const [screenshots] = process.argv.slice(2);
/** JSON Forms debounces typing by 300 ms. */
const SETTLE_MILLISECONDS = 600;
const browser = await open();
const page = await browser.blank();

/** @type {(label: string, value: string) => Promise<void>} */
async function enter(label, value) {
  const input = page.getByLabel(label, { exact: true }).first();
  if (await input.evaluate((element) => element.tagName === "SELECT")) {
    await input.selectOption({ label: value });
  } else if (await input.getAttribute("role") === "combobox") {
    await input.click();
    await page.getByRole("option", { name: value, exact: true }).click();
  } else {
    await input.fill(value);
  }
}

/** @param {Record<string, string>} query */
async function show(query) {
  await page.goto(`${browser.address}/plain.html?${new URLSearchParams(query)}`);
  await page.locator("[type=submit]").waitFor();
}

/** @param {Record<string, string>} query */
async function submit(query) {
  await page.locator("[type=submit]").click();
  const values = await page.locator("[data-submitted]").getAttribute("data-submitted");
  console.log(JSON.stringify({ ...query, values: JSON.parse(values ?? "") }));
}

try {
  for (const [chart, answers] of Object.entries(ANSWERS)) {
    for (const language of ["en", "zh-CN"]) {
      const texts = JSON.parse(readFileSync(`${import.meta.dirname}/built/schemas/${chart}.short.json-forms.${language}.json`, "utf8"));
      for (const library of ["rjsf", "rjsf-mui", "json-forms"]) {
        const query = { form: `${chart}.short`, library, language };
        await show(query);
        await page.screenshot({ path: `${screenshots}/${library}-${chart}-${language}.png`, fullPage: true });
        assert.ok(await page.locator("input, select, textarea").count() <= MAX_INPUTS, `too many inputs: ${page.url()}`);
        assert.doesNotMatch(await page.locator("main").innerText(), NOISE);
        for (const [path, value] of Object.entries(answers)) {
          await enter(texts[`${path}.label`], value);
        }
        await page.waitForTimeout(library === "json-forms" ? SETTLE_MILLISECONDS : 0);
        await submit(query);
      }
    }
    for (const library of ["rjsf", "json-forms"]) {
      const query = { form: chart, library, language: "en" };
      await show(query);
      await submit(query);
    }
  }
  // A revealed field is required, also after it was filled in and cleared.
  for (const library of ["rjsf", "rjsf-mui", "json-forms"]) {
    await show({ form: "redis.short", library, language: "en" });
    await page.getByLabel("Daily backup").check();
    await page.getByLabel("Credentials Secret").fill("s3");
    for (const bucket of ["typo", ""]) {
      await page.getByLabel("S3 bucket").fill(bucket);
      await page.waitForTimeout(SETTLE_MILLISECONDS);
    }
    await page.locator("[type=submit]").click({ force: true });
    assert.equal(await page.locator("[data-submitted]").count(), 0, `${library} submitted an empty bucket`);
    await page.getByLabel("S3 bucket").fill("backups");
    await page.locator("[type=submit]").click();
    await page.locator(`[data-submitted*='"bucket":"backups"']`).waitFor();
  }
  assert.deepEqual(browser.faults, []);
} finally {
  await browser.close();
}
