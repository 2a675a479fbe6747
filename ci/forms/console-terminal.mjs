// Uses the pod terminal as an editor and as a reader, and keeps the Settings form open during an upgrade.
//
//   node console-terminal.mjs ADDRESS RELEASE DIRECTORY
//
// The input has the editor's token, then the reader's. After `editing`, the release must be upgraded to 24 databases.
import assert from "node:assert/strict";
import { browse } from "./browsing.mjs";
import { nextLine, openRelease } from "./console-session.mjs";

const [address, release, directory] = process.argv.slice(2);
const editor = await nextLine();
const reader = await nextLine();

await browse(directory, async (/** @type {import("./console-session.mjs").Browser} */ { page, judge, tab }) => {
  const screen = page.locator("#terminal .xterm-rows");
  const connect = () => page.getByRole("button", { name: "Connect", exact: true }).click();
  const prompt = () => screen.filter({ hasText: "$" }).waitFor();
  const enter = async (/** @type {string} */ command) => {
    await page.keyboard.insertText(command);
    await page.keyboard.press("Enter");
  };

  await openRelease(page, address, release, editor);
  await tab("Terminal");
  await connect();
  await prompt();
  await enter('echo "$((6 * 7)) on $HOSTNAME"; stty size');
  await screen.filter({ hasText: `42 on ${release}-server-0` }).waitFor();
  await screen.getByText(/^\d\d 1\d\d\s*$/).waitFor();
  await enter("exit 3");
  await page.getByText("The shell exited.").waitFor();
  await judge("terminal");
  await connect();
  await prompt();
  await enter("sleep 86400");
  await page.getByText("closed after the idle timeout").waitFor();

  await tab("Settings");
  const effect = page.locator("#effect");
  await effect.getByText("No changes.").waitFor();
  await page.locator('[id="root.persistence.storage.size"]').fill("2Gi");
  await effect.getByText('"1Gi" → "2Gi"').waitFor();
  console.log("editing");
  await effect.getByText("The release changed").waitFor();
  await effect.getByText('"1Gi" → "2Gi"').waitFor();
  assert.match(await effect.innerText(), /databases: 24/);
  assert.doesNotMatch(await effect.innerText(), /tuning\.databases/);
  await judge("settings-after-upgrade");
  await page.getByRole("button", { name: "Discard edits" }).click();
  await effect.getByText("No changes.").waitFor();
  await nextLine();

  await openRelease(page, address, release, reader);
  await tab("Terminal");
  await connect();
  await page.getByText("you do not have `create` permission on `pods/exec`").waitFor();
  assert.equal(await screen.count(), 0);
  await judge("terminal-refused");
}, /401|403.*terminal/);
