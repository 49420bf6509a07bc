// The browser of the walks, and the steps that they share.

import assert from "node:assert/strict";
import { openBrowser } from "./browser.js";

export const { browser, page, errors, leaving } = await openBrowser();

export const main = page.locator("main");
export const dialog = page.getByRole("dialog");
export const exact = true;
export const press = (name, within = main) => within.getByRole("button", { name, exact }).click();
export const follow = (name, within = main) =>
  within.getByRole("link", { name, exact }).first().click();
export const fill = (label, text) =>
  page.getByLabel(label, { exact }).and(page.locator("input, textarea")).fill(text);
export const see = (text, within = main) => within.getByText(text).first().waitFor();
export const card = (name) => main.getByRole("region", { name, exact });
export const row = (text) => main.getByRole("row").filter({ hasText: text });
export const seeStatus = (text) => see(text, main.locator(".page-header .status"));
export const seeOutput = (text) => see(text, main.getByLabel("Content"));
export const menu = page.getByRole("navigation", { name: "Main" });
export const go = (section) => menu.getByText(section).click();

export const group = (name) => main.getByRole("group", { name, exact });
export const unfold = (title) => main.locator("summary").getByText(title).click();

/** Adds a row to a list of the form, as its `number`th one. */
export async function addRow(list, number, cells, button = "Add") {
  await press(button, group(list));
  for (const [name, text] of Object.entries(cells)) {
    await fill(`${list}: ${name} ${number}`, "");
    await page.keyboard.type(text);
  }
}

export async function storedApp(marathon, id) {
  const read = async (path) => (await page.request.get(`${marathon}v2/apps/${id}${path}`)).json();
  const stored = await read(`/versions/${(await read("")).app.version}`);
  return { ...stored, version: undefined, versionInfo: undefined };
}

/** The texts of the lines that *Logs* shows. */
export const logLines = () => main.locator(".merged > div > span:last-child").allInnerTexts();

/** Opens a terminal from an app's page, types a line, and waits for `output`. */
export async function runInTerminal(line, output) {
  await press("Terminal");
  await press("Open");
  const screen = main.getByRole("group", { name: "Terminal" }).locator(".xterm-rows");
  await see(/[#$]/, screen);
  await page.keyboard.type(`${line}\n`);
  await see(output, screen);
}

/** Presses a button of the page, and then the dialog's. */
export async function confirm(button, inputs = {}, verb = button, within = main) {
  await press(button, within);
  for (const [label, text] of Object.entries(inputs)) await fill(label, text);
  await shoot(`dialog ${await dialog.getByRole("heading").innerText()}`);
  await press(verb, dialog);
  await dialog.waitFor({ state: "detached" });
}

const PHONE = { width: 390, height: 800 };

/** With QUORATE_SCREENSHOTS, saves the page there, narrow and dark, and wide. It must fit both. */
export async function shoot(name) {
  const directory = process.env.QUORATE_SCREENSHOTS;
  if (!directory) return;
  await main.locator(".loading").first().waitFor({ state: "detached" });
  for (const size of [PHONE, page.viewportSize()]) {
    await page.setViewportSize(size);
    await page.emulateMedia({ colorScheme: size === PHONE ? "dark" : "light" });
    await page.evaluate(
      () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))),
    );
    await page.screenshot({ path: `${directory}/${name.replace(/\W+/g, "-")}-${size.width}.png` });
    const width = await page.evaluate(() => document.documentElement.scrollWidth);
    if (width !== size.width) errors.push(`${name} is ${width} pixels wide, not ${size.width}`);
  }
}

export async function signIn(name, password) {
  await fill("Name", name);
  await fill("Password", password);
  await press("Sign in");
  assert.equal(await page.locator(".account a").innerText(), name);
}

/** Opens a page of the UI that is loaded, as a link does. */
export const visit = (path) => page.evaluate((hash) => (location.hash = hash), `#/${path}`);
