// The walks of demo_test.py, besides those that it shares with a cluster of hosts.

import {
  card,
  confirm,
  fill,
  go,
  main,
  page,
  press,
  row,
  see,
  seeOutput,
  shoot,
  signIn,
} from "./steps.js";

const visit = (path) => page.goto(new URL(`#/${path}`, page.url()).href);

export const demoWalks = {
  async openDemo({ url, password }) {
    await page.goto(url);
    if (password) await signIn("admin", password);
    await card("/demo").waitFor();
  },

  async storeSecret({ secret, value }) {
    await go("Secrets");
    await confirm("New secret", { Name: secret, Value: value }, "Store");
    await row(secret).waitFor();
    await shoot("demo secrets");
  },

  async seeLogs({ project, line }) {
    await visit(`projects/${project}?tab=logs`);
    await seeOutput(line);
  },

  async backUpAndRestore({ volume, repository, secret }) {
    await visit(`volumes/${volume}`);
    await confirm("Back up", { Repository: repository, "Secret with its password": secret });
    await see("The latest backup has succeeded");
    await shoot("demo backup");
    await confirm("Restore");
    await see("The latest restore has succeeded");
  },

  /** The agents may not start the follower. */
  async planCannotStart({ cause }) {
    await visit("new-project");
    await press("Compose file");
    await fill("Name", "stuck");
    await fill("Compose file", "services: {web: {image: localhost/a}}");
    await press("Show the plan");
    await see(new RegExp(cause), card("Plan"));
    await shoot("plan that cannot start");
    await confirm("Discard", {}, "Discard", main);
  },
};
