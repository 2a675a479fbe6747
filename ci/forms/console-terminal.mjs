// Uses the pod terminal as an editor and as a reader.
//
//   node console-terminal.mjs ADDRESS RELEASE DIRECTORY
//
// The input has the editor's token, then the reader's. At `idle`, the idle shell must end.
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

  console.log("idle");
  await nextLine();

  await openRelease(page, address, release, reader);
  await tab("Terminal");
  await connect();
  await page.getByText("you do not have `create` permission on `pods/exec`").waitFor();
  assert.equal(await screen.count(), 0);
  await judge("terminal-refused");
}, /401|403.*terminal/);
