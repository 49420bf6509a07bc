// Opens the master's UI at the given URL and prints its timings as JSON.

import { openBrowser } from "../../prod/e2e/web/browser.js";

const FRAMES = 240;
const PIXELS_PER_FRAME = 120;

const { browser, page, errors } = await openBrowser();
const session = await page.context().newCDPSession(page);
await session.send("Performance.enable", { timeDomain: "threadTicks" });

/** The CPU time that the page's main thread has used. */
async function cpuMs() {
  const { metrics } = await session.send("Performance.getMetrics");
  return 1000 * metrics.find(({ name }) => name === "TaskDuration").value;
}

/** Resolves with the page's clock, in the first frame that has a match for each selector. */
async function appearance(...selectors) {
  const found = await page.waitForFunction(
    (all) => all.every((selector) => document.querySelector(selector)) && performance.now(),
    selectors,
  );
  return found.jsonValue();
}

const figures = {};
await page.goto(`${process.argv[2]}#/overview`, { waitUntil: "commit" });
figures["overview shows charts and tasks, ms"] = await appearance("canvas", "tbody a");

await page.getByRole("navigation", { name: "Main" }).getByText("Tasks").click();
await appearance("table[aria-label=Tasks] tbody a");
const before = await cpuMs();
const gaps = await page.evaluate(
  async ([frames, pixels]) => {
    const times = [];
    while (times.length <= frames) {
      times.push(await new Promise(requestAnimationFrame));
      document.querySelector(".scroller").scrollTop += pixels;
    }
    return times.slice(1).map((time, index) => time - times[index]);
  },
  [FRAMES, PIXELS_PER_FRAME],
);
gaps.sort((a, b) => a - b);
figures["scrolling: page's CPU time per frame, ms"] = ((await cpuMs()) - before) / FRAMES;
figures["scrolling: median frame, ms"] = gaps[FRAMES / 2];
figures["scrolling: 95th percentile frame, ms"] = gaps[FRAMES * 0.95];
figures["rows in the document"] = await page.locator("tbody tr").count();

const [jumped, last] = await page.evaluate(() => {
  document.querySelector(".scroller").scrollTop = 1e9;
  return [performance.now(), document.querySelector("table").ariaRowCount];
});
figures["jump to the last task, ms"] = (await appearance(`[aria-rowindex="${last}"] a`)) - jumped;

await browser.close();
if (errors.length > 0) throw new Error(errors.join("\n"));
console.log(JSON.stringify(figures));
