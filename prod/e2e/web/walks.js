// What a person does in the web UI. fixture.py starts the cluster, and writes one line of JSON
// for each walk to run: {"walk": NAME, ...arguments}. The reply is a line with its error, or null.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { clusterWalks } from "./cluster_walks.js";
import { demoWalks } from "./demo_walks.js";
import { featureWalks } from "./feature_walks.js";
import { formWalks } from "./form_walks.js";
import { staleWalks } from "./stale_walks.js";
import { masterWalks } from "./master_walks.js";
import {
  addRow,
  browser,
  card,
  confirm,
  dialog,
  errors,
  exact,
  fill,
  follow,
  go,
  group,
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
  unfold,
} from "./steps.js";
import { truthWalks } from "./truth_walks.js";

async function newApp(marathon, id, command) {
  await page.goto(marathon);
  await follow("New App");
  await fill("ID", id);
  await fill("Command", command);
}

async function newJob(chronos, name, command) {
  await page.goto(chronos);
  await follow("New Job");
  await fill("Name", name);
  await fill("Command", command);
}

/** Switches the editor to JSON, and returns its definition. */
async function draft() {
  await press("JSON");
  return JSON.parse(await page.getByLabel("JSON").inputValue());
}

async function seeInvalid(label, message) {
  const input = page.getByLabel(label, { exact }).and(page.locator("[aria-invalid=true]"));
  await see(message, page.locator(`[id="${await input.getAttribute("aria-describedby")}"]`));
}

