// The walks of forms_test.py. The drawn ones know no form: they edit whichever fields it shows.

import assert from "node:assert/strict";
import {
  addRow,
  card,
  exact,
  fill,
  go,
  group,
  leaving,
  main,
  page,
  press,
  see,
  shoot,
  storedApp,
  unfold,
} from "./steps.js";

const EDITS = { app: 60, job: 40 };
/** Is typed at the end of a text, and occurs in no drawn definition. */
const MARK = "zq";
const TEXTS = [
  "plain",
  "two\nlines",
  "two\r\nlines",
  "ends\n",
  " padded ",
  `'"$a\\`,
  "größer",
  "1x",
];
/** Valid values for the fields that cannot take the mark. */
const OTHER_VALUES = {
  "Cron expression": "5 4 1 1 *",
  "ISO 8601 interval": "R/2101-01-01T00:00:00Z/P2D",
  "Time zone": "Asia/Tokyo",
  "Skip if late by": "PT9M",
  "Constraints: Operator": "UNLIKE",
};

function newRandom(seed) {
  let state = seed;
  const below = (count) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * count);
  };
  const pick = (...items) => items[below(items.length)];
  const some = (...items) =>
    items
      .map((item) => [below(1000), item])
      .filter(([rank]) => rank < 750)
      .sort(([a], [b]) => a - b)
      .map(([, item]) => item);
  const fields = (object) => Object.fromEntries(some(...Object.entries(object)));
  return { pick, some, fields, text: () => pick(...TEXTS) };
}

function drawNetwork({ pick, fields }) {
  const port = (name) => fields({ name, protocol: pick("tcp", "udp,tcp"), labels: { a: "b" } });
  const mode = pick("host", "container/bridge", "container");
  if (mode === "host") {
    const portDefinitions = [20010, 20020].map((each, i) => ({ ...port(`p${i}`), port: each }));
    return [{ portDefinitions, requirePorts: pick(true, false) }, {}];
  }
  const portMappings = [10, 20].map((each, i) => ({
    ...port(`p${i}`),
    containerPort: each,
    hostPort: 31000 + each,
    servicePort: 20000 + each,
  }));
  const name = mode === "container" ? "back" : undefined;
  return [{ networks: [{ mode, name, labels: { c: "d" } }] }, { portMappings }];
}

function drawApp(random, id) {
  const { pick, some, fields, text } = random;
  const [network, mappings] = drawNetwork(random);
  const volumes = some(
    { containerPath: "/host", hostPath: "/srv", mode: "RO" },
    { containerPath: "/named", mode: "RW", external: { name: "rows", shared: true } },
    { containerPath: "key", secret: "file" },
    { containerPath: "/run/key", mode: "RO", external: { provider: "files", name: "secret:db" } },
  );
  const checks = some(
    { protocol: "HTTP", path: "/up", portIndex: 1, gracePeriodSeconds: 7 },
    { protocol: "COMMAND", command: pick({ value: text() }, { argv: ["test", text(), ""] }) },
  );
  const source = (name) => ({ source: `drawn/${name}` });
  return {
    id,
    ...pick({ cmd: text() }, { args: ["serve", "", text()] }),
    instances: 0,
    // No agent has as many.
    cpus: 64.5,
    mem: 64,
    ...network,
    container: {
      type: pick("MESOS", "DOCKER"),
      docker: { image: "localhost/a", forcePullImage: pick(true, false) },
      volumes,
      ...mappings,
    },
    healthChecks: checks,
    secrets: { same: source("db"), db: source("db"), file: source("file"), unused: source("dbz") },
    env: fields({ A: text(), B: text(), EMPTY: "", DB: { secret: "db" }, C: { secret: "same" } }),
    labels: {
      ...fields({ note: text(), empty: "", HAPROXY_1_VHOST: "a.test" }),
      ...pick({}, { HAPROXY_GROUP: "external" }, { QUORATE_COMPOSE_SERVICE: "web" }),
    },
    constraints: some(["rack", "LIKE", "r.*"], ["zone", "CLUSTER", ""], ["hostname", "UNIQUE"]),
    ...fields({
      disk: 10,
      resourceLimits: { cpus: pick(100, "unlimited"), mem: pick(128, "unlimited") },
      user: "nobody",
      backoffSeconds: 3,
      taskKillGracePeriodSeconds: 42,
      upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 },
      fetch: [{ uri: "http://localhost/a.tgz", extract: false }],
    }),
  };
}

