/** Starts verified deployments, as `mesos deploy` does, and shows how they end. */

import { useEffect } from "preact/hooks";
import { HttpError, open, Params, toError, withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { inPageTerms } from "../lib/refusal";
import { href } from "../lib/route";
import { session } from "../lib/session";
import { Store, useStore } from "../lib/store";
import { Button, toast } from "../ui/actions";
import { Notice } from "../ui/parts";
import { explained } from "../ui/request";
import { ifUnchanged, NOTHING } from "../ui/stale";
import { DeploymentProgress } from "./answers";
import { obstacleOf } from "./api";

export interface Change {
  /** The app, pod or group. */
  id: string;
  method: string;
  url: string;
  body?: object;
  /** The version or the stamp that the page has shown. A new app has none. */
  version?: string;
  /** Replaces `body` with one that is made from the version which the user has accepted. */
  bodyFor?: (version: string) => Promise<object>;
  force?: boolean;
  /** What its success means, if that is not a deployed change: "/web is destroyed". */
  outcome?: string;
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
  sessionStorage.setItem(
    STORAGE_KEY,
    JSON.stringify(started.value, ["id", "deployment", "outcome"]),
  ),
);
session.subscribe(() => session.value.state === "closed" && started.set([]));

/** What the user has been told, and so overrides by continuing. */
const told = { force: false, warnings: "" };

type Submit = (params?: Params) => Promise<Response>;

/** Runs `review`, which may throw, and then starts the deployment. */
function start(change: Change, anyway: boolean, review?: (submit: Submit) => Promise<void>) {
  if (!anyway) Object.assign(told, { force: false, warnings: "" });
  return ifUnchanged(change.version, anyway, async (ifVersion) => {
    const exists = ifVersion && ifVersion !== NOTHING;
    const body = (exists && (await change.bodyFor?.(ifVersion))) || change.body;
    const force = change.force ?? told.force;
    const submit: Submit = (params) =>
      open(withQuery(change.url, { force, ifVersion, verify: true, ...params }), {
        method: change.method,
        headers: { "Content-Type": "application/json" },
        body: body ? JSON.stringify(body) : null,
      }).catch(noteObstacle);
    await review?.(submit);
    const deployment = (await submit()).headers.get("Marathon-Deployment-Id");
    if (!deployment) throw new Error("The answer names no deployment. Check the service.");
    watch({ ...change, body, deployment });
  });
}

function noteObstacle(thrown: unknown): never {
  told.force ||= !!obstacleOf(toError(thrown));
  throw thrown;
}

export function watch(change: Started): void {
  started.set([...started.value.filter(({ id }) => id !== change.id), change]);
}

/** Resolves once the deployment has started. */
export const deploy = (change: Change, anyway: boolean) => start(change, anyway);

/** What the change will cost its users, such as an outage, according to a dry run. */
export async function consequencesOf({ method, url }: Change): Promise<string[]> {
  told.force = false;
  const target = withQuery(url, { dryRun: true, verify: true });
  const response = await open(target, { method }).catch(noteObstacle);
  const { consequences = [] } = (await response.json()) as Preview;
  return consequences.map(({ id, message }) => inPageTerms(`${id}: ${message}`));
}

async function review(submit: Submit): Promise<void> {
  const preview = (await (await submit({ dryRun: true })).json()) as Preview;
  // Only a strict run names unknown keys. It repeats some of the other warnings.
  let flaws = "";
  await submit({ dryRun: true, strict: true }).catch((error: HttpError) => {
    if (error.status !== 422) throw error;
    flaws = explained(error);
  });
  const others = (preview.warnings ?? [])
    .flatMap((app) => app.warnings.map((text) => inPageTerms(`${app.id}: ${text}`)))
    .filter((text) => !flaws.includes(text));
  const consequences = (preview.consequences ?? []).map(({ id, message }) => `${id}: ${message}`);
  const warnings = [...new Set([...consequences, ...others]), flaws].join(" ").trim();
  if (warnings && warnings !== told.warnings) {
    told.warnings = warnings;
    throw new HttpError(warnings, 409, { warnings });
  }
}

/** Like `deploy`, but first throws any consequences and warnings that the user has yet to accept. */
export const reviewAndDeploy = (change: Change, anyway: boolean) => start(change, anyway, review);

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
  const { id, deployment, editor, outcome = `The change of ${id} is deployed` } = change;
  const { data, error } = useOutcome(deployment);
  const rollback = useOutcome(data?.rollbackId).data;
  useEffect(() => {
    if (data?.state === "succeeded") toast(outcome);
    else if (data?.state === "cancelled") toast(`The change of ${id} was cancelled`, "warn");
    else return;
    dismiss(deployment);
  }, [data?.state, id, deployment, outcome]);
  if (data?.state !== "failed" && (!error || error.transient)) return null;
  return (
    <Notice tone="bad" title={`The change of ${id} has ${data ? "failed" : "an unknown outcome"}`}>
      <p>{inPageTerms(data?.reason ?? error?.message ?? "")}</p>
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
