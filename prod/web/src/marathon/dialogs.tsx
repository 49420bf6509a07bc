/** The changes that can be made to an app, a pod or a group. */

import { get, send, withQuery } from "../lib/http";
import { navigate } from "../lib/route";
import { ask } from "../ui/actions";
import { Input } from "../ui/fields";
import { Definition, forcible, Kind, links, urls, withoutVersion } from "./api";
import { deploy, reviewAndDeploy, watch } from "./changes";

const parentOf = (id: string) => id.slice(0, id.lastIndexOf("/"));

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

export function askToSuspend(kind: Kind, id: string): void {
  ask({
    title: `Suspend ${id}?`,
    body: <p>All instances are stopped. The definition stays, and scaling up starts it again.</p>,
    verb: "Suspend",
    danger: true,
    done: `Suspending ${id}`,
    forcible,
    run: (_, force) => scale(kind, id, 0, force),
  });
}

export function askToRestart(id: string): void {
  ask({
    title: `Restart ${id}?`,
    body: (
      <p>
        All instances are replaced, as fast as the app's upgrade strategy allows. An app with a
        volume, or a Compose service with one replica, is down while it restarts.
      </p>
    ),
    verb: "Restart",
    done: `Restarting ${id}`,
    forcible,
    run: (_, force) =>
      deploy({ id, method: "POST", url: `${urls.spec("app", id)}/restart` }, force),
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
    body: (
      <p>
        {consequence} Named volumes stay. Persistent volumes are kept for a week, unless Marathon is
        set otherwise; see <code>mesos volume</code>. Nothing else can be brought back.
      </p>
    ),
    verb: "Destroy",
    danger: true,
    done: `Destroying ${id}`,
    run: async () => {
      await deploy({ id, method: "DELETE", url }, true);
      navigate(next ?? links.group(parentOf(id)));
    },
  });
}

export function askToDestroy(kind: Kind, id: string): void {
  const consequence = "Its instances are killed, and its definition is deleted.";
  askToRemove(urls.spec(kind, id), id, consequence);
}

export function askToDestroyGroup(id: string, next?: string): void {
  const consequence = "Every app and pod in the group is deleted.";
  askToRemove(urls.group(id), id, consequence, next);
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
        Marathon starts a replacement for <code>{instance}</code>.
      </p>
    ),
    verb: "Kill",
    danger: true,
    done: "Killing the instance",
    run: () => send("DELETE", `${instances}/${encodeURIComponent(instance)}`),
  });
}
