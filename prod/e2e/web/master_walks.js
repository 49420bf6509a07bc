// The walks of master_test.py, on the pages of the cluster and of Mesos.

import assert from "node:assert/strict";
import {
  card,
  dialog,
  fill,
  follow,
  main,
  page,
  press,
  row,
  see,
  seeOutput,
  seeStatus,
  shoot,
  visit,
} from "./steps.js";

const lacks = async (text, within = main) => assert.equal(await within.getByText(text).count(), 0);

/** Submits the dialog, and expects the refusal at the input with that label. */
async function refusedAt(verb, label, text) {
  await press(verb, dialog);
  await see(
    text,
    dialog.locator(".field").filter({ has: page.getByLabel(label, { exact: true }) }),
  );
  await shoot(`refused ${label}`);
}

export const masterWalks = {
  async seeText({ path, text }) {
    if (path) await visit(path);
    await see(text);
  },

  async refusalsAtFields() {
    await visit("users");
    await press("New team");
    await fill("Name", "  ");
    await refusedAt("Save", "Name", "is required");
    await press("Cancel", dialog);

    await visit("certificates");
    await press("Turn on");
    await fill("ACME server", "http://127.0.0.1:1/directory");
    await fill("Contact", "nobody");
    await refusedAt("Turn on", "ACME server", "must be the https:// URL");
    await fill("ACME server", "https://127.0.0.1:1/directory");
    await refusedAt("Turn on", "Contact", "must be an address such as");
    await lacks("Object is not valid", dialog);
    await press("Cancel", dialog);
  },

  async scheduleMaintenance({ address }) {
    await visit("maintenance");
    await press("Schedule maintenance");
    await fill("Machines", "nowhere");
    await fill("Start", "2020-01-01T00:00");
    await refusedAt("Schedule", "Start", "in the past");
    await fill("Start", "2100-01-01T00:00");
    await refusedAt("Schedule", "Machines", "No registered agent is at “nowhere”");
    await fill("Machines", address);
    await press("Schedule", dialog);
    await dialog.waitFor({ state: "detached" });
    await press("Schedule maintenance");
    await fill("Machines", address);
    await fill("Start", "2100-01-01T00:00");
    await refusedAt("Schedule", "Machines", "is scheduled already");
    await press("Cancel", dialog);
    await press("Unschedule", row("Scheduled"));
    await see("No maintenance is scheduled");
  },

  async cancelAfterSending() {
    await visit("secrets");
    await press("New secret");
    await fill("Name", "shop/late");
    await fill("Value", "x");
    const sent = new Promise((resolve) => {
      void page.route(/secrets\/.*late/, resolve, { times: 1 });
    });
    await press("Store", dialog);
    const route = await sent;
    await page.keyboard.press("Escape");
    await see("The request was sent", dialog);
    await shoot("request sent");
    await press("Close", dialog);
    await route.fulfill({ status: 400, body: "The answer came late" });
    await see("The answer came late", page.locator(".toasts"));
  },

  async deleteSecretAnyway({ secret, cause }) {
    await visit("secrets");
    const current = main.getByRole("table", { name: "Secrets" }).getByRole("row", { name: secret });
    await press("Delete", current);
    await press("Delete", dialog);
    await see(new RegExp(`${cause}.*or use “Delete anyway”`), dialog);
    await shoot("secret in use");
    await press("Delete anyway", dialog);
    await current.waitFor({ state: "detached" });
  },

  async openDialog({ path, table, row: name, button, inputs = {} }) {
    await visit(path);
    const rows = main.getByRole("table", { name: table, exact: true });
    await press(button, name ? rows.getByRole("row", { name }) : main);
    for (const [label, text] of Object.entries(inputs)) await fill(label, text);
  },

  async isRefused({ verb, text }) {
    await press(verb, dialog);
    await see(text, dialog);
    await shoot(`refused ${verb}`);
  },

  async closeWith({ verb }) {
    await press(verb, dialog);
    await dialog.waitFor({ state: "detached" });
  },

  async ownOutputAndRoles() {
    await visit("tasks");
    await row("/shop/web").first().waitFor();
    await lacks("/pay/web");
    await follow("/shop/web");
    await seeOutput("shop is open");
    await shoot("own task");
    await follow("Sandbox");
    await row("stderr").waitFor();
    await visit("frameworks");
    await see("shop", row("marathon"));
    await lacks(/\bpay\b/);
    await follow("marathon");
    await see("shop", card("Details"));
    await see("Role shop", card("Why it gets offers, or does not"));
    await lacks(/\bpay\b/);
  },

  async drainLastAgent({ agents: [first, last] }) {
    await visit(`agents/${first}`);
    await press("Deactivate");
    await seeStatus("Deactivated");
    await visit(`agents/${last}`);
    await seeStatus("Active");
    await press("Drain");
    await see("No other agent is active", dialog);
    await dialog.getByLabel("Then mark the agent as gone").check();
    await dialog.getByLabel("Give up its volumes").check();
    await shoot("drain last agent");
    await dialog.getByLabel("Then mark the agent as gone").uncheck();
    await dialog.getByLabel("Kill its services and jobs at once").check();
    await press("Drain", dialog);
    await see("No agent is left to run services and jobs");
    await lacks("This agent is drained");
    await shoot("drained last agent");
    for (const agent of [last, first]) {
      await visit(`agents/${agent}`);
      await seeStatus(agent === last ? "Drained" : "Deactivated");
      await press("Reactivate");
      await seeStatus(/^Active/);
    }
  },

  async oneOfTwoAgentsIsSilent({ silent, other, title }) {
    await visit(`agents/${silent}`);
    await see("does not answer", card("Problems"));
    await visit(`agents/${other}`);
    await main.getByRole("heading", { name: title, exact: true }).waitFor();
    await seeStatus(/^Active/);
    await lacks("does not answer");
  },

  async unreachableAgent({ agent, title }) {
    await visit(`agents/${agent}`);
    await seeStatus("Unreachable");
    await main.getByRole("heading", { name: title, exact: true }).waitFor();
    await see("The masters stopped waiting for it");
    await shoot("unreachable agent");
  },
};
