// The walks of truth_test.py. They visit every page, and compare it with what an administrator sees.

import assert from "node:assert/strict";
import { dialog, main, page, see, shoot, signIn, visit } from "./steps.js";

/** By path: the program that the page shows, and the titles of what is truly empty on it. */
const pages = new Map();
/** The changes that buttons have tried to make. They are held back, so that the pages stay. */
const held = new Map();

/** An offer lasts for a moment, so two visits need not agree. */
const FLEETING = "No offers are outstanding";
const NOT_ALLOWED = "You are not allowed to see this";

const pending = new Set();
page.on("request", (request) => /\/events|\/terminal/.test(request.url()) || pending.add(request));
for (const end of ["requestfinished", "requestfailed"]) page.on(end, (r) => pending.delete(r));

/** Waits until the page has its answers, and has asked for nothing more on seeing them. */
async function settle() {
  for (let quiet = 0; quiet < 2; quiet = pending.size > 0 ? 0 : quiet + 1) {
    await main.locator(".loading").first().waitFor({ state: "detached" });
    await page.evaluate(
      () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve, 20))),
    );
  }
}

async function show(path) {
  await visit(path);
  await settle();
  assert.equal(await main.getByText("This page failed to render").count(), 0, path);
}

async function reload() {
  await page.reload();
  pending.clear();
  await page.locator(".pulse.live").waitFor();
}

const texts = (selector) => main.locator(selector).allInnerTexts();
const pathsOf = (links) => links.evaluateAll((all) => all.map(({ hash }) => hash.slice(2)));

/** Addresses of one shape lead to the same view of the same team's objects. */
function shapeOf(path) {
  const [route, query] = path.split("?");
  const [section, ...rest] = route.split("/");
  const part = /\/(edit|sandbox|browse|output)(\/|$)/.exec(route)?.[1];
  const tab = new URLSearchParams(query).get("tab");
  // The tabs of one team's objects are enough.
  const team = tab ? "" : /shop|pay/.exec(route)?.[0];
  return [section, rest.length > 0, part, tab, team].join();
}

/** The addresses to which the links and the tabs of the open page lead. */
async function exits() {
  const paths = await pathsOf(page.locator('a[href^="#/"]'));
  if (!page.url().includes("shop") || page.url().includes("tab=")) return paths;
  for (const name of await main.locator(".tabs").first().getByRole("button").allInnerTexts()) {
    const tab = main
      .locator(".tabs")
      .first()
      .getByRole("button")
      .filter({ hasText: name.split("\n")[0] });
    await tab.first().click();
    paths.push(new URL(page.url()).hash.slice(2));
  }
  return paths;
}

/** Presses each button, and confirms its dialog. Returns the names of those that make a change. */
async function pressAll(path, user) {
  const changing = [];
  let name;
  const hold = (route, request) => {
    const [method, url, body] = [request.method(), request.url(), request.postData()];
    if (method === "GET") return route.fallback();
    const label = `"${name}" of ${user} on ${path}`;
    held.set(`${user} ${method} ${url}`, { label, method, url, body, headers: request.headers() });
    changing.push(name);
    return route.abort();
  };
  const buttons = main.locator("button.button:enabled:visible:not(.cancel)");
  if ((await buttons.count()) === 0) return changing;
  await page.route("**/*", hold);
  for (let index = 0; index < (await buttons.count()); index++) {
    name = (await buttons.nth(index).innerText()).trim();
    // Everybody may, but only with the current password.
    if (name === "Change my password") continue;
    await buttons.nth(index).dispatchEvent("click");
    await settle();
    if (await dialog.isVisible()) await confirmAnyhow();
  }
  await page.unroute("**/*", hold);
  return changing;
}

async function confirmAnyhow() {
  for (const input of await dialog.locator("[required]").all()) {
    const type = await input.getAttribute("type");
    const value = { number: "1", "datetime-local": "2100-01-01T00:00" }[type] ?? "shop/probe";
    if (!(await input.inputValue())) await input.fill(value);
  }
  await dialog.locator("footer button").last().click();
  await settle();
  await page.evaluate(() => document.querySelector("dialog")?.close());
}

/** What a page must not say while it cannot know. */
async function claims() {
  return texts(".empty.none strong, .notice.good strong, .status:is(.good, .busy):not(.past)");
}

async function falseNones(path) {
  const none = await texts(".empty.none strong");
  return none.filter((title) => title !== FLEETING && !pages.get(path).none.includes(title));
}