const walks = {
  ...clusterWalks,
  ...demoWalks,
  ...featureWalks,
  ...formWalks,
  ...staleWalks,
  ...masterWalks,
  ...truthWalks,

  async tutorial({ marathon }) {
    await newApp(marathon, "hello", "echo hello; sleep 10");
    assert.equal(new URL(page.url()).pathname, "/ui/");
    await press("Create");
    await seeStatus("Running");
    await follow("Sandbox");
    await follow("stdout");
    await seeOutput(/^hello$/m);
    await page.goto(`${marathon}ui/#/apps/%2Fhello`);
    await confirm("Destroy");
  },

  /** The log is rotated at 10 MB, which is within the last line. */
  async rotatedLog({ marathon }) {
    const filler = "yes filler | head -c 10485750";
    await newApp(marathon, "noisy", `${filler}; printf '\\nbefore\\nafter\\n'; exec sleep 600`);
    await press("Create");
    await seeStatus("Running");
    await follow("Sandbox");
    await follow("stdout");
    await seeOutput(/^before\nafter$/m);
    await page.goto(`${marathon}ui/#/apps/%2Fnoisy`);
    await confirm("Destroy");
  },

  async scaleAndRollBack({ marathon }) {
    await newApp(marathon, "Shop/web", "exec sleep 600");
    await press("Create");
    await seeInvalid("ID", /./);
    await fill("ID", "shop/web");
    const app = await draft();
    await fill("JSON", JSON.stringify({ ...app, mem: -1 }));
    await press("Create");
    await main.getByRole("button", { name: "mem", exact }).waitFor();
    await press("Form");
    await fill("Memory (MiB)", "32");
    await press("Create");
    await seeStatus("Running");

    await confirm("Scale", { Instances: "3" });
    await see("3 of 3 instances running");
    await seeStatus("Running");
    await press("Versions");
    await see('"instances": 3', main.locator("ins"));
    await main.getByRole("group", { name: "Version" }).getByRole("button").last().click();
    await confirm("Roll back to this version", {}, "Roll back");
    await see("1 of 1 instance running");
    await seeStatus("Running");
    await confirm("Suspend");
    await seeStatus("Suspended");
    await follow("shop");
    await confirm("Destroy");
  },

  /** The app crashes after a second if its command has a typo, or if the file `fault` exists. */
  async typoIsRolledBack({ marathon, fault }) {
    const command = (program) => `sleep 1; test ! -e ${fault} && exec ${program} 600`;
    const tasks = async () => {
      const answer = await page.request.get(`${marathon}v2/apps/typo/web/tasks`);
      return (await answer.json()).tasks.map(({ id }) => id).sort();
    };
    await newApp(marathon, "typo/web", command("slep"));
    await fill("Instances", "3");
    await press("Create");
    await see("The change was rolled back");
    assert.equal((await page.request.get(`${marathon}v2/apps/typo/web`)).status(), 404);
    await follow("Correct it");
    await fill("Command", command("sleep"));
    await press("Create");
    await see("The change of /typo/web is deployed", page);
    const before = await tasks();
    assert.equal(before.length, 3);
    const seeRollback = async (reason) => {
      await see("The change was rolled back");
      await see(reason, main.getByRole("alert"));
      assert.deepEqual(await tasks(), before);
      const { cmd, instances } = await storedApp(marathon, "typo/web");
      assert.deepEqual([cmd, instances], [command("sleep"), 3]);
      await press("Dismiss");
    };

    await follow("Edit");
    await fill("Command", command("slep"));
    await press("Deploy");
    await main.getByRole("heading", { name: "web", exact }).waitFor();
    await page.reload();
    await seeRollback(/status 127/);
    writeFileSync(fault, "");
    await confirm("Restart");
    await seeRollback(/status 1\b/);
    await confirm("Scale", { Instances: "4" });
    await seeRollback(/status 1\b/);
    await follow("typo");
    await main.getByRole("heading", { name: "typo" }).waitFor();
    await confirm("Scale", { Factor: "2" });
    await seeRollback(/status 1\b/);
    await confirm("Destroy");
  },

  async guardedVolume({ marathon }) {
    const volumes = [{ containerPath: "data", mode: "RW", external: { name: "rows" } }];
    const labels = { QUORATE_COMPOSE_SERVICE: "db" };
    const container = { type: "MESOS", volumes };
    const data = { id: "/guarded/db", cmd: "exec sleep 600", cpus: 0.1, labels, container };
    const mounts = async () => (await storedApp(marathon, "guarded/db")).container?.volumes ?? [];
    assert.ok((await page.request.post(`${marathon}v2/apps`, { data })).ok());
    await page.goto(`${marathon}ui/#/apps/%2Fguarded%2Fdb`);
    await seeStatus("Running");
    await follow("Edit");
    await fill("Mounts: Volume name 1", "row");
    await press("Deploy");
    await see("would start on the new, empty volume /guarded/row.");
    await press("Remove row 1", group("Mounts"));
    await press("Deploy");
    await see("would start without that data");
    assert.equal((await mounts())[0].external.name, "rows");
    await press("Deploy anyway");
    await main.getByRole("heading", { name: "db", exact }).waitFor();
    assert.deepEqual(await mounts(), []);
    await confirm("Destroy");
  },

  async editKeepsHiddenSettings({ marathon }) {
    const docker = { image: "localhost/a", forcePullImage: true };
    const check = { protocol: "HTTP", path: "/up", portIndex: 1, gracePeriodSeconds: 7 };
    await page.goto(marathon);
    await follow("New App");
    await fill("ID", "kept");
    await fill("Instances", "0");
    await fill("Image", docker.image);
    await press("Create");
    await seeStatus("Suspended");

    await page.goto(`${marathon}ui/#/apps/%2Fkept/edit`);
    const stored = await draft();
    const container = { type: "DOCKER", docker };
    await fill("JSON", JSON.stringify({ ...stored, container, healthChecks: [check] }));
    await press("Form");
    await fill("Image", "");
    await fill("Image", "localhost/b");
    for (const protocol of ["COMMAND", "", "MESOS_HTTP"]) {
      await page.getByLabel("Protocol").selectOption(protocol);
    }
    const edited = await draft();
    assert.deepEqual(edited.container, {
      ...container,
      docker: { ...docker, image: "localhost/b" },
    });
    assert.deepEqual(edited.healthChecks, [{ ...check, protocol: "MESOS_HTTP" }]);
    await fill("JSON", JSON.stringify({ ...stored, id: "/copy" }));
    await press("Deploy");
    await see("must stay /kept");
    await press("Cancel");
    await confirm("Destroy");
  },

  async wholeForm({ marathon }) {
    await newApp(marathon, "forms/new", "true");
    await fill("Instances", "0");
    await fill("Image", "localhost/a");
    await unfold("Ports");
    await page.getByLabel("Network", { exact }).selectOption("container/bridge");
    await addRow("Ports", 1, { "Container port": "80x", "Host names": "a.test" });
    await unfold("Volumes");
    await addRow("Mounts", 1, { "Container path": "/data", "Volume name": "d" }, "Named volume");
    await addRow("Mounts", 2, { "Container path": "key", Secret: "forms/key" }, "Secret file");
    await addRow("Environment variables", 1, { Name: "DB", Value: "db" });
    await addRow("Secret variables", 1, { Name: "DB_PASS", Secret: "forms/db" });
    await press("Create");
    await see("containerPort", group("Ports"));
    await fill("Ports: Container port 1", "8080");
    await press("Create");
    await seeStatus("Suspended");
    const { container, labels, env, secrets } = await storedApp(marathon, "forms/new");
    assert.equal(container.portMappings[0].containerPort, 8080);
    assert.deepEqual(labels, { HAPROXY_0_GROUP: "external", HAPROXY_0_VHOST: "a.test" });
    assert.equal(container.volumes[0].external.name, "d");
    assert.equal(env.DB, "db");
    assert.deepEqual(secrets, {
      [container.volumes[1].secret]: { source: "forms/key" },
      [env.DB_PASS.secret]: { source: "forms/db" },
    });
    await confirm("Destroy");
  },

  async editChangesNothingElse({ marathon }) {
    const data = {
      id: "/forms/old",
      instances: 0,
      args: ["serve"],
      networks: [{ mode: "container/bridge", labels: { a: "b" } }],
      container: {
        docker: { image: "localhost/a", forcePullImage: true },
        portMappings: [
          { containerPort: 53, protocol: "udp" },
          { containerPort: 80, name: "web", labels: { c: "d" } },
        ],
        volumes: [
          { containerPath: "/d", mode: "RW", external: { name: "d", shared: true } },
          {
            containerPath: "/key",
            mode: "RO",
            external: { provider: "files", name: "secret:key" },
          },
        ],
      },
      env: { LINES: "one\ntwo", PASS: { secret: "db" }, TOKEN: { secret: "key" } },
      secrets: {
        db: { source: "forms/db" },
        key: { source: "forms/key" },
        unused: { source: "forms/unused" },
      },
      labels: { HAPROXY_0_ENABLED: "false", HAPROXY_1_VHOST: "a.test" },
      healthChecks: [{ protocol: "HTTP", portIndex: 1, gracePeriodSeconds: 7 }],
      taskKillGracePeriodSeconds: 42,
    };
    const created = await page.request.post(`${marathon}v2/apps`, { data });
    assert.ok(created.ok(), await created.text());
    const expected = await storedApp(marathon, "forms/old");
    await page.goto(`${marathon}ui/#/apps/%2Fforms%2Fold`);
    await seeStatus("Suspended");
    await follow("Edit");
    await fill("Command", `serve --name 'a b' "it's"`);
    for (const mode of ["container", "host", "container/bridge"]) {
      await page.getByLabel("Network", { exact }).selectOption(mode);
    }
    await press("Remove row 2", group("Ports"));
    await see("A check uses this port");
    await press("Remove row 1", group("Ports"));
    await fill("Mounts: Volume name 1", "e");
    await page.getByLabel("Environment variables: Value 1").press("Control+End");
    await page.keyboard.type("!");
    await press("Remove row 2", group("Secret variables"));
    assert.equal(await page.getByLabel("Mounts: Secret 2").inputValue(), "forms/key");
    await addRow("Labels", 2, { Name: "team", Value: "shop" });
    await addRow("Environment variables", 2, { Name: "PASSIVE", Value: "1" });
    await press("Deploy");
    await seeStatus("Suspended");
    expected.args = ["serve", "--name", "a b", "it's"];
    expected.container.portMappings.shift();
    expected.container.volumes[0].external.name = "e";
    expected.healthChecks[0].portIndex = 0;
    expected.labels = { HAPROXY_0_VHOST: "a.test", team: "shop" };
    delete expected.env.TOKEN;
    expected.env.LINES += "!";
    expected.env.PASSIVE = "1";
    assert.deepEqual(await storedApp(marathon, "forms/old"), expected);
    await confirm("Destroy");
  },

  async lastNight({ marathon, markup }) {
    const crashing = { id: "night", cmd: `echo '${markup}' >&2; exit 7`, cpus: 0.1 };
    assert.ok((await page.request.post(`${marathon}v2/apps`, { data: crashing })).ok());
    await page.goto(`${marathon}ui/#/apps/%2Fnight`);
    await press("Events");
    const crashes = main.getByRole("listitem").filter({ hasText: /status 7.*\d times since/ });
    await crashes.waitFor();
    const data = { cmd: "echo hay; echo 'needle (1)' >&2; exec sleep 600", instances: 2 };
    assert.ok((await page.request.put(`${marathon}v2/apps/night?force=true`, { data })).ok());
    await see("instances 1 to 2, new command");
    await see("the deployment has succeeded");
    await see("2 of 2 instances running");

    await press("Logs");
    await seeOutput(/^hay$/);
    await fill("Search the output", "NEEDLE (");
    await main.locator("mark").nth(1).waitFor();
    assert.equal(await main.getByText(/^hay$/).count(), 0);
    await press("Usage");
    await see(/Peak: .* of 160\sMiB/, card("Memory"));
    await seeStatus("Running");
    await confirm("Destroy");

    await go("Events");
    await fill("Filter events", "/night");
    await follow("Output", crashes);
    await seeOutput(markup);
  },

  async manyLogs({ marathon }) {
    await newApp(marathon, "many", "echo needle | tr e E; exec sleep 600");
    await fill("Instances", "21");
    await fill("CPUs", "0.01");
    await fill("Memory (MiB)", "8");
    await press("Create");
    await see("21 of 21 instances running");
    await press("Logs");
    await fill("Search the output", "needle");
    await main
      .locator("mark")
      .getByText(/^nEEdlE$/)
      .nth(20)
      .waitFor();
    await confirm("Destroy");
  },

  async residentApp({ marathon }) {
    await newApp(marathon, "db/store", "exec sleep 600");
    const volumes = [{ containerPath: "data", mode: "RW", persistent: { size: 8 } }];
    const app = { ...(await draft()), role: "db", container: { type: "MESOS", volumes } };
    await fill("JSON", JSON.stringify(app));
    await press("Create");
    await seeStatus("Running");
    await see("in use", card("Persistent volumes"));
    await press("Wipe");
    await see(/db_store\.instance-/, dialog);
    await press("Wipe", dialog);
    await see("releasing", card("Persistent volumes"));
    await see("in use", card("Persistent volumes"));
    await confirm("Destroy");
  },

  async volumes({ marathon, markup }) {
    await newApp(marathon, "shop/db", "head -c 3145728 /dev/urandom > data/rows; exec sleep 600");
    const volumes = [{ containerPath: "data", mode: "RW", external: { name: "rows" } }];
    await fill(
      "JSON",
      JSON.stringify({ ...(await draft()), container: { type: "MESOS", volumes } }),
    );
    await press("Create");
    await see(/3(\.\d+)?\sMiB/, card("Volumes"));
    await confirm("Destroy");
    await go("Volumes");
    await see("Idle", row("/shop/rows"));
    await see("No volume has a backup");
    // A real move is over too soon, and a backup takes too long to become overdue.
    const volume = "/shop/rows";
    const move = { kind: "move", volume, from: "a", to: "b", state: "running", step: "copying" };
    const json = {
      transfers: [{ ...move, bytesDone: 2 ** 20, bytesTotal: 2 ** 22, startedAt: new Date() }],
      backups: [
        { volume, repository: "/backups", everySeconds: 3600, overdue: true, lastError: markup },
      ],
    };
    await page.route("**/v2/quorate/transfers", (route) => route.fulfill({ json }));
    await see(/copying: 1.* of 4/, card("Transfers"));
    await see("Overdue", row(markup));
    await page.unroute("**/v2/quorate/transfers");

    // The other walks need the host, so only these answers say that it is lost.
    const lost = { kind: "named", name: volume, host: "a", state: "unreachable" };
    const backups = [{ volume, ids: ["20260101T000000Z-1"], everySeconds: 0 }];
    const ofVolume = /v2\/quorate\/\w+\/shop\/rows/;
    let sent;
    await page.route(ofVolume, (route) => {
      sent ??= route.request().postDataJSON();
      return route.fulfill({ json: { volumes: [lost], transfers: [], backups } });
    });
    await main.getByRole("link", { name: volume }).first().click();
    await press("Restore");
    await dialog.getByLabel("a is switched off").check();
    await press("Restore", dialog);
    await dialog.waitFor({ state: "detached" });
    assert.equal(sent.hostIsOff, true);
    await page.unroute(ofVolume);
  },

  async logsUsageAndCanary({ master }) {
    await newApp(master, "release", "echo version one; echo warming up >&2; exec sleep 600");
    const labels = { QUORATE_CANARY_INSTANCES: "1", QUORATE_DEPLOY_MIN_UPTIME_SECONDS: "0" };
    await fill("JSON", JSON.stringify({ ...(await draft()), instances: 2, cpus: 0.1, labels }));
    await press("Create");
    await seeStatus("Running");
    await press("Logs");
    await seeOutput(/^version one$/m);
    await press("stderr");
    await seeOutput(/^warming up$/m);
    await press("Usage");
    await see(/\d (B|KiB|MiB) of/, card("Instances"));
    await see("256 MiB reserved", card("Memory in use"));
    await runInTerminal("echo $MARATHON_APP_ID-$((6*7))", "/release-42");

    await follow("Edit");
    await fill("Command", "exec sleep 601");
    await press("Deploy");
    await seeStatus("Canary");
    await confirm("Promote");
    await seeStatus("Running");
    await main.getByText("with an older configuration").waitFor({ state: "detached" });
    await confirm("Destroy");
  },

  /** Each port has the whole menu, and a master serves all of it. */
  async oneMenu({ master, marathon, chronos }) {
    const heading = (name) => main.getByRole("heading", { name, level: 1 }).waitFor();
    for (const [url, start] of [
      [marathon, "Apps"],
      [chronos, "Jobs"],
      [master, "Projects"],
    ]) {
      await page.goto(url);
      await heading(start);
      for (const name of ["Hosts", "Jobs", "Apps"]) {
        await go(name);
        await heading(name);
      }
      await see(/\d+ apps?$/);
    }
    assert.equal(page.url(), `${master}#/apps`);
  },

  async pagedProjects({ master }) {
    const api = `${master}ui/marathon/v2`;
    const data = Array.from({ length: 30 }, (_, n) => ({
      id: `/paged/p${10 + n}/a`,
      cmd: "true",
      cpus: 64,
      instances: n === 29 ? 1 : 0,
    }));
    assert.ok((await page.request.put(`${api}/apps`, { data })).ok());
    await page.goto(`${master}#/projects?q=paged`);
    await see("1 to 24 of 30");
    assert.equal(await main.locator(".project h2").first().innerText(), "paged/p39");
    await press("Next");
    await see("25 to 30 of 30");
    await follow("paged/p38");
    await see("Deploying", card("Map"));
    assert.equal(
      (await page.request.get(`${api}/quorate/projects?view=summary&limit=101`)).status(),
      400,
    );
    assert.ok((await page.request.delete(`${api}/groups/paged?force=true`)).ok());
  },

  async withoutFrameworks({ master }) {
    await page.goto(master);
    await card("Active tasks").waitFor();
    await page.getByRole("link", { name: "Jobs" }).waitFor({ state: "detached" });
    await page.goto(`${master}#/apps`);
    await see("No framework named marathon is registered");
    await go("Hosts");
    await see("Active", row("rack:r1"));
    await go("Secrets");
    await see("This page needs a login");
    await go("Events");
    await see("No events");
    await page.goto("about:blank");
  },

  /** No name, address or reason is cut in a window of 1,200 pixels. */
  async textFits({ marathon, master }) {
    const wide = page.viewportSize();
    await page.setViewportSize({ width: 1200, height: 700 });
    const isCut = (element) =>
      element.scrollWidth > element.clientWidth || element.scrollHeight > element.clientHeight + 1;
    const check = async (text) => {
      await row(text).first().waitFor();
      for (const cell of await main.locator("td, td.prose > *").all()) {
        assert.equal(await cell.evaluate(isCut), false, await cell.innerText());
      }
    };
    const data = { id: "/recommendation-engine", cmd: "true", cpus: 64 };
    assert.ok((await page.request.post(`${marathon}v2/apps`, { data })).ok());
    await page.goto(marathon);
    await check(/waiting for offers \(/);
    await page.request.delete(`${marathon}v2/apps${data.id}?force=true`);
    for (const [section, text] of Object.entries({
      agents: "rack:r1",
      masters: "Leader",
      frameworks: "chronos",
    })) {
      await page.goto(`${master}#/${section}`);
      await check(text);
    }
    await page.setViewportSize(wide);
  },

  async waitingApp({ marathon }) {
    await newApp(marathon, "picky", "true");
    await fill("CPUs", "64");
    await main.getByText("Placement").click();
    await press("Add", main.getByRole("group", { name: "Constraints" }));
    for (const [part, text] of Object.entries({ Field: "rack", Operator: "IS", Value: "r9" })) {
      await fill(`Constraints: ${part} 1`, text);
    }
    await press("Create");
    await see("Constraint rack IS r9", card("Rejected offers"));
    await see("Not enough CPUs: needs 64", card("Rejected offers"));
    await follow("Show the deployment");
    await see("0 of 1 running", card("/picky"));
    await press("Roll back", card("/picky"));
    await press("Roll back", dialog);
    await card("/picky").waitFor({ state: "detached" });
  },

  async warnedApp({ marathon, markup }) {
    await newApp(marathon, "warned", "true");
    const labels = { HAPROXY_GROUP: "external", HAPROXY_0_VHOST: markup };
    await fill("JSON", JSON.stringify({ ...(await draft()), instances: 0, labels }));
    await press("Create");
    await see("The definition is not served as written");
    await see(/HAPROXY_0_VHOST.*<img/);
    await go("Apps");
    await see(/\d warnings/, row("warned"));
    await follow("warned");
    await confirm("Destroy");
  },

  async jobs({ chronos }) {
    await newJob(chronos, "extract", "echo extracted");
    await fill("Cron expression", "61 * * * *");
    await press("Create");
    await seeInvalid("Cron expression", /61/);
    await press("Interval");
    await fill("ISO 8601 interval", "R/2100-03-01T12:00:00Z/P1D");
    await see("Mar 2, 2100", card("Next runs"));
    await press("Create");
    await see("The job has not run yet");

    await newJob(chronos, "report", "exec sleep 600");
    await press("After other jobs");
    await fill("Parents", "extract");
    await press("Create");
    await follow("extract");
    await main.getByRole("heading", { name: "extract" }).waitFor();
    await press("Run now");
    await seeStatus("Succeeded");
    await see("run now", card("Events"));
    await shoot("job");
    await card("Timeline").getByRole("link").click();
    await seeOutput(/^extracted$/m);

    await page.goto(`${chronos}#/graph`);
    await shoot("dependencies");
    await follow("report: running");
    await confirm("Kill");
    await seeStatus("Killed");
    await press("Disable");
    await seeStatus("Disabled");
    await confirm("Delete");
    await row("extract").waitFor();
    await row("report").waitFor({ state: "detached" });
  },

  async editJob({ chronos }) {
    await newJob(chronos, "nightly", "true");
    await fill("Cron expression", "0 3 1 1 *");
    await press("Create");
    await follow("Edit");
    await press("Interval");
    await press("Cron");
    const job = await draft();
    assert.equal(job.cron, "0 3 1 1 *");
    await fill("JSON", JSON.stringify({ ...job, name: "renamed" }));
    await press("Save");
    await see("cannot be renamed");

    const data = { ...job, disabled: true };
    assert.ok((await page.request.post(`${chronos}v1/scheduler/iso8601`, { data })).ok());
    await fill("JSON", JSON.stringify({ ...job, description: "edited" }));
    await press("Save");
    await press("Save anyway");
    await seeStatus("Disabled");
    await follow("Edit");
    await page.getByLabel(/^Disabled/).uncheck();
    await press("Save");
    await main.getByRole("button", { name: "Disable", exact }).waitFor();
    await confirm("Delete");
  },

  /** The task's name, label and output are all `markup`. */
  async markupIsText({ master, markup }) {
    // The page of the previous walk keeps sending requests until it is closed.
    await page.goto("about:blank");
    const requests = [];
    const record = (request) => requests.push(new URL(request.url()));
    page.on("request", record);
    await page.goto(`${master}#/overview`);
    await follow(markup, card("Active tasks"));
    await main.getByRole("heading", { name: markup }).waitFor();
    await see(`note=${markup}`, card("Details"));
    await see("Running", card("Status history"));
    await seeOutput(markup);
    await follow("Sandbox");
    await follow("<b>dir");
    await see("This directory is empty");
    await page.goBack();
    await seeOutput(markup);
    assert.equal(await main.locator("img, b").count(), 0);
    const violation = page.waitForEvent("console", (line) => /TrustedHTML/.test(line.text()));
    const injection = page.evaluate(() => (document.body.innerHTML = "<b>"));
    await assert.rejects(injection, /TrustedHTML/);
    await violation;
    assert.match(errors.pop(), /TrustedHTML/);
    page.off("request", record);
    const { origin } = new URL(master);
    const foreign = requests.filter((url) => url.origin !== origin || url.pathname === "/state");
    assert.deepEqual(foreign, []);
  },

  /** Continues on the page that the previous walk left open. */
  async outputFollows({ line }) {
    await seeOutput(line);
  },

  async masterPages({ master }) {
    await page.goto(master);
    await go("Masters");
    await see("The masters are in sync");
    await go("Frameworks");
    await follow("chronos");
    await see(/suppress/i, card("Why it gets offers, or does not"));
    await shoot("framework");
    await go("Roles");
    await confirm("Set a quota", { Role: "batch", "CPUs limit": "1.5" }, "Save");
    await see("limit 1.5", row("batch"));
    await press("Set a quota");
    await fill("Role", "batch");
    await press("Save", dialog);
    await see("already has a quota", dialog);
    await press("Cancel", dialog);
    await go("Maintenance");
    const window = { Machines: "127.0.0.1", Start: "2100-01-01T00:00" };
    await confirm("Schedule maintenance", window, "Schedule");
    await press("Unschedule", row("127.0.0.1"));
    await see("No maintenance is scheduled");

    await go("Agents");
    await main.getByRole("searchbox", { name: "Filter agents" }).waitFor();
    await page.keyboard.press("/");
    await page.keyboard.type("rack:r2");
    await row("rack:r1").waitFor({ state: "detached" });
    await page.reload();
    await row("rack:r2").getByRole("link").click();
    await see(/\d (B|KiB|MiB)/, card("Memory in use"));
    await confirm("Drain");
    await see("This agent is drained");
    await press("Reactivate");
    await seeStatus(/^Active/);
  },

  async cancelDrain({ agent }) {
    await page.goto(agent);
    await confirm("Drain");
    await see("/web: 1 left on the agent");
    await press("Cancel the drain");
    await seeStatus(/^Active/);
  },

  async drain({ agent }) {
    await page.goto(agent);
    await confirm("Drain");
    await see("This agent is drained");
    await press("Reactivate");
    await seeStatus(/^Active/);
  },

  async drainLeavesServiceDown({ agent }) {
    await page.goto(agent);
    await confirm("Drain");
    const failure = main.getByRole("alert").filter({ hasText: "has left a service down" });
    await see(/\/pinned: 0 of 1 instances are up.*which leaves it down/, failure);
    assert.equal(await main.getByText("This agent is drained").count(), 0);
    await press("Reactivate");
    await seeStatus(/^Active/);
  },

  async retirementIsRefused({ agent }) {
    await page.goto(agent);
    await press("Drain");
    await see("/db/store will be down", dialog);
    await dialog.getByLabel("Then mark the agent as gone").check();
    await press("Drain", dialog);
    await see("still has the persistent volume of /db/store", dialog);
    await press("Cancel", dialog);
    await seeStatus(/^Active/);
  },

  async narrowScreen({ urls }) {
    const wide = page.viewportSize();
    await page.setViewportSize({ width: 360, height: 700 });
    for (const url of urls) {
      await page.goto(url);
      await main.locator("table, .form").first().waitFor();
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360, url);
    }
    await page.setViewportSize(wide);
  },

  async watchMasters({ master, leader }) {
    await page.goto(`${master}#/masters`);
    await see(`led by ${leader}`);
    await page.evaluate(() => (window.neverReloaded = true));
  },

  async seeOutage() {
    await see("Reconnecting to the leader");
    await see("What to do:", main.locator(".banner"));
  },

  async marathonWithoutMaster({ marathon }) {
    const other = await browser.newPage();
    await other.goto(marathon);
    await see("Marathon is not connected to a master", other);
    await other.close();
  },

  async seeRecovery({ former }) {
    await main.locator(".banner").waitFor({ state: "detached" });
    await see("The cluster is degraded");
    await see("Follower", row(former));
    await go("Agents");
    await see("Active", row("rack:r1"));
    assert.ok(await page.evaluate(() => window.neverReloaded));
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const { walk, ...parameters } = JSON.parse(line);
  let failure = null;
  try {
    await walks[walk](parameters);
    assert.deepEqual(errors, []);
  } catch (error) {
    const text = await page.locator("body").innerText();
    failure = `${error.stack}\n${errors.splice(0).join("\n")}\n${page.url()} shows:\n${text}`;
    // A dialog that stays open would also fail the following walks.
    await page.keyboard.press("Escape");
    console.error(failure);
  }
  console.log(JSON.stringify(failure));
}
await browser.close();
