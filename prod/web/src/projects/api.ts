/** Marathon's summaries of projects. */

import { Params, withQuery } from "../lib/http";
import { Loaded, useLive } from "../lib/live";
import { ProjectSummary, ProjectSummaryList, ServiceSummary } from "../marathon/answers";
import { isFollower, urls } from "../marathon/api";
import { Tone, toneOf } from "../ui/parts";

export interface Route {
  label: string;
  kind: string;
  host?: string;
  url?: string;
}

/** The app that deploys a project from its source is not one of its services. */
function withoutFollower(project: ProjectSummary): ProjectSummary {
  const follower = project.services.find(({ id }) => isFollower(id));
  if (!follower) return project;
  return {
    ...project,
    kind: "project",
    services: project.services.filter((service) => service !== follower),
    serviceCount: project.serviceCount - 1,
    instances: project.instances - follower.instances,
    available: project.available - Math.min(follower.available, follower.instances),
  };
}

export function useProjects(id: string, params?: Params): Loaded<ProjectSummaryList> {
  const target = withQuery(urls.project(id), { view: "summary", ...params });
  const loaded = useLive<ProjectSummaryList>(target, {
    every: 3000,
    gap: 500,
    keep: true,
  });
  const data = loaded.data && { ...loaded.data, rows: loaded.data.rows.map(withoutFollower) };
  return { ...loaded, data };
}

/** The last part of an ID or of an image's name, without a digest. */
export const baseName = (id: string) => id.slice(id.lastIndexOf("/") + 1).replace(/@sha256:.*/, "");

/** A built image has the name of its service, which would say nothing beside that service. */
export const imageName = (image: string) =>
  image.startsWith("built.internal/") ? "built" : baseName(image);

export function stateOf({ status, available, instances, deploymentId, verdict }: ServiceSummary): {
  state: string;
  tone: Tone;
} {
  if (available < instances && !deploymentId) {
    return available === 0 ? { state: "Down", tone: "bad" } : { state: "Degraded", tone: "warn" };
  }
  if (verdict?.state === "failed" && !deploymentId) return { state: "Failed", tone: "bad" };
  return { state: status === "Suspended" ? "Stopped" : status, tone: toneOf(status) };
}

/** A project of which nothing serves is more than degraded. */
export function stateOfProject({ status, available, startable }: ProjectSummary): {
  state: string;
  tone?: Tone;
} {
  if (status === "Running" && startable) return { state: "Partly stopped", tone: "warn" };
  return status === "Degraded" && available === 0
    ? { state: "Down", tone: "bad" }
    : { state: status };
}

export function routesOf({ routes = [] }: ServiceSummary): Route[] {
  return routes.flatMap(({ hosts, paths, https, port }): Route[] => {
    if (!hosts) return port ? [{ label: `Port ${port}`, kind: "Published" }] : [];
    const scheme = https ? "https" : "http";
    const path = paths?.split(/[, ]/)[0] ?? "";
    return hosts.split(/[, ]+/).map((host) => ({
      host,
      label: host + path,
      kind: scheme.toUpperCase(),
      url: /^[\w.-]+(\/|$)/.test(host + path) ? `${scheme}://${host}${path}` : undefined,
    }));
  });
}

/** The names under which the masters list the project's problems. */
export function subjectsOf({ id, services }: ProjectSummary): string[] {
  return [id, ...services.flatMap(routesOf).flatMap(({ host }) => host ?? [])];
}
