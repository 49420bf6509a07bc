/** The changes that can be made to an app, a pod or a group. */

import { shortId } from "../lib/format";
import { get, send, withQuery } from "../lib/http";
import { navigate } from "../lib/route";
import { ask } from "../ui/actions";
import { Input } from "../ui/fields";
import { ifUnchanged, staleness } from "../ui/stale";
import { AppSummary } from "./answers";
import { Definition, forcible, Kind, links, parentOf, urls, withoutVersion } from "./api";
import { consequencesOf, deploy, watch } from "./changes";

/** An app, a pod or a group, as the page has shown it. A group's version is its stamp. */
export type Shown = Pick<AppSummary, "id" | "kind" | "version">;

function scale({ id, kind = "app", version }: Shown, instances: number, anyway: boolean) {
  const outcome = instances > 0 ? `${id} is scaled to ${instances}` : `${id} is stopped`;
  const change = { id, version, outcome, url: urls.spec(kind, id) };
  if (kind === "app") return deploy({ ...change, method: "PATCH", body: { instances } }, anyway);
  const bodyFor = async (accepted: string) => ({
    ...withoutVersion(await get<Definition>(urls.version(kind, id, accepted))),
    scaling: { kind: "fixed", instances },
  });
  return deploy({ ...change, method: "PUT", bodyFor }, anyway);
}

export function askToScale(app: AppSummary): void {
  const { id, instances } = app;
  ask({
    title: `Scale ${id}`,
    body: (
      <Input
        name="instances"
        type="number"
        step={1}
        label="Instances"
        initial={instances}
        required
      />
    ),
    verb: "Scale",
    done: `Scaling ${id}`,
    forcible,
    run: (input, anyway) => scale(app, Number(input("instances")), anyway),
  });
}

export function askToSuspend(app: Shown, verb: "Suspend" | "Stop"): void {
  ask({
    title: `${verb} ${app.id}?`,
    body: <p>All instances are stopped. The definition stays, and scaling up starts it again.</p>,
    verb,
    danger: true,
    done: `Stopping ${app.id}`,
    forcible,
    run: (_, anyway) => scale(app, 0, anyway),
  });
}

export function askToRestart({ id, version }: Shown): void {
  const url = `${urls.spec("app", id)}/restart`;
  const change = { id, version, method: "POST", url, outcome: `${id} is restarted` };
  ask({
    title: `Restart ${id}?`,
    body: <p>All instances are restarted, and the restart is verified as a deployment is.</p>,
    preview: () => consequencesOf(change),
    verb: "Restart",
    done: `Restarting ${id}`,
    forcible,
    run: (_, anyway) => deploy(change, anyway),
  });
}

export function askToPromote({ id, version }: Shown, deployment: string): void {
  ask({
    title: `Promote the canaries of ${id}?`,
    body: <p>The upgrade continues, and replaces all remaining instances.</p>,
    verb: "Promote",
    done: `Promoted ${id}`,
    forcible: staleness,
    run: async (_, anyway) => {
      await ifUnchanged(version, anyway, (ifVersion) =>
        send("POST", withQuery(urls.promote(id), { ifVersion })),
      );
      watch({ id, deployment });
    },
  });
}

function askToRemove(url: string, { id, version }: Shown, consequence: string, next?: string) {
  const outcome = `${id} is destroyed`;
  ask({
    title: `Destroy ${id}?`,
    body: <p>{consequence}</p>,
    verb: "Destroy",
    danger: true,
    done: `Destroying ${id}`,
    forcible: staleness,
    run: async (_, anyway) => {
      await deploy({ id, version, outcome, method: "DELETE", url, force: true }, anyway);
      navigate(next ?? links.group(parentOf(id)));
    },
  });
}

const KEPT_OF_APPS =
  "Named volumes stay. Persistent volumes are kept for a week, unless Marathon is set " +
  "otherwise; see 'mesos volume'. Nothing else can be brought back.";
const KEPT_OF_SERVICES = "Volumes, backups and secrets stay, and the next deployment finds them.";

export function askToDestroy(app: Shown): void {
  const consequence = "Its instances are killed, and its definition is deleted.";
  askToRemove(urls.spec(app.kind ?? "app", app.id), app, `${consequence} ${KEPT_OF_APPS}`);
}

export function askToDestroyService(app: Shown): void {
  const consequence =
    "The service is stopped and removed until its Compose file is deployed again.";
  const next = links.project(parentOf(app.id));
  askToRemove(urls.spec("app", app.id), app, `${consequence} ${KEPT_OF_SERVICES}`, next);
}

export function askToDestroyGroup(group: Shown, next?: string): void {
  const consequence = "Every app and pod in the group is deleted.";
  askToRemove(urls.group(group.id), group, `${consequence} ${KEPT_OF_APPS}`, next);
}

export function askToDestroyProject(group: Shown, next: string): void {
  const consequence = "All its services and jobs are removed, and its routes no longer answer.";
  askToRemove(urls.group(group.id), group, `${consequence} ${KEPT_OF_SERVICES}`, next);
}

export function askToScaleGroup({ id, version }: Shown): void {
  ask({
    title: `Scale ${id}`,
    body: (
      <Input
        name="scaleBy"
        type="number"
        label="Factor"
        hint="The instances of each app in the group are multiplied by this. 0 suspends them."
        initial={2}
        required
      />
    ),
    verb: "Scale",
    done: `Scaling ${id}`,
    forcible,
    run: (input, anyway) => {
      const body = { scaleBy: Number(input("scaleBy")) };
      const outcome = `${id} is scaled`;
      return deploy({ id, version, outcome, method: "PUT", url: urls.group(id), body }, anyway);
    },
  });
}

export function askToKill(kind: Kind, id: string, instance: string): void {
  const instances = `${urls.spec(kind, id)}${kind === "app" ? "/tasks" : "::instances"}`;
  ask({
    title: "Kill this instance?",
    body: (
      <p>
        A replacement starts for <code>{shortId(instance)}</code>.
      </p>
    ),
    verb: "Kill",
    danger: true,
    done: "Killing the instance",
    run: () => send("DELETE", `${instances}/${encodeURIComponent(instance)}`),
  });
}
