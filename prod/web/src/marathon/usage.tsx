/** The CPUs and the memory that an app's instances really use. */

import { useEffect, useMemo, useState } from "preact/hooks";
import { appOfTask, seconds } from "../lib/format";
import { get, toError } from "../lib/http";
import { Loaded } from "../lib/live";
import { useHistory } from "../ui/events";
import { taskUrl } from "../ui/output";
import { Notice } from "../ui/parts";
import { Statistics, Usage, USAGE_INTERVAL_MS } from "../ui/usage";
import { Kind, links } from "./api";
import { labelIn, useTasks } from "./tasks";
import { HOUR_SECONDS, Sample, UsageHour } from "./usage_hour";

/** Each instance that is shown makes requests of its own. */
const MAX_SHOWN = 20;
const HISTORY_INTERVAL_MS = 10_000;

interface Measured {
  id: string;
  name: string;
}

async function read<T>(tasks: Measured[], part: string): Promise<Loaded<(Measured & T)[]>> {
  const results = await Promise.allSettled(
    tasks.map(async (task) => ({ ...task, ...(await get<T>(taskUrl(task.id, part))) })),
  );
  const data = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
  // An instance that has just started or ended answers 404.
  const error = results
    .flatMap((result) => (result.status === "rejected" ? [toError(result.reason)] : []))
    .find(({ status }) => status !== 404);
  return { data, error };
}

/** Keeps reading `part` of each task. */
function useEach<T>(tasks: Measured[] | undefined, part: string, intervalMs: number) {
  const wanted = JSON.stringify(tasks ?? null);
  const [loaded, setLoaded] = useState<Loaded<(Measured & T)[]>>({});
  useEffect(() => {
    const rows = JSON.parse(wanted) as Measured[] | null;
    let active = true;
    const poll = async (polled: Measured[]) => {
      while (active) {
        const next = document.hidden ? undefined : await read<T>(polled, part);
        if (active && next) setLoaded(next);
        await new Promise((resolve) => setTimeout(resolve, intervalMs));
      }
    };
    if (rows) void poll(rows);
    return () => {
      active = false;
    };
  }, [wanted, part, intervalMs]);
  return loaded;
}

export function AppUsage({ kind, id }: { kind: Kind | "group"; id: string }) {
  // The containers of a pod's instance are measured together.
  const running = useTasks(kind, id).data?.filter(({ state }) => state === "TASK_RUNNING");
  const instances = running && [...new Map(running.map((row) => [row.instance, row])).values()];
  const shown = instances
    ?.slice(0, MAX_SHOWN)
    .map((row) => ({ id: row.task, name: `${labelIn(id, row.task)} on ${row.address}` }));
  const ended = (useHistory(id, true).data?.events ?? [])
    .filter(({ last }) => (seconds(last) ?? 0) > Date.now() / 1000 - HOUR_SECONDS)
    .slice(-MAX_SHOWN)
    .map(({ taskId = "" }) => ({ id: taskId, name: "" }));
  const now = useEach<{ statistics: Statistics }>(shown, "usage", USAGE_INTERVAL_MS);
  const past = useEach<{ history: Sample[] }>(
    shown && [...shown, ...ended],
    "usage-history",
    HISTORY_INTERVAL_MS,
  );
  const data = useMemo(
    () =>
      now.data?.map((reading) => ({
        ...reading,
        link: links.logs(appOfTask(reading.id) ?? id, reading.id),
      })),
    [now.data, id],
  );
  const error = now.error ?? past.error;
  return (
    <>
      {error && (
        <Notice tone="warn" title="Some instances cannot be measured, and are left out">
          <p>{error.message}</p>
        </Notice>
      )}
      {instances && instances.length > MAX_SHOWN && (
        <Notice tone="idle" title={`These are ${MAX_SHOWN} of ${instances.length} instances`}>
          <p>The agents' Prometheus metrics have the sum of all.</p>
        </Notice>
      )}
      <Usage
        title="Instances"
        heading="Instance"
        loaded={{ data }}
        charts={<UsageHour instances={past.data?.map(({ history }) => history) ?? []} />}
      />
    </>
  );
}
