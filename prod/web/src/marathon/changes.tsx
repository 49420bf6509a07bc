/** Starts verified deployments, as `mesos deploy` does, and shows how they end. */

import { useEffect } from "preact/hooks";
import { HttpError, open, Params, toError, withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { href } from "../lib/route";
import { problemsOf } from "../lib/refusal";
import { session } from "../lib/session";
import { Store, useStore } from "../lib/store";
import { Button, toast } from "../ui/actions";
import { Notice } from "../ui/parts";
import { DeploymentProgress } from "./answers";
import { isLocked } from "./api";

export interface Change {
  /** The app, pod or group. */
  id: string;
  method: string;
  url: string;
  body?: object;
  /** The page that can edit `body` again after a failure. */
  editor?: string[];
}

interface Started extends Omit<Change, "method" | "url"> {
  deployment: string;
}

interface Preview {
  consequences?: { id: string; message: string }[];
  warnings?: { id: string; warnings: string[] }[];
}

// The list outlasts a reload. The definitions do not, since they may hold passwords.
const STORAGE_KEY = `deployments ${location.pathname}`;
const started = new Store(JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? "[]") as Started[]);
started.subscribe(() =>
  sessionStorage.setItem(STORAGE_KEY, JSON.stringify(started.value, ["id", "deployment"])),
);
session.subscribe(() => session.value.state === "closed" && started.set([]));

/** What the user has been told, and so overrides by continuing. */
const told = { lock: false, warnings: "" };

async function submit(change: Change, force: boolean, params?: Params): Promise<Response> {
  try {
    return await open(withQuery(change.url, { force, verify: true, ...params }), {
      method: change.method,
      headers: { "Content-Type": "application/json" },
      body: change.body ? JSON.stringify(change.body) : null,
    });
  } catch (thrown) {
    const error = toError(thrown);
    told.lock = isLocked(error);
    const all = problemsOf(error).map(({ message }) => message);
    throw new HttpError(all.join("; ") || error.message, error.status, error.body, error.codes);
  }
}

export function watch(change: Started): void {
  started.set([...started.value.filter(({ id }) => id !== change.id), change]);
}

/** Resolves once the deployment has started. */
export async function deploy(change: Change, force: boolean): Promise<void> {
  const deployment = (await submit(change, force)).headers.get("Marathon-Deployment-Id");
  if (!deployment) throw new Error("The answer names no deployment. Check the service.");
  watch({ ...change, deployment });
}

/** What the change will cost its users, such as an outage, according to a dry run. */
export async function consequencesOf({ method, url }: Change): Promise<string[]> {
  const response = await open(withQuery(url, { dryRun: true, verify: true }), { method });
  const { consequences = [] } = (await response.json()) as Preview;
  return consequences.map(({ id, message }) => `${id}: ${message}`);
}

/** Like `deploy`, but first throws any consequences and warnings that the user has yet to accept. */
export async function reviewAndDeploy(change: Change, anyway: boolean): Promise<void> {
  if (!anyway) Object.assign(told, { lock: false, warnings: "" });
  const preview = (await (await submit(change, told.lock, { dryRun: true })).json()) as Preview;
  // Only a strict run names unknown keys. It repeats some of the other warnings.
  let flaws = "";
  await submit(change, told.lock, { dryRun: true, strict: true }).catch((error: HttpError) => {
    if (error.status !== 422) throw error;
    flaws = error.message;
  });
  const others = (preview.warnings ?? [])
    .flatMap((app) => app.warnings.map((text) => `${app.id}: ${text}`))
    .filter((text) => !flaws.includes(text));
  const consequences = (preview.consequences ?? []).map(({ id, message }) => `${id}: ${message}`);
  const warnings = [...new Set([...consequences, ...others]), flaws].join(" ").trim();
  if (warnings && warnings !== told.warnings) {
    told.warnings = warnings;
    throw new HttpError(warnings, 409, { warnings });
  }
  await deploy(change, told.lock);
}

/** The definition that this page has sent in that deployment. */
export function definitionOf(deployment: string): object | undefined {
  return started.value.find((change) => change.deployment === deployment)?.body;
}

function dismiss(deployment: string): void {
  started.set(started.value.filter((change) => change.deployment !== deployment));
}

function useOutcome(deployment: string | undefined) {
  return useLive<DeploymentProgress>(deployment && `v2/quorate/deployments/${deployment}`, {
    gap: 500,
  });
}

function rollbackText(rollback: DeploymentProgress | undefined): string {
  if (!rollback || rollback.state === "running") return "The change is being rolled back.";
  if (rollback.state === "succeeded") return "The change was rolled back.";
  return `The rollback did not finish. ${rollback.reason ?? ""}`;
}

function Report({ change }: { change: Started }) {
  const { id, deployment, editor } = change;
  const { data, error } = useOutcome(deployment);
  const rollback = useOutcome(data?.rollbackId).data;
  useEffect(() => {
    if (data?.state === "succeeded") toast(`The change of ${id} is deployed`);
    else if (data?.state === "cancelled") toast(`The change of ${id} was cancelled`, "warn");
    else return;
    dismiss(deployment);
  }, [data?.state, id, deployment]);
  if (data?.state !== "failed" && (!error || error.transient)) return null;
  return (
    <Notice tone="bad" title={`The change of ${id} has ${data ? "failed" : "an unknown outcome"}`}>
      <p>{data?.reason ?? error?.message}</p>
      {data && <p>{data.rollbackId ? rollbackText(rollback) : "The change stays in place."}</p>}
      <div class="line">
        {editor && <a href={href(editor, { from: deployment })}>Correct it</a>}
        <a href={href(["events"])}>Show the events</a>
        <Button kind="small" onClick={() => dismiss(deployment)}>
          Dismiss
        </Button>
      </div>
    </Notice>
  );
}

/** A failure stays on every page until it is dismissed or its app is changed again. */
export function Outcomes() {
  return (
    <>
      {useStore(started).map((change) => (
        <Report key={change.deployment} change={change} />
      ))}
    </>
  );
}
