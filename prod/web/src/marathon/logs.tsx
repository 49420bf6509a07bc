/** The output of an app's instances, together or alone, and of those that have ended. */

import * as format from "../lib/format";
import { useParam } from "../lib/route";
import { kindText, useHistory } from "../ui/events";
import { MergedOutput } from "../ui/merged_output";
import { Pending } from "../ui/parts";
import { Kind, Summary } from "./api";
import { useTasks } from "./tasks";

/** Each task that is shown makes requests of its own. */
const MAX_TOGETHER = 20;

export function Logs({ app, kind }: { app: Summary; kind: Kind }) {
  const { data: tasks, error } = useTasks(kind, app.id);
  const history = useHistory(app.id, true).data?.events ?? [];
  const [chosen, setChosen] = useParam("task", "0");
  if (!tasks) return <Pending error={error} />;
  const current = tasks.map(({ task, name, address }) => ({ task, label: `${name} ${address}` }));
  const ended = [...history].reverse().map((event) => ({
    task: event.taskId ?? "",
    label: `${format.shortId(event.taskId ?? "")} ${kindText(event)}, ${format.date(event.last)}`,
  }));
  // A group of tasks is chosen by the index of its first one.
  const groups = Array.from({ length: Math.ceil(tasks.length / MAX_TOGETHER) || 1 }, (_, i) => {
    const first = i * MAX_TOGETHER;
    const range = `Instances ${first + 1} to ${Math.min(first + MAX_TOGETHER, tasks.length)}`;
    return { task: String(first), label: tasks.length > MAX_TOGETHER ? range : "All instances" };
  });
  const choices = [...groups, ...current, ...ended];
  if (!choices.some(({ task }) => task === chosen)) {
    choices.push({ task: chosen, label: "An instance that has ended" });
  }
  // An app that keeps crashing has no instance most of the time.
  const all = current.length > 0 ? current : ended.slice(0, 1);
  const sources = /^\d+$/.test(chosen)
    ? all.slice(Number(chosen), Number(chosen) + MAX_TOGETHER)
    : [{ task: chosen, label: "" }];
  return (
    <MergedOutput key={chosen} sources={sources}>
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
