// The walks of pasted_test.py, stores_test.py and certificate_test.py.

import assert from "node:assert/strict";
import {
  addRow,
  browser,
  card,
  confirm,
  dialog,
  exact,
  fill,
  follow,
  go,
  main,
  page,
  press,
  row,
  see,
  seeOutput,
  seeStatus,
  shoot,
  unfold,
} from "./steps.js";

const urlOf = (path) => new URL(`#/${path}`, page.url()).href;
const visit = (path) => page.goto(urlOf(path));
const header = main.locator(".page-header");
const valueOf = (label) => page.getByLabel(label, { exact }).inputValue();
const deployed = () => card("Source").waitFor({ state: "detached" });

/** Runs `steps` in a second browser, as another user. */
async function as({ name, password }, path, steps) {
  const other = await browser.newPage({ ignoreHTTPSErrors: true });
  other.setDefaultTimeout(60_000);
  await other.goto(urlOf(path));
  await other.getByLabel("Name").fill(name);
  await other.getByLabel("Password").fill(password);
  await press("Sign in", other);
  await other.locator(".account").waitFor();
  await steps(other);
  await other.close();
}

async function paste(within, name, file, variables = "") {
  await press("Compose file", within);
  for (const [label, text] of [
    ["Name", name],
    ["Compose file", file],
    ["Variables", variables],
  ])
    await within.getByLabel(label, { exact }).fill(text);
}

async function showPlan(within = main) {
  await press("Show the plan", within);
  await see("Planned", within.getByRole("region", { name: "Plan", exact }));
}

async function deployPlan() {
  await press("Deploy", card("Plan"));
  await card("Map").waitFor();
}

async function transfer(kind, begin) {
  const seen = card("Kept copies").getByRole("listitem");
  const count = await seen.count();
  await begin();
  await seen.nth(count).waitFor();
  await see(`The latest ${kind} has succeeded`);
}

