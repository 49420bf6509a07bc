// The walks of stale_test.py: a click does what the page has shown, and its outcome is true.

import assert from "node:assert/strict";
import {
  card,
  confirm,
  dialog,
  exact,
  fill,
  follow,
  main,
  page,
  press,
  row,
  runInTerminal,
  see,
  seeOutput,
  seeStatus,
  shoot,
  storedApp,
} from "./steps.js";

const SLEEPER = {
  cmd: "exec sleep 600",
  cpus: 0.01,
  mem: 16,
  labels: { QUORATE_DEPLOY_MIN_UPTIME_SECONDS: "0" },
};
const meanwhile = card("Changed meanwhile");

/** The request of another user. */
async function send(method, url, data) {
  const answer = await page.request.fetch(url, { method, data });
  assert.ok(answer.ok(), await answer.text());
}

async function settle(marathon) {
  while ((await (await page.request.get(`${marathon}v2/deployments`)).json()).length > 0)
    await page.waitForTimeout(100);
}

async function putApp(marathon, id, data) {
  await send("PUT", `${marathon}v2/apps/${id}?force=true`, data);
  await settle(marathon);
}

const postJob = (chronos, job) =>
  send("POST", `${chronos}v1/scheduler/iso8601`, { cron: "0 3 29 2 *", retries: 0, ...job });
const read = async (chronos, path) =>
  (await page.request.get(`${chronos}v1/scheduler/job/${path}`)).json();

