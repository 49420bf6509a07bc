// Loads the start page at the given URL several times, and prints the median figures as JSON.

import { openBrowser } from "../../prod/e2e/web/browser.js";

const LOADS = 9;

const { browser, page, errors } = await openBrowser();
const loads = [];
while (loads.length < LOADS) {
  await page.goto("about:blank");
  await page.goto(process.argv[2], { waitUntil: "commit" });
  // The page is complete when it shows both its projects and the cluster's health.
  const shown = await page.waitForFunction(() => {
    if (!document.querySelector(".project") || !document.querySelector(".notice, .problems"))
      return false;
    const reads = performance
      .getEntriesByType("resource")
      .filter((entry) => entry.initiatorType === "fetch");
    return {
      ms: performance.now(),
      bytes: reads.reduce((sum, read) => sum + read.decodedBodySize, 0),
    };
  });
  loads.push(await shown.jsonValue());
}
await browser.close();
if (errors.length > 0) throw new Error(errors.join("\n"));
console.log(JSON.stringify(loads.sort((a, b) => a.ms - b.ms)[Math.floor(LOADS / 2)]));
