/** What Chronos sends, and the URLs of its pages. */

import { masterPage, open, withQuery } from "../lib/http";
import { useEach, useLive } from "../lib/live";
import { href } from "../lib/route";

export const API = "v1/scheduler";

export interface Summary {
  name: string;
  /** "success", "failure" or "fresh". */
  status: string;
  /** "idle", "queued" or "N running". */
  state: string;
  schedule: string;
  cron: string;
  parents: string[];
  disabled: boolean;
  nextRun: string;
  /** The outcomes of the latest runs, newest first. */
  recent: string[];
}

export interface Job {
  name?: string;
  description?: string;
  command?: string;
  schedule?: string;
  cron?: string;
  scheduleTimeZone?: string;
  parents?: string[];
  epsilon?: string;
  owner?: string;
  runAsUser?: string;
  disabled?: boolean;
  concurrent?: boolean;
  retries?: number;
  maxCompletionTime?: number;
  cpus?: number;
  mem?: number;
  disk?: number;
  container?: { image?: string };
  environmentVariables?: { name: string; value?: string; secret?: string }[];
  constraints?: string[][];
  successCount?: number;
  errorCount?: number;
  /** For `ifVersion`. */
  stamp?: string;
}

export interface Attempt {
  taskId: string;
  agentId: string;
  host: string;
  state: string;
  message: string;
  launched: string;
  started: string;
  ended: string;
  sandbox: { path: string };
}

export interface Run {
  number: number;
  trigger: string;
  due: string;
  /** Set if the entry stands for several due times that were all missed. */
  count?: number;
  outcome: string;
  reason: string;
  ended: string;
  attempts: Attempt[];
}

export interface Info {
  cluster: string;
  subscribed: boolean;
  frameworkId: string;
  masterUrl?: string;
  trial?: boolean;
}

export const jobUrl = (name: string) => `${API}/job/${encodeURIComponent(name)}`;
export const stampedJobUrl = (name: string) => `${jobUrl(name)}?embed=stamp`;
export const jobLink = (name: string) => href(["jobs", name]);

/** The service whose schedule makes this job: "/shop/report" for "report@shop". */
export function serviceOfJob(name: string): string | undefined {
  return name.includes("@") ? `/${name.split("@").reverse().join("/")}` : undefined;
}

export function useSummaries() {
  const { data, error } = useLive<{ jobs: Summary[] }>(`${API}/jobs/summary?recent=12`, {
    gap: 500,
  });
  return { data: data?.jobs, error };
}

/** The tasks of the runs of these jobs that Chronos still lists, newest first. */
export function useAttempts(jobs: string[]): (Attempt & { job: string })[] {
  const lists = useEach<{ runs: Run[] }, { job: string }>(
    jobs.length > 0 ? jobs.map((job) => ({ job, url: `${jobUrl(job)}/runs` })) : undefined,
    3000,
  );
  return (lists.data ?? []).flatMap(({ job, runs }) =>
    runs.flatMap(({ attempts }) => attempts.map((attempt) => ({ ...attempt, job }))),
  );
}

export function useInfo(): Info | undefined {
  const info = useLive<Info>(`${API}/info`, { every: 5000, gap: 3000 }).data;
  return info && { ...info, masterUrl: masterPage(info.masterUrl) };
}

/** Returns the warnings of Chronos. */
export async function saveJob(job: Job, ifVersion: string | undefined): Promise<string[]> {
  const target = `${API}/${job.parents?.length ? "dependency" : "iso8601"}`;
  const { headers } = await open(withQuery(target, { ifVersion }), {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(job),
  });
  const warnings = (headers.get("Warning") ?? "").matchAll(/299 - "((?:[^"\\]|\\.)*)"/g);
  return [...warnings].map(([, text = ""]) => text.replace(/\\(["\\])/g, "$1"));
}

/** What the job is doing, or else how its last run ended. */
export function statusOf(job: Summary): string {
  if (job.state.endsWith("running")) return "running";
  if (job.state === "queued") return "queued";
  if (job.disabled) return "disabled";
  return job.recent[0] ?? "new";
}
