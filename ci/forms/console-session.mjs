// Shared by the scripts that use one release's tabs.
import { createInterface } from "node:readline";
import { signIn } from "./browsing.mjs";

/**
 * @typedef {import("playwright-core").Page} Page
 * @typedef {{ page: Page, judge: (name: string) => Promise<void>, tab: (name: string) => Promise<void> }} Browser
 */

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();

/** Waits for the scenario's next line. */
export async function nextLine() {
  return String((await lines.next()).value);
}

/**
 * Loads the page, signs in and opens a release.
 * @type {(page: Page, address: string, release: string, token: string) => Promise<void>}
 */
export async function openRelease(page, address, release, token) {
  // Some steps wait for a Job or an upgrade.
  page.setDefaultTimeout(180_000);
  await page.goto(address);
  await signIn(page, token);
  await page.locator(`a[href$="/${release}"]`).click();
}
