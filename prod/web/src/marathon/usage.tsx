/** The CPUs and the memory that an app's instances really use. */

import { useMemo } from "preact/hooks";
import { useAttempts } from "../chronos/api";
import { appOfTask, seconds } from "../lib/format";
import { useEach } from "../lib/live";
import { useHistory } from "../ui/events";
import { taskUrl } from "../ui/merged_output";
import { Notice } from "../ui/parts";
import { RealUsage } from "../ui/real_usage";
import { Statistics, Usage, USAGE_INTERVAL_MS } from "../ui/usage";
import { Kind, links } from "./api";
import { labelIn, useTasks } from "./tasks";
import { HOUR_SECONDS, Sample, UsageHour } from "./usage_hour";

/** Each instance that is shown makes requests of its own. */
const MAX_SHOWN = 20;
const HISTORY_INTERVAL_MS = 10_000;
/** Each pair of a service and a host makes requests of its own. */
const MAX_PAIRS = 60;

interface Measured {
  id: string;
  name: string;
}

/**
 * One task of each service on each agent stands for all of its instances there. An ended task has
 * only its host, which may have several agents, so it must follow those that run.
 */
function sourcesOf(
  tasks: { task: string; host?: string; agent?: string; job?: string }[],
): string[] {
  const covered = new Set<string>();
  return tasks.flatMap(({ task, host, agent = host, job }) => {
    const app = job ?? appOfTask(task);
    if (covered.has(`${app} ${agent}`)) return [];
    covered.add(`${app} ${agent}`).add(`${app} ${host}`);
    return taskUrl(task, "service-usage");
  });
}

export function AppUsage({ kind, id, jobs }: { kind: Kind | "group"; id: string; jobs: string[] }) {
  // The containers of a pod's instance are measured together.
  const running = useTasks(kind, id).data?.filter(({ state }) => state === "TASK_RUNNING");
  const instances = running && [...new Map(running.map((row) => [row.instance, row])).values()];
  const shown = instances
    ?.slice(0, MAX_SHOWN)
    .map((row) => ({ id: row.task, name: `${labelIn(id, row.task)} on ${row.address}` }));
  const ends = useHistory(id, true).data?.events ?? [];
  const former = ends.map(({ taskId = "", hosts }) => ({ task: taskId, host: hosts[0] })).reverse();
  const runs = useAttempts(jobs)
    .filter(({ started }) => started)
    .map(({ taskId, host, job }) => ({ task: taskId, host, job }));
  const sources = instances && sourcesOf([...instances, ...former, ...runs]);
  const ended = ends
    .filter(({ last }) => (seconds(last) ?? 0) > Date.now() / 1000 - HOUR_SECONDS)
    .slice(-MAX_SHOWN)
    .map(({ taskId = "" }) => ({ id: taskId, name: "" }));
  const reading = (part: string) => (task: Measured) => ({ ...task, url: taskUrl(task.id, part) });
  const now = useEach<{ statistics: Statistics }, Measured>(
    shown?.map(reading("usage")),
    USAGE_INTERVAL_MS,
  );
  const past = useEach<{ history: Sample[] }>(
    shown && [...shown, ...ended].map(reading("usage-history")),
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
      {sources && sources.length > MAX_PAIRS && (
        <Notice tone="idle" title="These sums leave out some services or hosts">
          <p>
            <code>mesos stats</code> has all of them.
          </p>
        </Notice>
      )}
      <RealUsage sources={sources?.slice(0, MAX_PAIRS)} />
      <h2>The busiest instance of the last hour</h2>
      {error && (
        <Notice tone="warn" title="Some instances cannot be measured, and are left out">
          <p>{error.message}</p>
        </Notice>
      )}
      {instances && instances.length > MAX_SHOWN && (
        <Notice tone="idle" title={`These are ${MAX_SHOWN} of ${instances.length} instances`}>
          <p>The real usage above has the sum of all.</p>
        </Notice>
      )}
      <UsageHour instances={past.data?.map(({ history }) => history) ?? []} />
      <Usage title="Instances" heading="Instance" loaded={{ data }} />
    </>
  );
}
