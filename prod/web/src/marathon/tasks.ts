/** The tasks of an app or a pod, in one form for both. */

import { appOfTask, shortId } from "../lib/format";
import { hostName } from "../lib/hosts";
import { Loaded, useLive } from "../lib/live";
import { isFollower, Kind, urls } from "./api";

interface AppTask {
  id: string;
  host: string;
  slaveId: string;
  ports: number[];
  state: string;
  stagedAt?: string;
  version: string;
  /** The image has no health check, so a result says only that the task runs. */
  unchecked?: boolean;
  healthCheckResults?: { alive: boolean; lastFailureCause?: string }[];
}

interface PodInstance {
  id: string;
  agentId: string;
  agentHostname: string;
  statusSince: string;
  specReference: string;
  containers: {
    name: string;
    containerId: string;
    status: string;
    conditions: { name: string; value: string }[];
    endpoints: { allocatedHostPort?: number }[];
  }[];
}

/** One Mesos task: an instance of an app, or a container of a pod's instance. */
export interface TaskRow {
  instance: string;
  task: string;
  name: string;
  state: string;
  health: string;
  cause?: string;
  agent: string;
  host: string;
  address: string;
  since?: string;
  version: string;
}

const healthOf = (results: boolean[]) =>
  results.length === 0 ? "" : results.every(Boolean) ? "healthy" : "unhealthy";
const addressOf = (host: string, ports: number[]) =>
  ports.length === 0 ? hostName(host) : `${hostName(host)}:${ports.join(", ")}`;

function appRow(task: AppTask): TaskRow {
  const results = task.unchecked ? [] : (task.healthCheckResults ?? []);
  return {
    instance: task.id,
    task: task.id,
    name: shortId(task.id),
    state: task.state,
    health: healthOf(results.map((result) => result.alive)),
    cause: results.find((result) => !result.alive)?.lastFailureCause,
    agent: task.slaveId,
    host: task.host,
    address: addressOf(task.host, task.ports),
    since: task.stagedAt,
    version: task.version,
  };
}

function podRows(instance: PodInstance): TaskRow[] {
  return instance.containers.map((container) => ({
    instance: instance.id,
    task: container.containerId,
    name: `${shortId(instance.id)} ${container.name}`,
    state: container.status,
    health: healthOf(container.conditions.map((condition) => condition.value === "true")),
    agent: instance.agentId,
    host: instance.agentHostname,
    address: addressOf(
      instance.agentHostname,
      container.endpoints.flatMap((endpoint) => endpoint.allocatedHostPort ?? []),
    ),
    since: instance.statusSince,
    version: instance.specReference.split("::versions/")[1] ?? "",
  }));
}

/** "web 1a2b3c4d" in the group "/shop", and only the second word in the app itself. */
export function labelIn(id: string, task: string): string {
  return `${appOfTask(task)?.slice(id.length + 1) ?? ""} ${shortId(task)}`.trim();
}

/** A group has the tasks of its apps, but not those of its pods. */
export function useTasks(kind: Kind | "group", id: string): Loaded<TaskRow[]> {
  const url =
    kind === "group"
      ? `${urls.spec("app", id)}/*/tasks`
      : `${urls.spec(kind, id)}${kind === "app" ? "/tasks" : "::status"}`;
  const { data, error } = useLive<{ tasks?: AppTask[]; instances?: PodInstance[] }>(url);
  const tasks = data?.tasks?.filter((task) => kind !== "group" || !isFollower(appOfTask(task.id)));
  return { data: tasks?.map(appRow) ?? data?.instances?.flatMap(podRows), error };
}