function drawJob({ pick, some, fields, text }, name) {
  const zone = fields({ scheduleTimeZone: "Europe/Berlin" });
  return {
    name,
    command: text(),
    ...pick(
      { cron: "0 3 1 1 *", ...zone },
      { schedule: "R5/2100-01-01T04:00:00+02:00/P1D", ...zone },
      { parents: ["first", "second"] },
    ),
    environmentVariables: some(
      { name: "A", value: text() },
      { name: "PGPASSWORD", secret: "shop/password" },
      { name: "B", value: text() },
      { name: "B", value: "" },
    ),
    constraints: some(["rack", "LIKE", "r.*"], ["zone", "EQUALS", ""]),
    ...fields({
      description: text(),
      owner: text(),
      ownerName: text(),
      arguments: [text()],
      epsilon: "PT5M",
      disabled: true,
      concurrent: true,
      softError: true,
      cpus: 0.5,
      retries: 0,
      maxCompletionTime: 60,
      fetch: [{ uri: "http://localhost/a.tgz", extract: false }],
      container: {
        type: pick("MESOS", "DOCKER"),
        image: "localhost/a",
        volumes: [{ containerPath: "/host", hostPath: "/srv", mode: "RO" }],
      },
    }),
  };
}

/** The paths of the values that differ. */
function differences(a, b, path = "") {
  if (!(a instanceof Object && b instanceof Object)) return a === b ? [] : [path];
  const keys = Object.keys({ ...a, ...b });
  return keys.flatMap((key) => differences(a[key], b[key], `${path}/${key}`));
}

/** The form chooses the key of a secret whose source is edited, so only the sources count. */
function withSources({ secrets, ...app }) {
  const unused = { ...secrets };
  const text = JSON.stringify(app).replace(/(?<="secret":"|"secret:)\w+/g, (key) => {
    delete unused[key];
    return secrets[key].source;
  });
  return { ...JSON.parse(text), unused };
}

/** The fields that have a value and can change by themselves. A kind is a label without a number. */
function fieldsOfForm() {
  return main.locator("form").evaluate((form) => {
    for (const details of form.querySelectorAll("details")) details.open = true;
    return [...form.querySelectorAll("input, textarea, .rows select")].flatMap((control, index) => {
      const label = control.ariaLabel ?? control.labels[0].innerText;
      const { type, value } = control;
      const kind = label.replace(/ \d+$/, "");
      return value && !control.readOnly ? [{ index, label, kind, type, value }] : [];
    });
  });
}

/** Returns whether it has typed the mark. */
async function edit({ index, kind, type, value }) {
  const control = main.locator("form").locator("input, textarea, .rows select").nth(index);
  if (type === "checkbox") await control.click();
  else if (type === "select-one") await control.selectOption(value === "RW" ? "RO" : "RW");
  else if (kind in OTHER_VALUES) await control.fill(OTHER_VALUES[kind]);
  else if (/^[\d.]+$/.test(value)) await control.fill(String(Number(value) + 1));
  else {
    await control.press("Control+End");
    await page.keyboard.type(MARK);
    return true;
  }
  return false;
}

/** Accepts any warning. Returns false if the server refuses the definition. */
async function save(verb) {
  const form = main.locator("form");
  const anyway = main.getByRole("button", { name: `${verb} anyway` });
  const refusal = form.locator(".notice.bad");
  const left = main.locator(":scope:not(:has(form.form))");
  await press(verb);
  await left.or(anyway).or(refusal).waitFor();
  if (await anyway.isVisible()) await anyway.click();
  await left.or(refusal).waitFor();
  return !(await refusal.isVisible());
}

