// The console's page in Chromium, as a person uses it: signing in, going to a release, looking and judging.
import { mkdirSync } from "node:fs";
import axe from "axe-core";
import { chromium } from "playwright-core";

/**
 * Opens the page, has `use` do what it does, and ends the program: well unless something was wrong. Pictures go to the directory.
 *
 * Chromium notes answers that refuse; those whose text and address `expected` names are no faults. Whoever is not signed in yet is
 * refused once, and a server may be killed.
 */
export async function browse(directory, use, expected = /401|net::ERR_/) {
  mkdirSync(directory, { recursive: true });
  const browser = await chromium.launch({ executablePath: "/usr/bin/chromium", args: ["--no-sandbox"] });
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 }, locale: "en-GB", ignoreHTTPSErrors: true });
  const faults = [];
  page.on("pageerror", (error) => faults.push(error.message));
  page.on("console", (message) => {
    const told = `${message.text()} ${message.location().url}`;
    if (message.type() === "error" && !expected.test(told)) {
      faults.push(told);
    }
  });
  // Chromium's own note has the status alone.
  page.on("response", async (answer) => {
    if (answer.status() >= 500) {
      console.log(`answered: ${await answer.text().catch(() => answer.status())}`);
    }
  });

  let number = 0;
  /** Keeps a picture of a view and has axe judge it. */
  const judge = async (name) => {
    number += 1;
    await page.screenshot({ path: `${directory}/${number}-${name}.png`, animations: "disabled" });
    // The page takes no scripts from elsewhere; the browser itself may bring one.
    await page.evaluate(axe.source);
    const { violations } = await page.evaluate(() => window.axe.run({ runOnly: ["wcag2a", "wcag2aa"] }));
    faults.push(...violations.map(({ id, nodes }) => `${name}: axe ${id}: ${nodes[0].html.slice(0, 200)}`));
    console.log(`seen: ${name}`);
  };
  const tab = (name) => page.getByRole("tab", { name, exact: true }).click();
  /** Clicks a button that asks whether one is sure, and says yes. */
  const surely = async (name) => {
    await page.getByRole("button", { name, exact: true }).click();
    await page.getByRole("button", { name: "Confirm" }).click();
  };
  try {
    await use({ page, judge, tab, surely, faults });
  } catch (error) {
    await page.screenshot({ path: `${directory}/fault.png` });
    faults.push(error.message, `the page shows: ${(await page.locator("body").innerText()).replace(/\s+/g, " ").slice(0, 3000)}`);
  }
  await browser.close();
  faults.forEach((fault) => console.log(`fault: ${fault}`));
  process.exit(faults.length > 0 ? 1 : 0);
}

/** Signs in with a token. */
export async function signIn(page, token) {
  await page.getByLabel("Token").fill(token);
  await page.getByRole("button", { name: "Sign in" }).click();
  await page.getByRole("table").waitFor();
}
