/** The output of an app's or a project's instances, together or alone, and of those that have ended. */

import { useAttempts } from "../chronos/api";
import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { useParam } from "../lib/route";
import { kindText, PastEvent, useHistory } from "../ui/events";
import { MergedOutput, useMoment } from "../ui/merged_output";
import { Notice, Pending } from "../ui/parts";
import { isFollower, Kind } from "./api";
import { labelIn, useTasks } from "./tasks";

const ALL = "all";
/** Each task that is shown makes requests of its own, so a larger app opens with a group. */
const MAX_UNASKED = 200;
const GROUP_SIZE = 20;
/** How many ended tasks are read, and how many for a search or a period. */
const MAX_ENDED = { usual: 20, asked: 100 };

/** The ends of the tasks of `id` and of the runs of `jobs`, oldest first. */
function useEnds(id: string, jobs: string[]): PastEvent[] {
  const events = useHistory(id, true).data?.events ?? [];
  const own = events.filter(({ name }) => name === id || !isFollower(name));
  const names = jobs.map((job) => `job:${job}`);
  const runs = useHistory(names.length === 1 ? names[0] : "", true, names.length > 0).data?.events;
  const all = [...own, ...(runs ?? []).filter(({ name }) => names.includes(name))];
  return all.sort((a, b) => Date.parse(a.last) - Date.parse(b.last));
}

export function Logs({ id, kind, jobs }: { id: string; kind: Kind | "group"; jobs: string[] }) {
  const { data: tasks, error } = useTasks(kind, id);
  const history = useEnds(id, jobs);
  const attempts = useAttempts(jobs);
  const [asked, setChosen] = useParam("task");
  const [search] = useParam("q");
  const [since, until] = [useMoment("since"), useMoment("until")];
  if (!tasks) return <Pending error={error} />;
  const current = tasks.map(({ task, name, host, address }) => {
    const label = kind === "group" ? labelIn(id, task) : name;
    return { task, host, label, text: `${label} on ${address}` };
  });
  for (const { taskId: task, host, job, started, ended } of attempts) {
    const label = job.replace(/@.*/, "");
    if (started && !ended)
      current.push({ task, host, label, text: `${label} on ${hostName(host)}` });
  }
  const ended = history.map((event) => {
    const { taskId: task = "", name, hosts, last } = event;
    const label = /^job:([^@]*)/.exec(name)?.[1] ?? labelIn(id, task);
    const text = `${label} ${kindText(event)}, ${format.date(last)}`;
    return { task, host: hosts[0], label, text, ended: true, at: Date.parse(last) };
  });
  // A group of tasks is chosen by the index of its first one.
  const length = tasks.length > GROUP_SIZE ? Math.ceil(tasks.length / GROUP_SIZE) : 0;
  const groups = Array.from({ length }, (_, i) => ({
    task: String(i * GROUP_SIZE),
    text: `Instances ${i * GROUP_SIZE + 1} to ${Math.min((i + 1) * GROUP_SIZE, tasks.length)}`,
  }));
  const chosen = asked || (tasks.length > MAX_UNASKED ? "0" : ALL);
  const latestFirst = [...ended].reverse();
  const choices = [{ task: ALL, text: "All instances" }, ...groups, ...current, ...latestFirst];
  if (!choices.some(({ task }) => task === chosen)) {
    choices.push({ task: chosen, text: "An instance that has ended" });
  }
  // Those that have ended nearest to the period are the likeliest to have its lines.
  const moment = since ?? until ?? Date.now();
  const past = ended
    .filter(({ at }) => at >= (since ?? 0))
    .sort((a, b) => Math.abs(a.at - moment) - Math.abs(b.at - moment));
  const isAsked = !!(search || since || until);
  const read = past.slice(0, isAsked ? MAX_ENDED.asked : MAX_ENDED.usual);
  const some = /^\d+$/.test(chosen)
    ? current.slice(Number(chosen), Number(chosen) + GROUP_SIZE)
    : [{ task: chosen, label: "" }];
  return (
    <>
      {chosen === ALL && isAsked && read.length < past.length && (
        <Notice tone="idle" title={`This covers ${read.length} of ${past.length} ended instances`}>
          <p>Choose another period, or one instance, for the others.</p>
        </Notice>
      )}
      <MergedOutput key={chosen} sources={chosen === ALL ? [...current, ...read] : some}>
        <select
          class="instance"
          aria-label="Instance"
          value={chosen}
          onChange={(event) => setChosen(event.currentTarget.value)}
        >
          {choices.map(({ task, text }) => (
            <option value={task}>{text}</option>
          ))}
        </select>
      </MergedOutput>
    </>
  );
}