export const staleWalks = {
  async staleAppForm({ marathon }) {
    await putApp(marathon, "form", { ...SLEEPER, instances: 0, env: { A: "1" } });
    await page.goto(`${marathon}ui/#/apps/form/edit`);
    await fill("Environment variables: Value 1", "2");
    await putApp(marathon, "form", { cmd: "exec sleep 601", env: { A: "1", B: "1" } });
    await see("exec sleep 601", meanwhile.locator("ins"));
    await press("Deploy");
    await see("/form has changed meanwhile: new command, new variables");
    await shoot("stale app form");
    await putApp(marathon, "form", { mem: 24 });
    await press("Deploy anyway");
    await see("mem 16 to 24", main.locator("form"));
    assert.deepEqual((await storedApp(marathon, "form")).env, { A: "1", B: "1" });
    await press("Deploy anyway");
    await seeStatus("Suspended");
    const { cmd, mem, env } = await storedApp(marathon, "form");
    assert.deepEqual([cmd, mem, env], ["exec sleep 601", 24, { A: "2", B: "1" }]);

    await follow("Edit");
    await fill("Command", "exec sleep 602");
    await send("DELETE", `${marathon}v2/apps/form`);
    await settle(marathon);
    await see("/form has been destroyed", meanwhile);
    await press("Deploy");
    await see("it has been destroyed", main.locator("form"));
    assert.equal((await page.request.get(`${marathon}v2/apps/form`)).status(), 404);
    await press("Deploy anyway");
    await seeStatus("Suspended");
    await confirm("Destroy");
    await see("/form is destroyed", page);
  },

  async staleDialogs({ marathon }) {
    const refused = async (button, verb, change, text) => {
      await press(button);
      await change();
      await press(verb, dialog);
      await see(text, dialog);
    };
    await putApp(marathon, "team/a", SLEEPER);
    await page.goto(`${marathon}ui/#/apps/team/a`);
    await seeStatus("Running");
    const scale = (instances) => () => putApp(marathon, "team/a", { instances });
    await refused("Scale", "Scale", scale(3), "instances 1 to 3");
    await shoot("stale dialog");
    assert.equal((await storedApp(marathon, "team/a")).instances, 3);
    await press("Scale anyway", dialog);
    await see("/team/a is scaled to 1", page);

    await page.reload();
    await press("Versions");
    await main.getByRole("group", { name: "Version" }).getByRole("button").last().click();
    const upgrade = () => putApp(marathon, "team/a", { cmd: "exec sleep 601" });
    await refused("Roll back to this version", "Roll back", upgrade, "new command");
    await press("Roll back anyway", dialog);
    await see("/team/a is rolled back", page);

    await follow("team");
    await row("Running").waitFor();
    const add = () => putApp(marathon, "team/b", SLEEPER);
    await refused("Destroy", "Destroy", add, "/team/b: new definition");
    await press("Destroy anyway", dialog);
    await see("/team is destroyed", page);
    assert.equal(await page.getByText("is deployed").count(), 0);
  },

  async staleJobForm({ master, chronos }) {
    await postJob(chronos, { name: "shown", command: "old" });
    await page.goto(`${master}#/jobs/shown/edit`);
    await fill("Cron expression", "0 4 29 2 *");
    await postJob(chronos, { name: "shown", command: "new" });
    await see('"command": "new"', meanwhile.locator("ins"));
    await press("Save");
    await see("has been changed meanwhile: command");
    await shoot("stale job form");
    assert.equal((await read(chronos, "shown")).cron, "0 3 29 2 *");
    await press("Save anyway");
    await see("The job has not run yet");
    const { command, cron } = await read(chronos, "shown");
    assert.deepEqual([command, cron], ["new", "0 4 29 2 *"]);

    await page.goto(`${master}#/new-job`);
    await fill("Name", "shown");
    await fill("Command", "true");
    await press("Create");
    await see("a job with this name exists");
    await fill("Name", "often");
    await press("Interval");
    await fill("ISO 8601 interval", "R/2100-01-01T00:00:00Z/PT0.5S");
    await press("Create");
    await see("The job often is stored with a problem", page.locator(".toasts .warn"));
    await shoot("job with a warning");
  },

  async runNow({ chronos }) {
    await postJob(chronos, { name: "brief", command: "true" });
    await page.goto(`${chronos}#/jobs/brief`);
    await main.getByRole("button", { name: "Run now", exact }).dblclick();
    await seeStatus("Succeeded");
    assert.equal((await read(chronos, "brief/runs")).runs.length, 1);

    await postJob(chronos, { name: "long", command: "exec sleep 600" });
    await send("PUT", `${chronos}v1/scheduler/job/long`);
    await page.goto(`${chronos}#/jobs/long`);
    await seeStatus("Running");
    await press("Run now");
    await see("has a run in progress", page.locator(".toasts .bad"));
    assert.equal((await read(chronos, "long/runs")).runs.length, 1);
    await confirm("Kill");

    await postJob(chronos, { name: "late", command: "exec sleep 600", maxCompletionTime: 1 });
    await page.goto(`${chronos}#/jobs/late`);
    await main.getByRole("heading", { name: "late" }).waitFor();
    await press("Run now");
    await see("it exceeded its time limit", card("Runs"));
    await shoot("job beyond its time limit");
  },

  async terminalFollowsItsInstance({ master, marathon }) {
    await putApp(marathon, "pair", { ...SLEEPER, instances: 2 });
    await page.goto(`${master}#/apps/pair`);
    await runInTerminal("echo $((6*7))", "42");
    const choice = main.getByLabel("Instance");
    const screen = main.locator(".xterm-rows");
    const other = await choice.locator("option:not(:checked)").getAttribute("value");
    await choice.selectOption(other);
    await screen.getByText("42").first().waitFor({ state: "detached" });
    await see(/[#$]/, screen);
    await page.keyboard.type("echo at-${MESOS_TASK_ID#*-}\n");
    await see(`at-${other.slice(other.indexOf("-") + 1)}`, screen);
    assert.equal(await choice.inputValue(), other);
    await send("DELETE", `${marathon}v2/apps/pair`);
  },

  /** The checks have their grace period of five minutes. */
  async wrongHealthPath({ marathon, server }) {
    for (const protocol of ["MESOS_HTTP", "HTTP"]) {
      const check = { protocol, path: "/wrong", delaySeconds: 0, intervalSeconds: 1 };
      const data = { ...SLEEPER, mem: 64, cmd: server, healthChecks: [check] };
      await send("PUT", `${marathon}v2/apps/checked`, data);
      await page.goto(`${marathon}ui/#/apps/checked`);
      await see("not yet healthy (HTTP health check failed: status 404)");
      await shoot("wrong health path");
      await confirm("Destroy");
      await settle(marathon);
    }
  },

  async pod({ marathon }) {
    const container = (name) => ({
      name,
      resources: { cpus: 0.01, mem: 16 },
      exec: { command: { shell: `echo ${name} starts; exec sleep 600` } },
    });
    const stored = async () => (await page.request.get(`${marathon}v2/pods/duo`)).json();
    const pod = { id: "/duo", containers: [container("first"), container("second")] };
    await page.goto(`${marathon}ui/#/new`);
    await press("JSON");
    await fill("JSON", JSON.stringify(pod));
    await press("Create");
    await see("The change of /duo is deployed", page);
    await see("Running", row(/ second/));
    await shoot("pod");
    await press("Logs");
    for (const name of ["first", "second"]) await seeOutput(`${name} starts`);
    await confirm("Scale", { Instances: "2" });
    await see("/duo is scaled to 2", page);
    await follow("Edit");
    const text = await page.getByLabel("JSON").inputValue();
    await fill("JSON", text.replace("second starts", "second returns"));
    await press("Deploy");
    await card("Instances").waitFor();
    await settle(marathon);
    const { scaling, containers } = await stored();
    assert.equal(scaling.instances, 2);
    assert.match(containers[1].exec.command.shell, /returns/);
    await page.reload();
    const victim = row(await card("Instances").getByRole("cell").first().innerText());
    await confirm("Kill", {}, "Kill", victim);
    await victim.waitFor({ state: "detached" });
    await press("Versions");
    await see("second returns", main.locator("ins"));
    await confirm("Destroy");
    await see("/duo is destroyed", page);
  },
};