/** Each round edits a field of the kind that has been tried least. Returns the kinds that were saved. */
async function editDrawn(seed, rounds, { create, read, remove, editor, verb }) {
  const random = newRandom(seed);
  const [tried, saved] = [{}, new Set()];
  for (let round = 0; round < rounds; round++) {
    const name = `s${seed}r${round}`;
    const created = await create(random, name);
    assert.ok(created.ok(), await created.text());
    const before = await read(name);
    await page.goto(editor(name));
    await see(name, main.locator(".crumbs"));
    const fields = await fieldsOfForm();
    const fewest = Math.min(...fields.map(({ kind }) => tried[kind] ?? 0));
    const field = random.pick(...fields.filter(({ kind }) => (tried[kind] ?? 0) === fewest));
    tried[field.kind] = fewest + 1;
    const isMarked = await edit(field);
    const isSaved = await save(verb);
    const resolve =
      before.secrets && /: Secret$/.test(field.kind) ? withSources : (definition) => definition;
    const [old, now] = [before, await read(name)].map(resolve);
    const changed =
      isSaved && isMarked
        ? differences(old, JSON.parse(JSON.stringify(now).replace(MARK, "")))
        : differences(old, now);
    const subject = `seed ${seed}, round ${round}, ${field.label}: ${changed}`;
    const report = `${subject}\nbefore ${JSON.stringify(old)}\nafter  ${JSON.stringify(now)}`;
    assert.equal(changed.length, isSaved && !isMarked ? 1 : 0, report);
    assert.equal(JSON.stringify(now).includes(MARK), isSaved && isMarked, report);
    if (isSaved) saved.add(field.kind);
    assert.ok((await remove(name)).ok());
  }
  return saved;
}

const postJob = (chronos, data) =>
  page.request.post(`${chronos}v1/scheduler/${data.parents ? "dependency" : "iso8601"}`, { data });
const readJob = async (chronos, name) =>
  (await page.request.get(`${chronos}v1/scheduler/job/${name}`)).json();
const valueOf = (label) => main.getByLabel(label, { exact }).inputValue();

