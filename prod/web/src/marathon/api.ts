/** What Marathon sends, and the URLs of its pages. */

import { HttpError, masterPage } from "../lib/http";
import { useLive } from "../lib/live";
import { HOME } from "../lib/programs";
import { href } from "../lib/route";
import { staleness } from "../ui/stale";
import { AppSummary } from "./answers";

export type Kind = NonNullable<AppSummary["kind"]>;

export type Counts = Pick<
  AppSummary,
  "instances" | "staged" | "running" | "healthy" | "unhealthy" | "unchecked"
>;

export interface Info {
  name: string;
  frameworkId?: string;
  trial?: boolean;
  marathon_config: { mesos_leader_ui_url?: string };
}

export interface Deployment {
  id: string;
  version: string;
  affectedApps: string[];
  affectedPods: string[];
}

/** The fields of a definition are passed through unless the UI shows them. */
export type Definition = Record<string, unknown>;

const encodeId = (id: string) => id.split("/").map(encodeURIComponent).join("/");

export const urls = {
  summaries: (id: string) => `v2/quorate/apps${id === "/" ? "" : encodeId(id)}`,
  project: (id: string) => `v2/quorate/projects${id === "/" ? "" : encodeId(id)}`,
  source: (id: string) => `v2/quorate/sources${id === "/" ? "" : encodeId(id)}`,
  group: (id: string) => `v2/groups${encodeId(id)}`,
  spec: (kind: Kind, id: string) => `v2/${kind}s${encodeId(id)}`,
  versions: (kind: Kind, id: string) =>
    `${urls.spec(kind, id)}${kind === "app" ? "/" : "::"}versions`,
  version: (kind: Kind, id: string, version: string) =>
    `${urls.versions(kind, id)}/${encodeURIComponent(version)}`,
  rollback: (id: string) => `v2/quorate/rollback${encodeId(id)}`,
  promote: (id: string) => `v2/quorate/promote${encodeId(id)}`,
  delay: (id: string) => `v2/queue${encodeId(id)}/delay`,
};

export const links = {
  app: (id: string, tab?: string) => href(["apps", id], { tab }),
  logs: (id: string, task: string) => href(["apps", id], { tab: "logs", task }),
  project: (id: string) => href(["projects", ...id.split("/").filter(Boolean)]),
  editProject: (id: string): string => `${links.project(id)}?edit=true`,
  volume: (name: string) => href(["volumes", ...name.split("/").filter(Boolean)]),
  edit: (id: string) => href(["apps", id, "edit"]),
  group: (id: string) => href(["apps"], { group: id === "/" ? "" : id }),
};

/** The groups that contain `id`, outermost first. */
export function crumbsOf(id: string): { label: string; href: string }[] {
  const names = id.split("/").slice(0, -1);
  return names.map((name, depth) => ({
    label: name || "Apps",
    href: links.group(names.slice(0, depth + 1).join("/")),
  }));
}

export const parentOf = (id: string) => id.slice(0, id.lastIndexOf("/"));

/** What leads to the page of an app: its project, or on Marathon's own port its groups. */
export function crumbsOfApp(id: string, ofService: boolean): { label: string; href: string }[] {
  const project = parentOf(id);
  if (!project || (HOME !== "master" && !ofService)) return crumbsOf(id);
  return [
    { label: "Projects", href: href(["projects"]) },
    { label: project.slice(1), href: links.project(project) },
  ];
}

/** This app deploys a project from its source. It belongs to the cluster, and is no service. */
export const followerOf = (project: string) => `${project}/source.follower`;
export const isFollower = (id = "") => id === followerOf(parentOf(id));

/** Whether the definition is that of a service of a Compose file. */
export function isService(definition: { labels?: unknown } | undefined): boolean {
  return !!(definition?.labels as Definition | undefined)?.QUORATE_COMPOSE_SERVICE;
}

export function useInfo(): { info?: Info; masterUrl?: string } {
  const info = useLive<Info>("v2/info", { gap: 3000 }).data;
  return { info, masterUrl: masterPage(info?.marathon_config.mesos_leader_ui_url) };
}

/** Without the members that Marathon adds to a definition. */
export function withoutVersion(definition: Definition): Definition {
  const own = Object.entries(definition).filter(([key]) => !/^version(Info)?$/.test(key));
  return Object.fromEntries(own);
}

interface Refusal {
  deployments?: unknown;
  /** Set by `reviewAndDeploy`. */
  warnings?: string;
}

const refusalOf = (error: HttpError) => (error.body ?? {}) as Refusal;

/** What the parameter `force` would override. */
export function obstacleOf(error: HttpError): string | undefined {
  if (error.hasCode("loses-data")) return error.message.replace(/^the/, "The");
  if (refusalOf(error).deployments === undefined) return undefined;
  return "A deployment is still in progress. Continuing cancels it.";
}

export function forcible(error: HttpError): string | undefined {
  return staleness(error) ?? obstacleOf(error) ?? refusalOf(error).warnings;
}
