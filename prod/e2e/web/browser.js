// One headless Chromium for the tests and the benchmark of the web UI.

import { existsSync } from "node:fs";
import { createRequire } from "node:module";

// Unlike `import`, this looks in NODE_PATH, where Bazel's copy is.
const { chromium } = createRequire(import.meta.url)("playwright-core");

const TIMEOUT_MS = 60_000;

/** Returns the browser, its page, and the errors that the page has raised so far. */
export async function openBrowser() {
  const executablePath = process.env.PATH.split(":")
    .map((directory) => `${directory}/chromium`)
    .find(existsSync);
  if (!executablePath) throw new Error("chromium is not on the PATH; run ./dev test --full");
  const browser = await chromium.launch({
    executablePath,
    args: ["--disable-gpu", "--disable-quic", "--disable-background-networking"],
  });
  const page = await browser.newPage({
    viewport: { width: 1360, height: 900 },
    timezoneId: process.env.QUORATE_TIME_ZONE ?? "UTC",
    locale: "en-US",
    reducedMotion: "reduce",
    // A secure test cluster has a certificate authority of its own.
    ignoreHTTPSErrors: true,
  });
  page.setDefaultTimeout(TIMEOUT_MS);
  // A directory with ui.js and ui.css, which replace those that the programs embed.
  const bundle = process.env.QUORATE_WEB_BUNDLE;
  for (const file of bundle ? ["ui.js", "ui.css"] : []) {
    await page.route(`**/static/${file}`, (route) => route.fulfill({ path: `${bundle}/${file}` }));
  }
  const errors = [];
  page.on("pageerror", (error) => errors.push(error.stack));
  /** What to answer when the page asks before it is left, and how often it has asked. */
  const leaving = { accepts: true, questions: 0 };
  page.on("dialog", (dialog) => {
    if (dialog.type() === "beforeunload" || dialog.message().startsWith("Leave this page")) {
      leaving.questions++;
      return leaving.accepts ? dialog.accept() : dialog.dismiss();
    }
    errors.push(`a script opened a dialog: ${dialog.message()}`);
    return dialog.dismiss();
  });
  // Violations of the Content-Security-Policy arrive here. Refused requests are expected.
  page.on("console", (message) => {
    if (message.type() === "error" && !message.text().startsWith("Failed to load resource")) {
      errors.push(message.text());
    }
  });
  return { browser, page, errors, leaving };
}
