/** The output of an app's or a project's instances, together or alone, and of those that have ended. */

import * as format from "../lib/format";
import { useParam } from "../lib/route";
import { kindText, useHistory } from "../ui/events";
import { MergedOutput } from "../ui/merged_output";
import { Pending } from "../ui/parts";
import { Kind } from "./api";
import { labelIn, useTasks } from "./tasks";

const ALL = "all";
/** Each task that is shown makes requests of its own, so a larger app opens with a group. */
const MAX_UNASKED = 200;
const GROUP_SIZE = 20;

export function Logs({ id, kind }: { id: string; kind: Kind | "group" }) {
  const { data: tasks, error } = useTasks(kind, id);
  const history = useHistory(id, true).data?.events ?? [];
  const [asked, setChosen] = useParam("task");
  if (!tasks) return <Pending error={error} />;
  const current = tasks.map(({ task, name, address }) => ({
    task,
    label: kind === "group" ? labelIn(id, task) : `${name} ${address}`,
  }));
  const ended = [...history].reverse().map((event) => ({
    task: event.taskId ?? "",
    label: `${labelIn(id, event.taskId ?? "")} ${kindText(event)}, ${format.date(event.last)}`,
  }));
  // A group of tasks is chosen by the index of its first one.
  const length = tasks.length > GROUP_SIZE ? Math.ceil(tasks.length / GROUP_SIZE) : 0;
  const groups = Array.from({ length }, (_, i) => ({
    task: String(i * GROUP_SIZE),
    label: `Instances ${i * GROUP_SIZE + 1} to ${Math.min((i + 1) * GROUP_SIZE, tasks.length)}`,
  }));
  const chosen = asked || (tasks.length > MAX_UNASKED ? "0" : ALL);
  const choices = [{ task: ALL, label: "All instances" }, ...groups, ...current, ...ended];
  if (!choices.some(({ task }) => task === chosen)) {
    choices.push({ task: chosen, label: "An instance that has ended" });
  }
  // An app that keeps crashing has no instance most of the time.
  const all = [...current];
  const shown = new Set(current.map(({ task }) => format.appOfTask(task)));
  for (const last of ended) {
    if (!shown.has(format.appOfTask(last.task))) all.push(last);
    shown.add(format.appOfTask(last.task));
  }
  const some = /^\d+$/.test(chosen)
    ? all.slice(Number(chosen), Number(chosen) + GROUP_SIZE)
    : [{ task: chosen, label: "" }];
  return (
    <MergedOutput key={chosen} sources={chosen === ALL ? all : some}>
      <select
        class="instance"
        aria-label="Instance"
        value={chosen}
        onChange={(event) => setChosen(event.currentTarget.value)}
      >
        {choices.map(({ task, label }) => (
          <option value={task}>{label}</option>
        ))}
      </select>
    </MergedOutput>
  );
}
