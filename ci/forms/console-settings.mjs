// Edits a release's settings through a change of tab, a reload and someone else's upgrade, and downloads the changes.
//
//   node console-settings.mjs ADDRESS RELEASE DIRECTORY
//
// The input has a token. After `editing`, the release must be upgraded to 24 databases. DIRECTORY gets the download and `command.txt`.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { browse } from "./browsing.mjs";
import { nextLine, openRelease } from "./console-session.mjs";

const [address, release, directory] = process.argv.slice(2);
const token = await nextLine();

await browse(directory, async (/** @type {import("./console-session.mjs").Browser} */ { page, judge, tab }) => {
  const effect = page.locator("#effect");
  const download = effect.getByRole("button", { name: /^Download/ });
  const file = effect.locator("pre").last();
  /** @type {(path: string) => Promise<import("playwright-core").Locator>} */
  const field = async (path) => {
    await page.locator("#form [type=search]").fill(path);
    return page.locator(`[data-path="root.${path}"]`);
  };
  const open = async () => {
    await openRelease(page, address, release, token);
    await tab("Settings");
  };

  await open();
  await effect.getByText("No changes.").waitFor();
  await field("extraManifests");
  await page.getByText("so it cannot edit the list").waitFor();
  assert.equal(await page.locator('[data-path="root.extraManifests"]').count(), 0);

  const size = (await field("persistence.storage.size")).locator("input");
  await size.fill("large");
  await page.locator('[data-path="root.persistence.storage.size"] > [data-rule]').waitFor();
  assert.ok(await download.isDisabled());
  await size.fill("1Gi");
  await effect.getByText("No changes.").waitFor();

  const configuration = await field("tuning.configuration");
  await configuration.getByRole("button", { name: /^Remove/ }).first().click();
  await configuration.getByRole("button", { name: "Add", exact: true }).press("Enter");
  await page.keyboard.type("hz");
  await page.keyboard.press("Tab");
  await page.keyboard.type("20");
  await file.filter({ hasText: /hz: "?20/ }).waitFor();
  const edits = await file.innerText();

  await tab("Overview");
  await tab("Settings");
  assert.equal(await file.innerText(), edits);
  await page.reload();
  await page.getByLabel("Token").fill(token);
  await page.getByRole("button", { name: "Sign in" }).click();
  await tab("Settings");
  assert.equal(await file.innerText(), edits);

  console.log("editing");
  await nextLine();
  await effect.getByText("The release changed").waitFor();
  assert.equal(await (await field("tuning.databases")).locator("input").inputValue(), "24");
  assert.equal(await file.innerText(), edits);
  const [saved] = await Promise.all([page.waitForEvent("download"), download.click()]);
  await saved.saveAs(`${directory}/${saved.suggestedFilename()}`);
  writeFileSync(`${directory}/command.txt`, await effect.locator("pre").first().innerText());
  await judge("settings");

  console.log("downloaded");
  await nextLine();
  await effect.getByText("No changes.").waitFor();
  await (await field("tuning.databases")).locator("input").fill("32");
  await effect.getByRole("button", { name: "Discard edits" }).click();
  await effect.getByText("No changes.").waitFor();
});
