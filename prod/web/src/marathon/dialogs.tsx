/** The changes that can be made to an app, a pod or a group. */

import { shortId } from "../lib/format";
import { get, send, withQuery } from "../lib/http";
import { navigate } from "../lib/route";
import { ask } from "../ui/actions";
import { Input } from "../ui/fields";
import { Definition, forcible, Kind, links, parentOf, urls, withoutVersion } from "./api";
import { consequencesOf, deploy, reviewAndDeploy, watch } from "./changes";

export function replace(kind: Kind, id: string, body: object, anyway: boolean): Promise<void> {
  const url = withQuery(urls.spec(kind, id), { partialUpdate: false });
  return reviewAndDeploy({ id, method: "PUT", url, body, editor: ["apps", id, "edit"] }, anyway);
}

async function scale(kind: Kind, id: string, instances: number, force: boolean): Promise<void> {
  const url = urls.spec(kind, id);
  if (kind === "app") return deploy({ id, method: "PATCH", url, body: { instances } }, force);
  const pod = withoutVersion(await get<Definition>(url));
  const body = { ...pod, scaling: { kind: "fixed", instances } };
  return deploy({ id, method: "PUT", url, body }, force);
}

export function askToScale(kind: Kind, id: string, instances: number): void {
  ask({
    title: `Scale ${id}`,
    body: (
      <Input name="count" type="number" step={1} label="Instances" initial={instances} required />
    ),
    verb: "Scale",
    done: `Scaling ${id}`,
    forcible,
    run: (input, force) => scale(kind, id, Number(input("count")), force),
  });
}

export function askToSuspend(kind: Kind, id: string, verb: "Suspend" | "Stop"): void {
  ask({
    title: `${verb} ${id}?`,
    body: <p>All instances are stopped. The definition stays, and scaling up starts it again.</p>,
    verb,
    danger: true,
    done: `Stopping ${id}`,
    forcible,
    run: (_, force) => scale(kind, id, 0, force),
  });
}

export function askToRestart(id: string): void {
  const change = { id, method: "POST", url: `${urls.spec("app", id)}/restart` };
  ask({
    title: `Restart ${id}?`,
    body: <p>All instances are restarted, and the restart is verified as a deployment is.</p>,
    preview: () => consequencesOf(change),
    verb: "Restart",
    done: `Restarting ${id}`,
    forcible,
    run: (_, force) => deploy(change, force),
  });
}

export function askToPromote(id: string, deployment: string): void {
  ask({
    title: `Promote the canaries of ${id}?`,
    body: <p>The upgrade continues, and replaces all remaining instances.</p>,
    verb: "Promote",
    done: `Promoted ${id}`,
    run: () => send("POST", urls.promote(id)).then(() => watch({ id, deployment })),
  });
}

function askToRemove(url: string, id: string, consequence: string, next?: string): void {
  ask({
    title: `Destroy ${id}?`,
    body: <p>{consequence}</p>,
    verb: "Destroy",
    danger: true,
    done: `Destroying ${id}`,
    run: async () => {
      await deploy({ id, method: "DELETE", url }, true);
      navigate(next ?? links.group(parentOf(id)));
    },
  });
}

const KEPT_OF_APPS =
  "Named volumes stay. Persistent volumes are kept for a week, unless Marathon is set " +
  "otherwise; see 'mesos volume'. Nothing else can be brought back.";
const KEPT_OF_SERVICES = "Volumes, backups and secrets stay, and the next deployment finds them.";

export function askToDestroy(kind: Kind, id: string): void {
  const consequence = "Its instances are killed, and its definition is deleted.";
  askToRemove(urls.spec(kind, id), id, `${consequence} ${KEPT_OF_APPS}`);
}

export function askToDestroyService(id: string): void {
  const consequence =
    "The service is stopped and removed until its Compose file is deployed again.";
  const next = links.project(parentOf(id));
  askToRemove(urls.spec("app", id), id, `${consequence} ${KEPT_OF_SERVICES}`, next);
}

export function askToDestroyGroup(id: string, next?: string): void {
  const consequence = "Every app and pod in the group is deleted.";
  askToRemove(urls.group(id), id, `${consequence} ${KEPT_OF_APPS}`, next);
}

export function askToDestroyProject(id: string, next: string): void {
  const consequence = "All its services and jobs are removed, and its routes no longer answer.";
  askToRemove(urls.group(id), id, `${consequence} ${KEPT_OF_SERVICES}`, next);
}

export function askToScaleGroup(id: string): void {
  ask({
    title: `Scale ${id}`,
    body: (
      <Input
        name="factor"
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
    run: (input, force) => {
      const body = { scaleBy: Number(input("factor")) };
      return deploy({ id, method: "PUT", url: urls.group(id), body }, force);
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