async function checkOutage(path, faults) {
  const wrong = [...(await claims()), ...(await pressAll(path, "admin"))];
  if (wrong.length > 0) faults.push(`${path}: ${wrong.join(", ")}`);
  held.clear();
}

export const truthWalks = {
  /** The previous user's session stays valid. */
  async enterAs({ master, user, password }) {
    await page.goto(`${master}static/icon.svg`);
    await page.evaluate(() => localStorage.clear());
    await page.goto(`${master}#/masters`);
    pending.clear();
    await signIn(user, password);
  },

  /** `sections` has the program of each first segment of the UI's routes. */
  async findPages({ sections }) {
    const queue = new Map(Object.keys(sections).map((path) => [shapeOf(path), path]));
    for (const path of queue.values()) {
      await show(path);
      const program = sections[path.split(/[/?]/)[0]];
      await shoot(`admin ${shapeOf(path)}`);
      pages.set(path, { program, none: await texts(".empty.none strong") });
      for (const next of await exits()) {
        if (next && !queue.has(shapeOf(next))) queue.set(shapeOf(next), next);
      }
    }
    const found = [...pages.keys()].join("\n");
    for (const part of [/^apps.*edit/m, /^jobs.*edit/m, /sandbox/, /tab=logs/, /^volumes\//m]) {
      assert.match(found, part);
    }
  },

  /** An outage that begins while a page is open leaves it with old data. */
  async loseServerOnEveryPage() {
    const faults = [];
    const refuse = (route) => route.fulfill({ status: 503, body: "No master leads." });
    for (const path of pages.keys()) {
      await visit(path);
      await reload();
      await settle();
      await page.route("**/*", refuse);
      // This makes the page open its event stream again.
      await page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
      await see("Reconnecting to the leader");
      await settle();
      await shoot(`stale ${shapeOf(path)}`);
      await checkOutage(path, faults);
      await page.unroute("**/*", refuse);
    }
    await reload();
    assert.deepEqual(faults, []);
  },

  /** `down` names the programs that do not answer. */
  async visitInOutage({ down }) {
    const faults = [];
    await visit("problems");
    await see(/health is (partly )?unknown/);
    for (const [path, { program }] of pages) {
      await show(path);
      if (down.includes(program)) {
        await see(/Reconnecting to the leader|This may be out of date|Waiting for the server/);
        await checkOutage(path, faults);
      } else {
        const healthy = await main.getByText("The cluster is healthy").allInnerTexts();
        const wrong = [...healthy, ...(await falseNones(path))];
        if (wrong.length > 0) faults.push(`${path}: ${wrong.join(", ")}`);
      }
    }
    assert.deepEqual(faults, []);
  },

  /** The team pay has a problem, and shop has none. */
  async visitAs({ user, changes }) {
    const [faults, refused, linked, changing] = [[], new Set(), new Set(), new Set()];
    const healthy = user.startsWith("shop") ? /cluster is healthy/ : /is healthy|have no problems/;
    for (const path of pages.keys()) {
      await show(path);
      await shoot(`${user} ${shapeOf(path)}`);
      const wrong = [
        ...(await falseNones(path)),
        ...(await main.getByText(healthy).allInnerTexts()),
      ];
      // A page may repeat the name in its own address.
      if (user.startsWith("shop") && !path.includes("pay"))
        wrong.push(...((await main.innerText()).match(/.*\bpay\b.*/g) ?? []));
      if (wrong.length > 0) faults.push(`${path}: ${wrong.join(", ")}`);
      const [first] = await texts(".card");
      if (first?.startsWith(NOT_ALLOWED)) refused.add(path);
      for (const to of await pathsOf(main.locator('a.button[href^="#/"]'))) linked.add(to);
      for (const name of await pressAll(path, user)) changing.add(name);
    }
    for (const path of refused) if (linked.has(path)) faults.push(`a button leads to ${path}`);
    assert.deepEqual(faults, []);
    for (const name of changes) assert.ok(changing.has(name), `${user} lacks ${name}`);
  },

  /** A right does not depend on whether the object still exists. */
  async sendHeldChanges() {
    const refused = [];
    for (const { label, url, ...request } of held.values()) {
      const refusal = await page.evaluate(
        async ([target, init]) => {
          const response = await fetch(target, init);
          if ([401, 403].includes(response.status)) return response.text();
          await response.body?.cancel();
          return undefined;
        },
        [url, request],
      );
      if (refusal !== undefined) refused.push(`${label}: ${refusal}`);
    }
    assert.deepEqual(refused, []);
  },
};
