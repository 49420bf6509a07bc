// The walks of a secured cluster. Those without a URL stay at the address of the last login.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import {
  browser,
  card,
  confirm,
  dialog,
  fill,
  follow,
  go,
  logLines,
  main,
  menu,
  page,
  press,
  row,
  runInTerminal,
  see,
  seeOutput,
  seeStatus,
  shoot,
  signIn,
} from "./steps.js";

const visit = (path) => page.goto(new URL(`#/${path}`, page.url()).href);
const token = () =>
  page.evaluate(() => localStorage.getItem(`quorate-session ${location.pathname}`));
const basic = (password) => `Basic ${btoa(`admin:${password}`)}`;

/** Waits until the page has followed its deployments to a good end. */
async function deployed() {
  const timeout = 180_000;
  await page.waitForFunction(() => sessionStorage.getItem("deployments /") === "[]", null, {
    timeout,
  });
}

async function inProject(button, service, inputs) {
  await visit("projects/shop");
  await confirm(
    button,
    inputs,
    button,
    service ? row(new RegExp(`^${service}`)) : main.locator(".page-header"),
  );
  await deployed();
}

const NOTES = "volumes/blog/notes";

/** Presses a button of the volume's page, and waits for the end of the transfer that it starts. */
async function transfer(kind, begin) {
  await visit(NOTES);
  const url = new URL("/ui/marathon/v2/quorate/transfers/blog/notes", page.url()).href;
  const headers = { Authorization: await token() };
  const ended = async () => {
    const { transfers } = await (await page.request.get(url, { headers })).json();
    return transfers.filter(({ finishedAt }) => finishedAt).length;
  };
  const before = await ended();
  await begin();
  for (let seconds = 0; (await ended()) === before; seconds++) {
    assert.ok(seconds < 180, `the ${kind} does not end`);
    await page.waitForTimeout(1000);
  }
  await page.reload();
  await see(`The latest ${kind} has succeeded`);
  await shoot(`volume after a ${kind}`);
}

