/** The lasting history of Marathon, Chronos and the masters, as one timeline. */

import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { href, useParam } from "../lib/route";
import { isFollower } from "../marathon/api";
import "../style/events.css";
import { MergedOutput } from "./merged_output";
import { Blank, Card, Empty, Page, Pending, Search, Seen, Status, Tabs, Tone } from "./parts";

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
const subjectText = (name: string) => name.replace(/(?<=^host:).*/, hostName);
export const kindText = ({ kind }: PastEvent) => kind.replaceAll("-", " ");

/** The events are oldest first. With `tasks`, each one is the end of one task. */
export function useHistory(name = "", tasks?: true, enabled = true) {
  const useSource = (path: string, wanted: boolean) =>
    useLive<{ events: PastEvent[]; omitted: number }>(
      wanted && enabled
        ? withQuery(path, { name, tasks, limit: tasks && MAX_ENDED_TASKS })
        : undefined,
      { gap: 1000, every: 10_000 },
    );
  const [ofApp, ofJob] = [name.startsWith("/"), name.startsWith("job:")];
  const sources = [
    useSource("marathon/quorate/history", !ofJob),
    useSource("chronos/quorate/history", !ofApp),
    useSource("ui/changes", !ofApp && !ofJob),
  ];
  const lists = sources.flatMap(({ data }) => data ?? []);
  const errors = sources.flatMap(({ error }) => error ?? []);
  if (lists.length === 0) return { error: errors[0] };
  const events = lists
    .flatMap((list) => list.events)
    .filter((event) => event.name === name || !isFollower(event.name));
  if (lists.length > 1) events.sort((a, b) => Date.parse(a.last) - Date.parse(b.last));
  return {
    data: { events, omitted: lists.reduce((sum, list) => sum + list.omitted, 0) },
    error: errors.find((error) => error.transient && !error.absent),
  };
}

function Item({ event, named }: { event: PastEvent; named: boolean }) {
  const notes = [
    event.by && `by ${event.by}`,
    event.hosts.length > 0 && `on ${event.hosts.map(hostName).join(", ")}`,
    event.count > 1 && `${format.number(event.count)} times since ${format.date(event.first)}`,
  ];
  return (
    <li>
      <time dateTime={event.last}>{format.date(event.last)}</time>
      <Status state={kindText(event)} tone={toneOf(event)} past />
      <div>
        {named && <a href={href(["events"], { name: event.name })}>{subjectText(event.name)}</a>}{" "}
        {event.message} <div class="muted">{notes.filter(Boolean).join(" · ")}</div>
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
    [
      event.name,
      subjectText(event.name),
      kindText(event),
      event.message,
      event.by,
      ...event.hosts,
      ...event.hosts.map(hostName),
    ]
      .join(" ")
      .toLowerCase()
      .includes(search.toLowerCase()),
  );
  const problems = found.filter(isProblem);
  const shown = (show === "problems" ? problems : found).reverse();
  const tabs = [
    { value: "all", label: "All", count: data && found.length },
    { value: "problems", label: "Problems", count: data && problems.length },
  ];
  const tools = (
    <>
      <Tabs label="Kind" tabs={tabs} value={show} onChange={setShow} />
      <Search label="Filter events" value={search} onChange={setSearch} />
    </>
  );
  return (
    <Card title={title} tools={tools}>
      {data && error && <p class="padded error">Some events may be missing. {error.message}</p>}
      {!data ? (
        <Pending error={error} />
      ) : data.events.length === 0 ? (
        <Seen doubt={error}>
          <Empty title="No events">Deployments, exits and lost hosts are listed here.</Empty>
        </Seen>
      ) : shown.length === 0 ? (
        <Blank title="No such events">Change the filter to see other events.</Blank>
      ) : (
        <ol class="events" aria-label="Events, latest first">
          {shown.map((event) => (
            <Item
              key={`${event.name} ${event.id} ${event.first}`}
              event={event}
              named={event.name !== name}
            />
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
      <Page title={subjectText(name) || "Events"} crumbs={name ? crumbs : undefined}>
        <Events name={name} />
      </Page>
    );
  }
  if (name) crumbs.push({ label: name, href: href(["events"], { name }) });
  // The ID of a job's task has no short form.
  const subject = name.startsWith("job:") ? `a run of ${name.slice(4)}` : format.shortId(task);
  return (
    <Page title={`Output of ${subject}`} crumbs={crumbs}>
      <MergedOutput key={task} sources={[{ task, label: "" }]} />
    </Page>
  );
}
