// Fills in each short form of `midships form`, then makes a new user's mistakes. Prints one line of JSON per output.
//
//   node short-own.mjs OFFERING_URL SCREENSHOTS
//
// The URL is the one that `midships form --offering docs/offerings/order-queue.yaml` prints.
import assert from "node:assert/strict";
import yaml from "js-yaml";
import { browse } from "./browsing.mjs";
import { ANSWERS, MAX_INPUTS, NOISE } from "./short-answers.mjs";

const [address, directory] = process.argv.slice(2);

await browse(directory, async (/** @type {import("./console-session.mjs").Browser} */ { page, judge }) => {
  /** @type {(path: string) => import("playwright-core").Locator} */
  const field = (path) => page.locator(`[data-path="root.${path}"]`);
  /** @type {(path: string, value: string) => Promise<void>} */
  const enter = async (path, value) => {
    await field(path).locator("input").fill(value);
    await field(path).locator("input").blur();
  };
  const valid = () => page.locator("#download:enabled").waitFor();
  const output = async () => yaml.load(await page.locator("#values").innerText());
  /** @param {string} chart */
  const choose = async (chart) => {
    await page.goto(new URL(`#/_new/${chart}`, address).href);
    await page.getByRole("heading", { name: new RegExp(` ${chart}$`) }).waitFor();
    // Start without the draft of the last visit.
    await page.locator("#reset").click();
    await page.locator("#loaded").getByRole("button").last().click();
  };
  const search = page.locator("[type=search]");

  await page.goto(address);
  await field("size").getByRole("combobox").click();
  await page.getByRole("option", { name: "medium" }).click();
  await valid();
  assert.deepEqual(await output(), { size: "medium" });
  assert.equal(await page.locator("#totals dd").first().innerText(), "7");
  assert.doesNotMatch(await page.locator("#form").innerText(), NOISE);
  await judge("offering");

  for (const [language, toggle] of [["en", "中文"], ["zh-CN", "English"]]) {
    for (const [chart, answers] of Object.entries(ANSWERS)) {
      await choose(chart);
      await valid();
      await judge(`${chart}-${language}`);
      assert.ok(await page.evaluate(() => document.documentElement.scrollHeight <= innerHeight), `${chart} needs scrolling`);
      assert.ok(await page.locator("[data-path]").count() <= MAX_INPUTS, `${chart} has too many inputs`);
      assert.doesNotMatch(await page.locator("main").innerText(), NOISE);
      await page.locator("#namespace").fill("accept-short-forms");
      for (const [path, value] of Object.entries(answers)) {
        await enter(path, value);
      }
      const [download] = await Promise.all([page.waitForEvent("download"), page.locator("#download").click()]);
      const file = `${directory}/${chart}-${language}/${download.suggestedFilename()}`;
      await download.saveAs(file);
      const command = await page.locator("#command").innerText();
      const [secret] = await page.locator("#connection code").allInnerTexts();
      console.log(JSON.stringify({ chart, language, file, command, secret, totals: await page.locator("#totals dd").allInnerTexts() }));
    }
    await page.getByRole("button", { name: toggle }).click();
  }

  await choose("redis-sentinel");
  const initial = await output();
  // One conflict is with a field in another section, the other with a field on the screen.
  await search.fill("minReplicas");
  await enter("servers.minReplicas", "2");
  await search.fill("");
  await field("server.resources.limits.memory").getByRole("button", { name: "Show choices" }).click();
  await page.getByRole("option", { name: "8Gi", exact: true }).click();
  await enter("servers.replicas", "1");
  await field("backup.enabled").getByRole("switch").check();
  await field("backup.destination.s3.bucket").getByText("Required.").waitFor();
  await field("persistence.storage.size").locator('[data-rule="volume-holds-data"]').waitFor();
  assert.ok(await page.locator("#download").isDisabled());
  await judge("mistakes");
  await field("servers.replicas").getByRole("alert").getByRole("button").first().click();
  await field("servers.minReplicas").locator("input:focus").waitFor();
  await judge("section");
  await enter("servers.minReplicas", "1");
  await enter("servers.replicas", "");
  await field("servers.replicas").getByRole("alert").getByText("Allowed").first().waitFor();
  await enter("servers.replicas", "2");
  await page.locator('[data-section="essentials"]').click();
  await enter("server.resources.limits.memory", "1Gi");
  // An invalid value must not block the form after its field is hidden again.
  await enter("backup.destination.s3.secretName", "Not a name");
  await field("backup.enabled").getByRole("switch").uncheck();
  await valid();
  for (const name of ["My Redis", "a".repeat(50)]) {
    await page.locator("#release").fill(name);
    await page.locator('#release[aria-invalid="true"]').waitFor();
    assert.equal(await page.locator("#command").count(), 0);
  }
  await page.locator("#release").fill("carts");

  // Viewing a field must not change it.
  assert.doesNotMatch(await page.locator("#form").innerText(), /`|Changing this (triggers|restarts)/);
  const categories = await page.locator("[data-category]").all();
  assert.ok(categories.length > 0);
  for (const category of categories) {
    await category.click();
    for (const section of await page.locator('[data-section]:not([data-section="essentials"])').all()) {
      await section.click();
      for (const button of await page.getByRole("button", { name: "Show advanced" }).all()) {
        await button.click();
      }
      assert.doesNotMatch(await page.locator("#form").innerText(), /`|Changing this (triggers|restarts)/);
    }
  }
  assert.deepEqual(await output(), initial);

  await search.fill("labels");
  await field("commonLabels").getByRole("button").last().click();
  const inputs = field("commonLabels").locator("input");
  await inputs.first().fill("team");
  await inputs.first().blur();
  await page.locator("#values", { hasText: "team" }).waitFor();
  await inputs.last().fill("no");
  await page.locator("#values", { hasText: 'team: "no"' }).waitFor();
  await valid();
  await judge("search");
  await search.fill("server.pod.affinity");
  const editor = field("server.pod.affinity").getByRole("textbox");
  await editor.fill("nodeAffinity: {");
  await page.getByText("Fix the errors").waitFor();
  await editor.fill("");
  await valid();

  for (const chart of ["nfs-storage", "redis-restore", "rocketmq-topic-transfer"]) {
    await choose(chart);
    await page.locator("[data-path] [role=alert]").first().waitFor();
    await judge(chart);
  }
});