export const clusterWalks = {
  async login({ url, password }) {
    await page.goto(url);
    await fill("Name", "admin");
    await fill("Password", "wrong");
    await shoot("login");
    await press("Sign in");
    await see("The name or the password is wrong");
    await signIn("admin", password);
    assert.match(await token(), /^Bearer /);
    assert.deepEqual(await page.context().cookies(), []);
    await page.reload();
    await see("Live", page.locator(".pulse"));
    await shoot("start");
  },

  async logout({ master, password }) {
    const headers = { Authorization: await token() };
    const status = async () =>
      (await page.request.get(`${master}ui/summary`, { headers })).status();
    assert.equal(await status(), 200);
    await press("Sign out", page);
    await see("Sign in to Quorate");
    assert.equal(await token(), null);
    assert.equal(await status(), 401);
    await signIn("admin", password);
  },

  async download({ master }) {
    await page.goto(`${master}#/new`);
    await fill("ID", "files/writer");
    await fill("Command", "echo kept > result; exec sleep 600");
    await press("Create");
    await deployed();
    await follow("Sandbox");
    await see("/files/writer", main.locator(".crumbs"));
    const saved = page.waitForEvent("download");
    await follow("Download", row("result"));
    assert.equal(readFileSync(await (await saved).path(), "utf8"), "kept\n");
    await shoot("sandbox");
    await follow("/files/writer");
    await card("Details").waitFor();
    await shoot("task");
  },

  /** Continues with the app of the previous walk. */
  async terminal() {
    await visit("apps/files/writer");
    await runInTerminal("echo '<b>'$(cat result)", "<b>kept");
    assert.equal(await main.locator("b").count(), 0);
    await page.keyboard.type("printf '\\033[38;2;1;2;3mtint%s\\033[m\\n' ed\n");
    const tinted = main.locator(".xterm-rows").getByText("tinted");
    assert.equal(await tinted.evaluate((span) => getComputedStyle(span).color), "rgb(1, 2, 3)");
    await page.keyboard.type("exit 3\n");
    await see("The command has ended with status 3");
    await fill("Command", "no-such-program");
    await press("Open");
    await see(/no-such-program/, main.locator(".console, [role=status]"));
  },

  /** A page on another port of the host has no login, and is refused even with one. */
  async crossSite({ master, other, password }) {
    const url = `${master}ui/marathon/v2/apps/files/writer/restart`;
    await page.goto(other);
    const versions = async () => {
      const headers = { Authorization: basic(password) };
      const answer = await page.request.get(url.replace(/restart$/, "versions"), { headers });
      return (await answer.json()).versions.length;
    };
    // The browser hides the answer from the page.
    await page.evaluate(
      (to) =>
        fetch(to, {
          method: "POST",
          mode: "no-cors",
          credentials: "include",
          signal: AbortSignal.timeout(5000),
        }).then(String, String),
      url,
    );
    const post = (origin) =>
      page.request.post(url, {
        headers: { Authorization: basic(password), Origin: new URL(origin).origin },
      });
    assert.equal((await post(other)).status(), 403);
    assert.equal(await versions(), 1);
    assert.equal((await post(master)).status(), 200);
    assert.equal(await versions(), 2);
  },

  async project() {
    await visit("");
    await see("shop.test", card("/shop"));
    await shoot("projects");
    await fill("Filter projects", "API");
    await card("/blog").waitFor({ state: "detached" });
    await follow("shop");
    for (const text of ["shop.test", "Port 8002", "Running 2/2", /B on host2/])
      await see(text, card("Map"));
    await shoot("project");
    await press("Logs");
    for (const name of ["web", "db"]) await seeOutput(`<b>${name} starts`);
    await shoot("project logs");
    await press("Events");
    await see("/shop/db");
    await shoot("project events");
    await press("Usage");
    await see(/\d\s(KiB|MiB)/, row(/db \w+ on host2/));
    await see("without a limit");
    await see(/[1-9][\d.]*\s(KiB|MiB) used/, card("Memory in use"));
    await see("320 MiB reserved", card("Memory in use"));
    await press("Week");
    await shoot("project usage");
    await visit("apps/shop/db");
    await see("host2", card("Instances"));
    await see("1 running");
    await shoot("service");
    for (const tab of ["Instances", "Logs", "File", "Versions"]) {
      await press(tab);
      await shoot(`service ${tab}`);
      assert.doesNotMatch(await main.innerText(), /marathon|\bapps?\b|\bpods?\b|healthy|QUORATE_/i);
    }
    await press("File");
    await see("environment: [NAME=web, RELEASE]", card("compose.yaml"));
    assert.equal(await menu.getByRole("link", { name: "Apps" }).count(), 0);
    await go("Marathon and Mesos");
    await go("Tasks");
    await fill("Filter tasks", "/shop/db host2");
    await row("/shop/web").first().waitFor({ state: "detached" });
    await see("host2", row("/shop/db"));
  },

  async everyPage() {
    const links = menu.locator("a");
    const paths = await links.evaluateAll((all) => all.map((link) => link.hash.slice(2)));
    assert.equal(paths.length, 19);
    for (const path of [...paths, "new", "new-job", "new-project", "apps/shop/web/edit"]) {
      await visit(path);
      await main.locator(".card, .notice").first().waitFor();
      await shoot(`page ${path}`);
      assert.doesNotMatch(
        await main.innerText(),
        /cannot be shown|failed to render|Waiting for the server/,
        path,
      );
    }
  },

  async rollBack() {
    await visit("projects/shop?tab=versions");
    await see("# Release 2", main.locator("ins"));
    await see("variable RELEASE", main.locator("summary"));
    await see("admin", main.locator(".facts"));
    await shoot("project versions");
    await main.getByRole("button", { name: "Version 1" }).click();
    await press("What a rollback changes");
    await see("# Release 2", main.locator("del"));
    await confirm("Roll back to this version", {}, "Roll back");
    await deployed();
  },

  async editService() {
    await visit("apps/shop/web/edit");
    await see("The next deployment of the Compose file replaces this edit");
    const inputs = await main.locator("input").evaluateAll((all) => all.map(({ value }) => value));
    assert.doesNotMatch(inputs.join(), /QUORATE_/);
    assert.equal(await page.getByLabel("Memory limit (MiB)").inputValue(), "128");
    await fill("Memory limit (MiB)", "512");
    const command = await page.getByLabel("Command", { exact: true }).inputValue();
    await fill("Command", `${command} '`);
    await see("A quote is not closed");
    await fill("Command", command.replace("$RELEASE", "3"));
    await shoot("edit a service");
    await press("Deploy");
    await card("Instances").waitFor();
    await deployed();
  },

  async killInstance() {
    await visit("apps/shop/web");
    const victim = row(await card("Instances").getByRole("cell").first().innerText());
    await confirm("Kill", {}, "Kill", victim);
    await victim.waitFor({ state: "detached" });
    await see("2 of 2 instances running");
    await see("2 running");
  },

  async restartWithOutage() {
    await visit("apps/shop/db");
    await press("Restart");
    await see(/\/shop\/db: .*down/, dialog);
    await shoot("dialog restart with an outage");
    await press("Cancel", dialog);
  },

  async serviceTerminal() {
    await visit("apps/shop/db");
    await runInTerminal("echo typed > /www/typed; stty size; echo $NAME-$((6*7))", "db-42");
    await shoot("terminal");
    await press("Close");
  },

  /** Leaves the page at the plan. */
  async planProject({ project, fields, expected }) {
    await visit("projects");
    await follow("New project");
    if (fields["Compose file"]) await press("Compose file");
    for (const [label, text] of Object.entries({ Name: project, ...fields }))
      await fill(label, text);
    await press("Show the plan");
    await see(expected);
    await shoot(`new project ${project} ${expected}`);
    assert.doesNotMatch(await main.innerText(), /marathon|application|\b(apps?|pods?|groups?)\b/i);
  },

  async deployPlan() {
    await press("Deploy", card("Plan"));
    await see("Running 1/1", card("Map"));
    await main.locator(".card .status.busy").first().waitFor({ state: "detached" });
    await shoot(`project ${await main.getByRole("heading", { level: 1 }).innerText()}`);
  },

  async stopFollowing() {
    await confirm("Stop following");
    await card("Source").waitFor({ state: "detached" });
  },

  async timedLogs() {
    await visit("projects/pasted?tab=logs");
    await seeOutput("error 2");
    await seeOutput("migrated");
    assert.deepEqual(
      (await logLines()).filter((line) => /^(migrated|request|error)/.test(line)),
      ["migrated", "request 1", "error 1", "request 2", "error 2"],
    );
    await shoot("project logs with a migration");
    const timeOf = async (text) => {
      const line = main.locator(".merged > div").filter({ hasText: text });
      return Date.parse(await line.locator("time").getAttribute("datetime"));
    };
    const [since, until] = [await timeOf("error 1"), await timeOf("error 2")];
    await visit(`projects/pasted?tab=logs&since=${since}&until=${until}&q=R`);
    await main.getByText("request 1").waitFor({ state: "detached" });
    await seeOutput("request 2");
    await seeOutput("error 1");
    assert.equal(await main.getByText("error 2").count(), 0);
    await fill("Until", "2001-01-01T00:00");
    await fill("Since", "2000-01-01T00:00");
    await see("No line matches");
  },

  async markOfTrial({ isTrial }) {
    const notice = main.getByText("This cluster is a trial");
    for (const path of ["projects/shop", "hosts", "problems"]) {
      await visit(path);
      if (isTrial) await page.waitForFunction(() => document.title.startsWith("Trial · "));
      await shoot(`${isTrial ? "trial" : "original"} ${path}`);
    }
    // The mark comes with the list of problems, which this page awaits.
    await main.locator(".notice, .problems").first().waitFor();
    assert.equal(await notice.count(), isTrial ? 1 : 0);
    assert.equal((await page.title()).startsWith("Trial"), isTrial);
  },

  async markOfOwnPage({ url, password }) {
    await page.goto(url);
    await signIn("admin", password);
    await see("This cluster is a trial");
    await page.waitForFunction(() => document.title.startsWith("Trial · "));
    await shoot(`trial at ${new URL(url).port}`);
  },

  async waitingCommit() {
    await visit("projects/shop");
    await see("may have been rolled back since");
    const link = card("Problems").getByRole("link", { name: "/shop", exact: true });
    assert.match(await link.getAttribute("href"), /projects\/shop$/);
    await main.getByRole("button", { name: "Deploy the waiting commit" }).waitFor();
    await shoot("waiting commit");

    // This project neither builds nor fails, so only these answers say so.
    const problem = { id: "1", kind: "source_failed", subject: "app:/shop/source.follower" };
    const texts = { summary: "the build has failed", remedy: "read the log" };
    const problems = [{ ...problem, ...texts, severity: "warning", since: Date.now() / 1000 }];
    await page.route("**/ui/problems*", (route) =>
      route.fulfill({ json: { problems, unknown: [] } }),
    );
    await page.route(/projects\/shop\?view=summary/, async (route) => {
      const json = await (await route.fetch()).json();
      for (const each of json.rows[0].services) each.image = "built.internal/shop/web@sha256:0";
      await route.fulfill({ json });
    });
    await see("the build has failed");
    await see("built", row(/^web/));
    assert.equal(await main.getByText("read the log").count(), 0);
    await page.unrouteAll({ behavior: "wait" });
  },

  async restoredData() {
    await visit("projects");
    await main.locator(".project footer code").waitFor();
    await shoot("restored start");
    await visit("projects/shop?tab=versions");
    await see("is older than the last run of /shop/migrate");
    await see("the Git follower");
    await main.getByText("change", { exact: true }).waitFor();
    await shoot("restored versions");
    await go("Volumes");
    await see("The backup of the cluster itself is up to date");
    await see("/shop/rows", card("Kept copies"));
    await shoot("restored volumes");
  },

  async stateOfService({ state }) {
    await visit("projects/shop");
    await see(state, row(/^web/));
  },

  async scheduledService() {
    await visit("projects/pasted");
    await see("Scheduled", row(/^report/));
    await follow("Runs");
    await press("Run now");
    await seeStatus("Running");
    await shoot("scheduled runs");
    await visit("apps/pasted/report?tab=usage");
    await see(/[1-9][\d.]*\s(KiB|MiB) used/, card("Memory in use"));
    await see("1 run in progress");
    await shoot("scheduled usage");
    await press("Logs");
    await seeOutput("row 2500.");
    assert.equal((await logLines())[0], "row 1501.");
    await press("Load earlier");
    await seeOutput("row 501.");
    await shoot("scheduled logs");
    await follow("Runs");
    await confirm("Kill");
    await seeStatus("Killed");
    await visit("projects/pasted?tab=logs&since=1&q=row");
    await seeOutput("row 1.");
    assert.equal((await logLines()).at(-1), "row 1000.");
    await press("Load later");
    await seeOutput("row 2000.");
    await visit("apps/pasted/report");
    await see("Killed", card("Runs"));
    await shoot("scheduled service");
  },

  async rollBackWithOutage() {
    await visit("apps/alone?tab=versions");
    await main.getByRole("group", { name: "Version" }).getByRole("button").last().click();
    await press("Roll back to this version");
    await see(/\/alone: .*down/, dialog);
    await shoot("dialog roll back with an outage");
    await press("Roll back", dialog);
    await dialog.waitFor({ state: "detached" });
    await deployed();
  },

  scale: () => inProject("Scale", "web", { Instances: "3" }),
  restartService: ({ service }) => inProject("Restart", service),
  changeProject: ({ button }) => inProject(button),

  async secrets({ value }) {
    await go("Secrets");
    await confirm("New secret", { Name: "shop/spare", Value: "x" }, "Store");
    await row("shop/spare").waitFor();
    const current = main
      .getByRole("table", { name: "Secrets" })
      .getByRole("row", { name: "shop/key" });
    await press("Delete", current);
    await press("Delete", dialog);
    await see("is used by /shop/web", dialog);
    await shoot("dialog delete secret");
    await press("Delete anyway", dialog);
    await current.waitFor({ state: "detached" });
    await confirm("Restore");
    await confirm("Replace", { Value: value }, "Store", current);
    await shoot("secrets");
  },

  async users({ password }) {
    await go("Users");
    await press("New team");
    await fill("Name", "blog");
    await press("Save", dialog);
    await see("would get the existing secret blog/restic", dialog);
    await press("Save anyway", dialog);
    await row("/blog").waitFor();
    await confirm("New user", { Name: "bob", Password: "first pässword" }, "Save");
    const bob = main.getByRole("table", { name: "Users" }).getByRole("row", { name: "bob" });
    await press("Edit", bob);
    await dialog.getByLabel("Right in team blog").selectOption("read");
    await press("Save", dialog);
    await see("blog (read)", bob);
    await shoot("users");
    await press("Sign out", page);

    await signIn("bob", "first pässword");
    const again = { "New password": "second password", "New password again": "second password" };
    await confirm(
      "Change my password",
      { "Current password": "first pässword", ...again },
      "Change",
    );
    await see("Your session has ended");
    await signIn("admin", password);

    const other = await browser.newPage({ ignoreHTTPSErrors: true });
    await other.goto(new URL("/", page.url()).href);
    await other.getByLabel("Name").fill("bob");
    await other.getByLabel("Password").fill("second password");
    await press("Sign in", other);
    await other.getByRole("region", { name: "/blog" }).waitFor();
    assert.doesNotMatch(await other.locator("main").innerText(), /shop/);
    const headers = { Authorization: `Basic ${btoa("bob:second password")}` };
    const api = (path) => new URL(`/ui/${path}`, page.url()).href;
    const own = await other.request.get(api("marathon/v2/apps/blog/site/tasks"), { headers });
    const target = api(`terminal?rows=24&columns=80&task_id=${(await own.json()).tasks[0].id}`);
    assert.equal((await other.request.post(target, { headers, data: ["true"] })).status(), 403);
    await confirm("Remove", {}, "Remove", bob);
    await see("Your session has ended", other);
    await other.close();
    await confirm("Remove", {}, "Remove", row("/blog"));
    await see("No teams yet");
  },

  async drainHostWithVolume() {
    await go("Hosts");
    await see(/memory \d+% · disk \d+%/, row("host2"));
    await follow("host2");
    await card("Containers").waitFor();
    await see(/^[1-9]\d*%$/, card("Memory in use"));
    await see(/[1-9][\d.]*\s[KMG]iB used/, card("Disk in use"));
    await see(/\d\s\w*B\/s received/, card("Network in use"));
    await shoot("host");
    await press("Drain");
    await see("/shop/db will be down", dialog);
    await shoot("dialog drain with a volume");
    await press("Drain", dialog);
    await see("This agent is drained");
    await go("Projects");
    await see("/shop/db", card("Problems"));
    await see("Degraded", card("/shop"));
    assert.equal(await main.getByText("is healthy").count(), 0);
    await shoot("projects with a problem");
    await follow("shop");
    await see("Down 0/1", card("Map"));
    await shoot("project with a problem");
  },

  async reactivateHost() {
    await go("Hosts");
    await follow("host2");
    await press("Reactivate");
    await visit("projects/shop");
    await seeStatus("Running");
  },

  async backUp({ repository }) {
    await go("Volumes");
    await follow("/blog/notes");
    await see("It has no backup");
    await shoot("volume");
    const inputs = { Repository: repository, "Secret with its password": "blog/restic" };
    await transfer("backup", () => confirm("Back up", inputs));
  },

  async schedule() {
    await transfer("backup", () => confirm("Schedule", { "Hours between backups": "6" }));
    await see(/Every 6/, card("Backups"));
  },

  async unschedule() {
    await confirm("End schedule");
    await see("None", card("Backups"));
  },

  restoreBackup: () =>
    transfer("restore", () =>
      confirm("Restore", {}, "Restore", card("Backups").getByRole("listitem").last()),
    ),

  restoreCopy: () =>
    transfer("restore", () => confirm("Restore", {}, "Restore", card("Kept copies"))),

  async destroyCopy() {
    await confirm("Destroy", {}, "Destroy", card("Kept copies"));
    await card("Kept copies").waitFor({ state: "detached" });
  },

  async moveVolume({ to }) {
    await transfer("move", async () => {
      await press("Move");
      await dialog.getByLabel("Destination").selectOption({ label: to });
      await shoot("dialog move");
      await press("Move", dialog);
    });
    await see(to, card("Details"));
    await go("Volumes");
    await see("Succeeded", card("Transfers"));
    await shoot("volumes");
  },

  async deleteUsedVolume() {
    await visit(NOTES);
    await press("Delete");
    await press("Delete", dialog);
    await see("A task is using /blog/notes", dialog);
    await shoot("dialog delete a used volume");
    await press("Cancel", dialog);
  },

  async deleteVolume() {
    await confirm("Delete");
    await seeStatus("Deleted");
    await shoot("volume deleted");
  },

  async undeleteVolume() {
    await go("Volumes");
    await follow("/blog/notes");
    await confirm("Undelete");
    await seeStatus("Idle");
  },

  async turnOnHttps({ server, authority }) {
    await go("Certificates");
    await see("Not issued", row("news.test"));
    await confirm("Turn on", {
      "ACME server": server,
      Contact: "ops@news.test",
      "Authority of a private server": authority,
    });
    await see("Valid", row("news.test"));
    await shoot("certificates");
  },

  async turnOffHttps() {
    await confirm("Turn off");
    await see("Automatic HTTPS is off");
  },

  async deadHost() {
    await visit("overview");
    await follow("host2", card("Problems"));
    await see("Disconnected", row("host2"));
    await shoot("hosts with a problem");
    await visit("apps/shop/db");
    await see("Unreachable", card("Instances"));
  },
};