export const formWalks = {
  async drawnApps({ marathon, seed }) {
    const saved = await editDrawn(seed, EDITS.app, {
      create: (random, name) =>
        page.request.post(`${marathon}v2/apps`, { data: drawApp(random, `/drawn/${name}`) }),
      read: (name) => storedApp(marathon, `drawn/${name}`),
      remove: (name) => page.request.delete(`${marathon}v2/apps/drawn/${name}?force=true`),
      editor: (name) => `${marathon}ui/#/apps/%2Fdrawn%2F${name}/edit`,
      verb: "Deploy",
    });
    assert.ok(saved.size >= 28, `only ${[...saved]} were saved`);
  },

  async drawnJobs({ chronos, seed }) {
    for (const name of ["first", "second", `second${MARK}`]) {
      assert.ok((await postJob(chronos, { name, command: "true", cron: "0 3 1 1 *" })).ok());
    }
    const saved = await editDrawn(seed, EDITS.job, {
      create: (random, name) => postJob(chronos, drawJob(random, name)),
      // Chronos writes the start with the offset of the job's time zone.
      read: async (name) => {
        const job = await readJob(chronos, name);
        const offset = job.scheduleTimeZone ? /(Z|[+-]\d\d:\d\d)\// : /^$/;
        return { ...job, schedule: job.schedule?.replace(offset, "") };
      },
      remove: (name) => page.request.delete(`${chronos}v1/scheduler/job/${name}`),
      editor: (name) => `${chronos}#/jobs/${name}/edit`,
      verb: "Save",
    });
    assert.ok(saved.size >= 20, `only ${[...saved]} were saved`);
  },

  async jobChangedMeanwhile({ chronos }) {
    const environmentVariables = [
      { name: "NOTE", value: "two\nlines" },
      { name: "PGPASSWORD", secret: "shop/password" },
    ];
    const job = { name: "shared", command: "old", cron: "0 3 1 1 *", environmentVariables };
    assert.ok((await postJob(chronos, job)).ok());
    await page.goto(`${chronos}#/jobs/shared/edit`);
    await fill("Environment variables: Value 1", "new");
    await addRow("Environment variables", 3, { Name: "K", Secret: "shop/k" }, "Secret variable");
    await shoot("job with secrets");
    assert.ok((await postJob(chronos, { ...job, command: "new" })).ok());
    assert.ok(await save("Save"));
    const stored = await readJob(chronos, "shared");
    assert.equal(stored.command, "new");
    assert.deepEqual(stored.environmentVariables, [
      { name: "NOTE", value: "new" },
      environmentVariables[1],
      { name: "K", secret: "shop/k" },
    ]);
  },

  async intervalInNewYork({ chronos }) {
    await page.goto(`${chronos}#/new`);
    await fill("Name", "four");
    await fill("Command", "true");
    await press("Interval");
    await fill("ISO 8601 interval", "R/2100-01-01T04:00:00Z/P1D");
    await press("Cron");
    assert.equal(await valueOf("Time zone"), "America/New_York");
    await press("Interval");
    await see("Dec 31, 2099", card("Next runs"));
    await shoot("interval");
    assert.ok(await save("Create"));
    const start = (await readJob(chronos, "four")).schedule.split("/")[1];
    assert.equal(Date.parse(start), Date.parse("2100-01-01T04:00:00Z"));
  },

  async repeatedNames({ master }) {
    const isRefused = async (list) => {
      await see("A is given twice", group(list));
      for (const button of ["Create", "JSON"]) {
        await press(button);
        await see("A is given twice", main.locator(".notice"));
      }
      await shoot(`twice in ${list}`);
      await main.getByRole("button", { name: "Form", pressed: true }).waitFor();
    };
    await page.goto(`${master}#/new`);
    await fill("ID", "twice");
    await fill("Command", "true");
    await fill("Instances", "0");
    await unfold("Variables");
    await addRow("Environment variables", 1, { Name: "A", Value: "1" });
    await addRow("Labels", 1, { Name: "A", Value: "1" });
    for (const [list, number, cells] of [
      ["Environment variables", 2, { Value: "2" }],
      ["Secret variables", 1, { Secret: "twice/a" }],
      ["Labels", 2, { Value: "2" }],
    ]) {
      await addRow(list, number, { Name: "A", ...cells });
      await isRefused(list);
      await fill(`${list}: Name ${number}`, list[0]);
    }
    await press("Create");
    await main.getByRole("heading", { name: "twice", exact }).waitFor();
    const { env, labels, secrets } = await storedApp(`${master}ui/marathon/`, "twice");
    assert.deepEqual(env, { A: "1", E: "2", S: env.S });
    assert.deepEqual(secrets, { [env.S.secret]: { source: "twice/a" } });
    assert.deepEqual(labels, { A: "1", L: "2" });

    await page.goto(`${master}#/new-job`);
    await fill("Name", "twice");
    await unfold("Image, environment");
    await addRow("Environment variables", 1, { Name: "A" }, "Variable");
    await addRow("Environment variables", 2, { Name: "A" }, "Secret variable");
    await isRefused("Environment variables");
    await page.goto("about:blank");
  },

  async leaveFilledForms({ master }) {
    const asks = async (leave, accepts) => {
      Object.assign(leaving, { accepts, questions: 0 });
      const question = page.waitForEvent("dialog");
      await leave();
      await question;
      leaving.accepts = true;
    };
    for (const [path, label] of [
      ["new", "Command"],
      ["new-job", "Command"],
      ["new-project", "Repository"],
    ]) {
      await page.goto(`${master}#/problems`);
      await page.goto(`${master}#/${path}`);
      await fill(label, "half");
      for (const leave of ["location.hash = '#/hosts'", "history.back()", "location.reload()"]) {
        await asks(() => page.evaluate(`setTimeout(() => { ${leave}; })`), false);
        await page.waitForURL(`${master}#/${path}`);
        assert.equal(await valueOf(label), "half");
      }
      await asks(() => go("Hosts"), true);
      await main.getByRole("heading", { name: "Hosts", level: 1 }).waitFor();
    }

    leaving.questions = 0;
    await page.goto(`${master}#/new`);
    await press("Cancel");
    await page.goto(`${master}#/new-project`);
    assert.equal(leaving.questions, 0);
    await fill("Repository", "git://localhost/a");
    await press("Compose file");
    await fill("Compose file", "services: {}");
    await shoot("new project from a file");
    await press("Git repository");
    assert.equal(await valueOf("Repository"), "git://localhost/a");
    await shoot("new project from Git");
    await press("Compose file");
    assert.equal(await valueOf("Compose file"), "services: {}");
    await page.goto("about:blank");
  },
};
