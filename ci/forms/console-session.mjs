// Shared by the scripts that use one release's tabs.
import assert from "node:assert/strict";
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

/** Terms that Chinese texts use as they are. */
const TERMS = /^(Pod|Job|Chart|Broker|Sentinel|NameServer|ID|TTL|Tag|Key|English|\W*)$/;

/** Switches to Chinese, and checks that no heading, column, label or button of any tab is left in English. @param {Browser} browser */
export async function checkChinese({ page, judge }) {
  await page.getByRole("button", { name: "中文" }).click();
  // The values form has its own checks.
  for (const [number, tab] of (await page.getByRole("tab").filter({ hasNotText: "设置" }).all()).entries()) {
    await tab.click();
    await page.getByRole("progressbar").first().waitFor({ state: "detached" });
    const texts = await page.locator("th, label, h2, [role=tab], .MuiButton-root, .MuiChip-label, .MuiAlertTitle-root").allInnerTexts();
    assert.deepEqual(texts.filter((text) => !/\p{Script=Han}/u.test(text) && !TERMS.test(text)), [], "English on a Chinese page");
    await judge(`chinese-${number}`);
  }
  await page.getByRole("button", { name: "English" }).click();
}
