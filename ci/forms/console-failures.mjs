// Looks at a release on the console's page while things fail around it: what is known stays, with what is wrong.
//
//   node console-failures.mjs ADDRESS RELEASE DIRECTORY
//
// The token is the first line of the input. Each line of the output says that the next thing may fail, or be mended; after
// `hold the pod` it goes on when a line comes.
import { createInterface } from "node:readline";
import { browse, signIn } from "./browsing.mjs";

const [address, release, directory] = process.argv.slice(2);
const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
const { value: token } = await lines.next();
const timeout = 60_000;

await browse(directory, async ({ page, judge, tab, surely }) => {
  const server = page.getByText(`${release}-server-0`, { exact: true });
  const silence = page.getByText(/did not respond within \d+ s/);
  const fault = page.getByRole("alert");
  await page.goto(address);
  await signIn(page, token);
  await page.locator(`a[href$="/${release}"]`).click();
  await server.waitFor();
  console.log("silence the API server");
  await silence.first().waitFor({ timeout });
  await server.waitFor();
  await page.getByText("Last updated").waitFor();
  await judge("silence");
  console.log("let the API server speak");
  await silence.first().waitFor({ state: "detached", timeout });

  const unreached = page.getByText("Cannot connect to the console server");
  console.log("silence the console");
  await unreached.waitFor({ timeout });
  await server.waitFor();
  // Only a failed action repeats the page's error. Leaving the tab dismisses it.
  await page.route("**/restart", (request) => request.abort(), { times: 1 });
  await surely("Rolling restart");
  await unreached.nth(1).waitFor();
  await tab("Operations");
  await tab("Overview");
  console.log("let the console speak");
  await unreached.waitFor({ state: "detached", timeout });

  await tab("Operations");
  await page.getByRole("heading", { name: "History" }).waitFor();
  console.log("tear the journal");
  await fault.first().waitFor({ timeout });
  await judge("torn-journal");
  console.log("mend the journal");
  await fault.first().waitFor({ state: "detached", timeout });

  console.log("hold the pod");
  await lines.next();
  const left = page.getByText("No Job is running this operation");
  const start = async () => {
    await page.getByRole("button", { name: "Start", exact: true }).click();
    await left.waitFor({ state: "detached", timeout });
  };
  await tab("Overview");
  await surely("Rolling restart");
  await tab("Operations");
  await page.getByText(/: in progress$/).waitFor({ timeout });
  await left.waitFor({ state: "detached", timeout });
  await surely("Stop");
  await left.waitFor({ timeout });
  await start();
  console.log("delete the Job");
  await left.waitFor({ timeout });
  await judge("job-deleted");
  console.log("let the pod go");
  await start();
  await page.getByText("No operation is running.").waitFor({ timeout: 2 * timeout });
  await page.getByRole("row", { name: /^restart.* Done/ }).waitFor();

  console.log("delete the journal");
  await page.getByText(/^journal: /).waitFor({ timeout });
  console.log("delete what tells of the release");
  await page.getByText(/midships release .* not found/).waitFor({ timeout });
  await judge("gone");
}, /40[14]|50[24]|net::ERR_/);
