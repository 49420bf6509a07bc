/** What the master sends, and the URLs of its pages. */

import { send, withQuery } from "../lib/http";
import { href } from "../lib/route";

export const RESOURCES = { cpus: "CPUs", mem: "Memory", disk: "Disk", gpus: "GPUs" };
export type ResourceName = keyof typeof RESOURCES;
export const RESOURCE_NAMES = Object.keys(RESOURCES) as ResourceName[];
export type Amounts = Record<ResourceName, number>;
export type Usage<T> = Record<"total" | "used" | "offered", T>;

export interface Summary {
  cluster: string;
  version: string;
  now: number;
  elected?: number;
  resources: Record<ResourceName, Usage<number>>;
}

export interface History {
  times: number[];
  resources: Record<ResourceName, Usage<number[]>>;
}

export interface Member {
  id: string;
  address: string;
  leads: boolean;
  votes: boolean;
  state: string;
  silent_seconds?: number;
  learned_upto: number;
}

export interface Quorum {
  status: string;
  leader?: { address: string; hostname: string; version: string; epoch?: number };
  cluster_id: string;
  voters: number;
  quorum: number;
  tolerates?: number;
  masters: Member[];
  problems: { severity: string; master: string; what: string; remedy: string }[];
}

export type AgentRow = Amounts &
  Record<`${ResourceName}_${"used" | "offered"}`, number> &
  Record<"id" | "hostname" | "address" | "state" | "attributes", string> & {
    since: number | null;
    tasks: number;
  };

export type FrameworkRow = Amounts &
  Record<"id" | "name" | "state" | "roles" | "user" | "webui_url", string> &
  Record<"tasks" | "offers" | "share", number> & { since: number | null };

/** What tasks and offers have in common. */
export type PlacedRow = Amounts &
  Record<"id" | "framework_id" | "framework" | "agent_id" | "hostname" | "role", string>;

export type TaskRow = PlacedRow &
  Record<"name" | "state" | "health" | "message", string> &
  Record<"started" | "updated", number | null>;

export interface Id {
  value: string;
}

export interface Labels {
  labels?: { key: string; value?: string }[];
}

export interface Resource {
  name: string;
  scalar?: { value: number };
  ranges?: { range?: { begin: number; end: number }[] };
  set?: { item?: string[] };
  reservations?: { type: string; role: string; principal?: string }[];
  disk?: { persistence?: { id: string } };
}

export interface Unavailability {
  start: { nanoseconds: number };
  duration?: { nanoseconds: number };
}

export function labelTexts(labels: Labels | undefined): string[] {
  return (labels?.labels ?? []).map(({ key, value }) => (value ? `${key}=${value}` : key));
}

/** Sends a call of the v1 operator API: call("TEARDOWN", {framework_id}). */
export function call(type: string, body: object, ifVersion?: string): Promise<void> {
  return send("POST", withQuery("api/v1", { ifVersion }), { type, [type.toLowerCase()]: body });
}

/** A request that the master passes on to the agent. */
export function onAgent(agent: string, endpoint: string, params = {}): string {
  return withQuery(`ui/agent/${endpoint}`, { agent_id: agent, ...params });
}

/** The URLs from which a FileViewer reads and downloads a file on an agent. */
export function fileUrls(agent: string, path: string): { source: string; download: string } {
  return {
    source: onAgent(agent, "files/read", { path, rotated: true }),
    download: onAgent(agent, "files/download", { path }),
  };
}

export const links = {
  agent: (id: string) => href(["agents", id]),
  framework: (id: string) => href(["frameworks", id]),
  task: (framework: string, id: string) => href(["tasks", framework, id]),
  sandbox: (framework: string, id: string) => href(["tasks", framework, id, "sandbox"]),
};
