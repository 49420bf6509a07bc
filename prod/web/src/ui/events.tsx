/** The lasting history of Marathon or Chronos, as a timeline. */

import * as format from "../lib/format";
import { withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { href, useParam } from "../lib/route";
import "../style/events.css";
import { MergedOutput } from "./merged_output";
import { Card, Empty, Page, Pending, Search, Status, Tabs, Tone } from "./parts";

/** An event and its repeats. */
export interface PastEvent {
  id: number;
  name: string;
  kind: string;
  message: string;
  count: number;
  first: string;
  last: string;
  hosts: string[];
  by?: string;
  taskId?: string;
}

const MAX_ENDED_TASKS = 300;

const TONES: [Tone, string][] = [
  ["bad", "failed lost not-deployed out-of-memory unhealthy"],
  ["warn", "check-failed missed rolled-back suspended unreachable"],
  ["busy", "changed created deleted moving requested scaled"],
  ["good", "deployed finished returned started transferred"],
];

const toneOf = ({ kind }: PastEvent) =>
  TONES.find(([, kinds]) => kinds.split(" ").includes(kind))?.[0] ?? "idle";
const isProblem = (event: PastEvent) => ["bad", "warn"].includes(toneOf(event));
export const kindText = ({ kind }: PastEvent) => kind.replaceAll("-", " ");

/** The events are oldest first. With `tasks`, each one is the end of one task. */
export function useHistory(name?: string, tasks?: true) {
  return useLive<{ events: PastEvent[]; omitted: number }>(
    withQuery("quorate/history", { name, tasks, limit: tasks && MAX_ENDED_TASKS }),
    { gap: 1000, every: 10_000 },
  );
}

function Item({ event, named }: { event: PastEvent; named: boolean }) {
  const notes = [
    event.by && `by ${event.by}`,
    event.hosts.length > 0 && `on ${event.hosts.join(", ")}`,
    event.count > 1 && `${format.number(event.count)} times since ${format.date(event.first)}`,
  ];
  return (
    <li>
      <time dateTime={event.last}>{format.date(event.last)}</time>
      <Status state={kindText(event)} tone={toneOf(event)} />
      <div>
        {named && <a href={href(["events"], { name: event.name })}>{event.name}</a>} {event.message}{" "}
        <div class="muted">{notes.filter(Boolean).join(" · ")}</div>
      </div>
      {event.taskId && <a href={href(["events", event.taskId], { name: event.name })}>Output</a>}
    </li>
  );
}

/** Without a `name`, it has all that the user may see. */
export function Events({ name, title }: { name?: string; title?: string }) {
  const { data, error } = useHistory(name);
  const [show, setShow] = useParam("events.show", "all");
  const [search, setSearch] = useParam("events.q");
  const found = (data?.events ?? []).filter((event) =>
    [event.name, kindText(event), event.message, event.by, ...event.hosts]
      .join(" ")
      .toLowerCase()
      .includes(search.toLowerCase()),
  );
  const problems = found.filter(isProblem);
  const shown = (show === "problems" ? problems : found).reverse();
  const tabs = [
    { value: "all", label: "All", count: found.length },
    { value: "problems", label: "Problems", count: problems.length },
  ];
  const tools = (
    <>
      <Tabs label="Kind" tabs={tabs} value={show} onChange={setShow} />
      <Search label="Filter events" value={search} onChange={setSearch} />
    </>
  );
  return (
    <Card title={title} tools={tools}>
      {!data ? (
        <Pending error={error} />
      ) : shown.length === 0 ? (
        <Empty title="No such events">Deployments, exits and lost hosts are listed here.</Empty>
      ) : (
        <ol class="events" aria-label="Events, latest first">
          {shown.map((event) => (
            <Item key={event.id} event={event} named={event.name !== name} />
          ))}
        </ol>
      )}
      {!!data?.omitted && (
        <p class="padded muted">
          This leaves out {format.plural(data.omitted, "earlier event")}. Choose a name for more.
        </p>
      )}
    </Card>
  );
}

/** With a `task`, its output. That works after its app or job was deleted too. */
export function EventsPage({ task }: { task?: string }) {
  const [name] = useParam("name");
  const crumbs = [{ label: "Events", href: href(["events"]) }];
  if (!task) {
    return (
      <Page title={name || "Events"} crumbs={name ? crumbs : undefined}>
        <Events name={name} />
      </Page>
    );
  }
  if (name) crumbs.push({ label: name, href: href(["events"], { name }) });
  return (
    <Page title={`Output of ${format.shortId(task)}`} crumbs={crumbs}>
      <MergedOutput key={task} sources={[{ task, label: "" }]} />
    </Page>
  );
}
