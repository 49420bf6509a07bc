// Serves the UI from its sources, and passes all other requests on to a running
// program. Each reload of the page builds it again.
//
// usage: node serve.js master|marathon|chronos PROGRAM_PORT PORT

import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import http from "node:http";
import { tmpdir } from "node:os";
import { fileURLToPath } from "node:url";

const HOST = "127.0.0.1";
const [ui, programPort, port] = process.argv.slice(2);
if (!["master", "marathon", "chronos"].includes(ui) || !port) {
  console.error("usage: node serve.js master|marathon|chronos PROGRAM_PORT PORT");
  process.exit(2);
}

const sources = fileURLToPath(new URL("src", import.meta.url));
const out = mkdtempSync(`${tmpdir()}/quorate-web-`);
const root = ui === "marathon" ? "/ui/" : "/";
const files = new Map([
  [root, ["text/html", `${sources}/index.html`]],
  [`${root}static/icon.svg`, ["image/svg+xml", `${sources}/icon.svg`]],
  [`${root}static/ui.js`, ["text/javascript", `${out}/ui.js`]],
  [`${root}static/ui.css`, ["text/css", `${out}/ui.css`]],
]);

function serveFile(request, response) {
  const [type, path] = files.get(request.url);
  try {
    if (request.url === root) {
      const options = ["--bundle", "--sourcemap=inline", "--log-level=warning"];
      execFileSync("esbuild", [`${sources}/main.tsx`, ...options, `--outfile=${out}/ui.js`]);
    }
    const body = readFileSync(path, "utf8").replace('program="master"', `program="${ui}"`);
    response.writeHead(200, { "Content-Type": `${type}; charset=utf-8` }).end(body);
  } catch (error) {
    response.writeHead(500, { "Content-Type": "text/plain" }).end(error.message);
  }
}

function forward(request, response) {
  const { method, url: path, headers } = request;
  const passed = http.request(
    { host: HOST, port: programPort, method, path, headers },
    (answer) => {
      response.writeHead(answer.statusCode, answer.headers).flushHeaders();
      answer.on("error", () => response.destroy()).pipe(response);
    },
  );
  passed.on("error", () => response.destroy());
  response.on("close", () => passed.destroy());
  request.pipe(passed);
}

process.on("exit", () => rmSync(out, { recursive: true }));
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit());
http
  .createServer((request, response) =>
    (files.has(request.url) ? serveFile : forward)(request, response),
  )
  .listen(Number(port), HOST, () => console.log(`http://${HOST}:${port}${root}`));