export const featureWalks = {
  /** Two users plan different files under one name. */
  async twoPlans({ file, variables, other }) {
    await visit("new-project");
    await paste(main, "shop", file, variables);
    await showPlan();
    await shoot("own plan");
    // This page hears nothing more until its user has clicked.
    let release;
    const held = new Promise((resolve) => (release = resolve));
    await page.route(/sources\/shop\?request/, (route) => held.then(() => route.continue()));
    await as(other, "new-project", async (second) => {
      await paste(second, "shop", file.replace("web:", "rival:"), variables);
      await see("admin has another plan for /shop", second);
      await showPlan(second);
    });
    await press("Deploy", card("Plan"));
    await see(`it has a new plan by ${other.name}`, page.locator(".toasts .bad"));
    release();
    await page.unrouteAll({ behavior: "wait" });
    await see("rival:", card("Changed meanwhile").locator("ins"));
    await card("Plan").waitFor({ state: "detached" });
    await shoot("plan of another user");
    await showPlan();
    await deployPlan();
    await deployed();
    await see("Running", row(/^web/));
    assert.equal(await main.getByText("rival").count(), 0);
  },

  async editPasted({ file, variables }) {
    await visit("projects/shop");
    await follow("Edit", header);
    assert.equal(await valueOf("Compose file"), file);
    assert.equal(await valueOf("Variables"), variables);
    await fill("Variables", "IMAGE=given-up");
    await press("Show the plan");
    await card("Plan").waitFor();
    await follow("shop");
    await card("Map").waitFor();
    await card("Plan").waitFor({ state: "detached" });

    await page.reload();
    await follow("Edit", header);
    assert.equal(await valueOf("Variables"), variables);
    await fill("Compose file", file.replace("says", "shouts"));
    await showPlan();
    await shoot("edit a pasted project");
    await deployPlan();
    await press("Logs");
    await seeOutput("shouts hush");
    assert.doesNotMatch(await main.getByLabel("Instance").innerText(), /follower/);
    await press("Versions");
    await see("shouts", main.locator("ins"));
    await see("admin", main.locator(".facts"));
    await shoot("versions of a pasted project");

    await visit("new-project");
    await fill("Name", "Shop");
    await see("/shop exists");
    await shoot("name of an existing project");
  },

  /** The project's current version is not the one that was pasted last. */
  async editReplaced({ file }) {
    await page.reload();
    await follow("Edit", header);
    await see("has replaced the last pasted version");
    assert.equal(await valueOf("Compose file"), file);
    assert.equal(await valueOf("Variables"), "");
    await shoot("edit after a rollback");
  },

  async pasteWith({ file, variables }) {
    await visit("new-project");
    await paste(main, "shop", file, variables);
    await showPlan();
    await deployPlan();
    await deployed();
    await see("Running", row(/^web/));
  },

  async readVersions({ reader }) {
    await as(reader, "projects/shop?tab=versions&version=1", async (second) => {
      await second.locator("summary").getByText("web").click();
      await see(/hush/, second);
      assert.equal(await second.getByRole("link", { name: "Edit" }).count(), 0);
    });
  },

  /** The new instance of `file` never becomes healthy. */
  async discardWhileDeploying({ file }) {
    await visit("projects/shop?edit=true");
    await fill("Compose file", file);
    await showPlan();
    await deployPlan();
    await card("Source").getByRole("button", { name: "Roll back" }).waitFor();
    assert.equal(await main.getByRole("button", { name: "Discard" }).count(), 0);
    await shoot("pasted file that deploys");
    await confirm("Roll back", {}, "Roll back", card("Source"));
    await see("/shop is rolled back", page);
    await card("Source").getByRole("button", { name: "Discard" }).waitFor();
    await shoot("pasted file that was rolled back");
  },

  async pasteFailing({ file, variables }) {
    await visit("projects/shop?edit=true");
    await fill("Variables", variables);
    await fill("Compose file", file);
    await showPlan();
    await deployPlan();
    await see("is not deployed from its source");
    await shoot("pasted file that has failed");
    await follow("Correct it");
    assert.equal(await valueOf("Compose file"), file);
    await follow("shop");
    await press("Logs");
    await main
      .getByRole("option", { name: / failed, / })
      .first()
      .waitFor({ state: "attached" });
    await press("Overview");
  },

  async failureIsForgotten() {
    await deployed();
    await main.getByText("is not deployed from its source").waitFor({ state: "detached" });
    await seeStatus("Running");
  },

  async refusedPlan({ file, variables, expected }) {
    await visit("projects/shop?edit=true");
    await fill("Variables", variables);
    await fill("Compose file", file);
    await press("Show the plan");
    await see("Failed", card("Plan"));
    await see(expected, card("Plan"));
    await shoot(`plan ${expected}`);
    assert.doesNotMatch(await card("Plan").innerText(), / --[a-z]/);
  },

  /** Continues on a plan that would leave a volume. */
  async useNewVolumes() {
    await confirm("Use new volumes", {}, "Show the plan");
    await see("Planned", card("Plan"));
    await deployPlan();
    await deployed();
    await go("Volumes");
    await see("In use", row("/shop/other"));
  },

  async startPartlyStopped() {
    await visit("projects/demo");
    await confirm("Stop", {}, "Stop", header);
    await see("/demo is stopped", page);
    await page.reload();
    await confirm("Scale", { Instances: "1" }, "Scale", row(/^counter/));
    await see("/demo/counter is scaled to 1", page);
    await seeStatus("Partly stopped");
    await shoot("partly stopped project");
    await confirm("Start");
    await see("/demo is started", page);
    await see("4 of 4 instances ready");
  },

  async appFromImage({ image }) {
    await visit("new");
    await fill("ID", "imaged");
    await fill("Command", "ls /bin/busybox /etc/debian_version; echo listed; exec sleep 600");
    await fill("Image", `${image}-missing`);
    await press("Create");
    await see(/busybox-missing/, main.getByRole("alert"));
    await shoot("app with a missing image");
    await follow("Correct it");
    await fill("Image", image);
    await press("Create");
    await see("The change of /imaged is deployed", page);
    await press("Logs");
    await seeOutput(/^\/bin\/busybox$/);
    await seeOutput("/etc/debian_version: No such file");
    await confirm("Destroy");
  },

  async backUpToStore({ repository, keys }) {
    await visit("volumes/demo/visits");
    await confirm("Back up", {
      Repository: repository,
      "Secret with its password": "demo/restic",
      "Secrets with the store's keys": keys,
    });
    await see("The latest backup has succeeded");
  },

  async restoreTwice() {
    const restore = (within) => confirm("Restore", {}, "Restore", within);
    await transfer("restore", () => restore(card("Backups")));
    await transfer("restore", () => restore(card("Backups")));
    const copies = card("Kept copies").getByRole("listitem");
    for (const copy of await copies.all()) {
      await see(/Replaced on .* by the backup of /, copy);
      await see(/\d\s(B|KiB)/, copy);
    }
    const [newer, older] = await copies.locator("p").allInnerTexts();
    const timeOf = (text) => Date.parse(/Replaced on (.*) by/.exec(text)[1]);
    assert.ok(timeOf(newer) > timeOf(older), `${newer} precedes ${older}`);
    await shoot("kept copies");
  },

  async restoreAsNew() {
    await confirm(
      "Restore",
      { "Restore as a new volume instead": "old" },
      "Restore",
      card("Backups"),
    );
    await main.getByRole("link", { name: "/demo/old" }).waitFor();
  },

  async openMove() {
    await press("Move");
  },

  /** Another user has restored the volume since the dialog was opened. */
  async moveIsStale() {
    await press("Move", dialog);
    await see("it has been moved or restored", dialog);
    await press("Cancel", dialog);
  },

  async openSchedule() {
    await press("Schedule");
    await fill("Hours between backups", "12");
  },

  /** Another user has scheduled the backups since the dialog was opened. */
  async scheduleIsStale() {
    await press("Schedule", dialog);
    await see("every 21600 seconds, and keeps 30 backups", dialog);
    await press("Schedule anyway", dialog);
    await see(/Every 12/, card("Backups"));
    await card("Backups").getByText("30", { exact }).waitFor();
    await press("End schedule");
  },

  async endOfScheduleIsStale() {
    await press("End schedule", dialog);
    await see("every 3600 seconds", dialog);
    await shoot("stale end of a schedule");
    await press("End schedule anyway", dialog);
    await main.getByRole("button", { name: "End schedule" }).waitFor({ state: "detached" });
  },

  async backupFails() {
    await confirm("Back up");
    await see("The latest backup has failed");
    await go("Volumes");
    await see("Failed", card("Backups").getByRole("row", { name: "/demo/visits" }));
    await shoot("failed backup");
  },

  async appWithHostName({ command, host }) {
    await visit("new");
    await fill("ID", "web");
    await fill("Command", command);
    await unfold("Ports");
    await addRow("Ports", 1, { "Host names": host });
    await press("JSON");
    const app = JSON.parse(await valueOf("JSON"));
    const labels = { ...app.labels, HAPROXY_0_PORT: "none", HAPROXY_0_ACME: "true" };
    await fill("JSON", JSON.stringify({ ...app, labels }));
    await press("Create");
    await see("has a certificate, it has no HTTPS");
    await press("Create anyway");
    await seeStatus(/Deploying|Running|Waiting/);
    await go("Certificates");
    await see("Not issued", row(host));
  },

  async certificateIsRenewed({ host }) {
    const expiry = async () => {
      await see("Valid", row(host));
      return Date.parse(await row(host).locator("time").getAttribute("datetime"));
    };
    const first = await expiry();
    await shoot("issued certificate");
    for (let seconds = 0; (await expiry()) <= first; seconds++) {
      assert.ok(seconds < 120, "the certificate is not renewed");
      await page.waitForTimeout(1000);
    }
  },

  async renewalFails({ host }) {
    await see(/connection refused|already due/, row(host));
    await see("Expired", row(host));
    await shoot("expired certificate");
  },
};
