// Starts a switchover on a release's Overview, and waits until its Job has completed.
//
//   node console-actions.mjs ADDRESS RELEASE POD DIRECTORY
//
// The input has an editor's token.
import { browse } from "./browsing.mjs";
import { nextLine, openRelease } from "./console-session.mjs";

const [address, release, pod, directory] = process.argv.slice(2);
const editor = await nextLine();

await browse(directory, async (/** @type {import("./console-session.mjs").Browser} */ { page, judge }) => {
  await openRelease(page, address, release, editor);
  await page.getByRole("combobox", { name: "Member" }).click();
  await page.getByRole("option", { name: pod }).click();
  await page.getByRole("button", { name: "Make master" }).click();
  await page.getByRole("dialog").getByRole("button").last().click();
  await page.getByRole("alert").filter({ hasText: /Complete/ }).waitFor({ timeout: 180_000 });
  await judge("switchover");
});
