/** Small building blocks that all pages share. */

import { ComponentChildren, createContext } from "preact";
import { useContext, useMemo } from "preact/hooks";
import * as format from "../lib/format";
import { HttpError } from "../lib/http";
import { Loaded } from "../lib/live";
import { Need, useExtent } from "../lib/rights";
import { Store, useStore } from "../lib/store";
import { useTitle } from "../lib/title";
import { Icon, IconName } from "./icons";

export type Tone = "good" | "busy" | "warn" | "bad" | "idle";
export interface Children {
  children?: ComponentChildren;
}

const TONES: Record<Tone, string> = {
  good: "active healthy ok running scheduled stable succeeded success",
  busy: "canary deploying draining killing queued recovering staging starting stopping",
  warn: "behind deactivated degraded delayed disconnected interrupted missed retrying unreachable waiting",
  bad: "dropped error failed failure lost missing unavailable unhealthy unsupported",
  idle: "",
};

export function toneOf(state: string): Tone {
  const word = format.sentence(state).toLowerCase();
  const tones = Object.keys(TONES) as Tone[];
  return tones.find((tone) => TONES[tone].split(" ").includes(word)) ?? "idle";
}

/**
 * What a view can tell. With `doubt`, its data is missing or out of date. With `partial`, the
 * server leaves out what the user may not see. Status, Notice, Empty and Button follow it.
 */
export const Sight = createContext<{ doubt?: HttpError; partial?: boolean }>({});

export function Seen(props: Children & { doubt?: HttpError; partial?: boolean }) {
  const outer = useContext(Sight);
  const [doubt, partial] = [outer.doubt ?? props.doubt, props.partial ?? outer.partial];
  const sight = useMemo(() => ({ doubt, partial }), [doubt, partial]);
  return <Sight.Provider value={sight}>{props.children}</Sight.Provider>;
}

/** A server filters these lists by a right. `title` is for a whole page. */
export function Filtered({ by, title, children }: Children & { by?: Need; title?: string }) {
  const extent = useExtent(by);
  const { doubt } = useContext(Sight);
  if (extent && extent !== "none") return <Seen partial={extent === "some"}>{children}</Seen>;
  const card = (
    <Card>
      <Pending
        error={extent ? new HttpError("An administrator can give you the right.", 403) : doubt}
      />
    </Card>
  );
  return title ? <Page title={title}>{card}</Page> : card;
}

/** A `past` state is a record, which stays true while the server is away. */
export function Status(props: { state: string; tone?: Tone; past?: boolean }) {
  const text = format.sentence(props.state);
  const { tone = toneOf(props.state), past = /^Succe/.test(text) } = props;
  const mayHaveEnded = (tone === "good" || tone === "busy") && !past;
  return useContext(Sight).doubt && mayHaveEnded ? (
    <span class="status idle" title={`Last known: ${text}`}>
      Unknown
    </span>
  ) : (
    <span class={`status ${tone} ${past ? "past" : ""}`}>{text}</span>
  );
}

const TOAST_MS = 5000;
export const toasts = new Store<{ id: number; tone: Tone; text: string }[]>([]);
let lastToast = 0;

export function toast(text: string, tone: Tone = "good"): void {
  const id = ++lastToast;
  toasts.set([...toasts.value, { id, tone, text }]);
  const remove = () => toasts.set(toasts.value.filter((other) => other.id !== id));
  setTimeout(remove, tone === "good" ? TOAST_MS : 3 * TOAST_MS);
}

const clock = new Store(0);
setInterval(() => clock.set(clock.value + 1), 1000);

/** Unix seconds. The component renders again every second. */
export function useNow(): number {
  useStore(clock);
  return Date.now() / 1000;
}

export function Time({ at }: { at: format.Moment }) {
  const now = useNow();
  const time = format.seconds(at);
  if (time === undefined) return <span class="muted">–</span>;
  const distance = format.duration(Math.abs(now - time));
  return (
    <time dateTime={new Date(time * 1000).toISOString()} title={format.date(time)}>
      {Math.abs(now - time) < 1 ? "now" : time < now ? `${distance} ago` : `in ${distance}`}
    </time>
  );
}

export interface Crumb {
  label: string;
  href: string;
}

export function Page(
  props: Children & {
    title: string;
    crumbs?: Crumb[];
    status?: ComponentChildren;
    actions?: ComponentChildren;
  },
) {
  useTitle(props.title);
  return (
    <>
      <header class="page-header">
        {props.crumbs && (
          <nav class="crumbs" aria-label="Breadcrumb">
            {props.crumbs.map((crumb) => (
              <a href={crumb.href}>{crumb.label}</a>
            ))}
          </nav>
        )}
        <h1>{props.title}</h1>
        {props.status}
        <div class="actions">{props.actions}</div>
      </header>
      {props.children}
    </>
  );
}

export function Card(props: Children & { title?: string; tools?: ComponentChildren }) {
  return (
    <section class="card" aria-label={props.title}>
      {(props.title ?? props.tools) && (
        <header>
          {props.title && <h2>{props.title}</h2>}
          {props.tools}
        </header>
      )}
      {props.children}
    </section>
  );
}

/** A list of terms and values. Entries without a value are left out. */
export function Facts({ items }: { items: [string, ComponentChildren][] }) {
  return (
    <dl class="facts">
      {items
        .filter(([, value]) => value || value === 0)
        .map(([term, value]) => (
          <div key={term}>
            <dt>{term}</dt>
            <dd>{value}</dd>
          </div>
        ))}
    </dl>
  );
}

/** Returns undefined for an empty list, so that Facts leaves the entry out. */
export function tags(texts: string[]): ComponentChildren {
  return texts.length === 0 ? undefined : texts.map((text) => <span class="tag">{text}</span>);
}

export function Notice(props: Children & { tone: Tone; title: string; icon?: IconName }) {
  const icon = { good: "check", warn: "alert", bad: "alert", busy: "info", idle: "info" } as const;
  if (useContext(Sight).doubt && props.tone === "good") return null;
  return (
    <div class={`notice ${props.tone}`} role={props.tone === "bad" ? "alert" : undefined}>
      <Icon name={props.icon ?? icon[props.tone]} />
      <div>
        <strong>{props.title}</strong>
        {props.children}
      </div>
    </div>
  );
}

/** A message in place of content. To say that there is nothing, use Empty. */
export function Blank(props: Children & { title: string; kind?: string }) {
  return (
    <div class={`empty ${props.kind ?? ""}`}>
      <strong>{props.title}</strong>
      <p>{props.children}</p>
    </div>
  );
}

/** Says that there is nothing, but only if the view can know that. */
export function Empty(props: Children & { title: string }) {
  const { doubt, partial } = useContext(Sight);
  if (doubt) return <Pending error={doubt} />;
  if (!partial) return <Blank {...props} kind="none" />;
  return <Blank title="Your teams have nothing here">You are not allowed to see the rest.</Blank>;
}

/** What to show instead of data that has not arrived. */
export function Pending({ error }: { error?: HttpError }) {
  if (!error) {
    return (
      <div class="empty loading" role="status">
        Loading…
      </div>
    );
  }
  const refused = error.status === 403 ? "You are not allowed to see this" : "This cannot be shown";
  return (
    <Blank title={error.transient ? "Waiting for the server" : refused}>
      {format.stopped(error.message)} {error.transient && "This page keeps trying."}
    </Blank>
  );
}

/** Marks data whose latest reading has failed. */
export function Dated({ error, children }: Children & { error?: HttpError }) {
  const { doubt } = useContext(Sight);
  return (
    <>
      {error && !doubt && (
        <Notice tone="warn" title="This may be out of date">
          <p>{error.message}</p>
        </Notice>
      )}
      <Seen doubt={error}>{children}</Seen>
    </>
  );
}

export function When<T>(props: { loaded: Loaded<T>; children: (data: T) => ComponentChildren }) {
  const { data, error } = props.loaded;
  if (data === undefined) return <Pending error={error} />;
  return <Dated error={error}>{props.children(data)}</Dated>;
}

export function NotFound() {
  return (
    <Page title="Page not found">
      <Card>
        <Blank title="There is no page at this address">
          Go to the <a href="#/">start page</a>.
        </Blank>
      </Card>
    </Page>
  );
}

export interface Segment {
  value: number;
  /** A Tone, "used" or "offered". */
  kind: string;
}

export function Meter(props: { total: number; segments: Segment[]; label: string }) {
  return (
    <span class="meter" role="img" aria-label={props.label} title={props.label}>
      {props.segments.map(({ value, kind }) => (
        <span
          key={kind}
          class={kind}
          style={{ width: `${props.total > 0 ? (100 * value) / props.total : 0}%` }}
        />
      ))}
    </span>
  );
}

export function Tabs(props: {
  label: string;
  tabs: { value: string; label: string; count?: number }[];
  value: string;
  onChange: (value: string) => void;
}) {
  return (
    <div class="tabs" role="group" aria-label={props.label}>
      {props.tabs.map((tab) => (
        <button
          key={tab.value}
          type="button"
          aria-pressed={tab.value === props.value}
          onClick={() => props.onChange(tab.value)}
        >
          {tab.label}
          {tab.count !== undefined && <span class="count">{format.number(tab.count)}</span>}
        </button>
      ))}
    </div>
  );
}

export function Json({ value }: { value: unknown }) {
  return (
    <pre class="code" tabIndex={0}>
      {JSON.stringify(value, null, 2)}
    </pre>
  );
}

export function Search(props: { label: string; value: string; onChange: (text: string) => void }) {
  return (
    <label class="search">
      <Icon name="search" />
      <input
        type="search"
        placeholder="Filter"
        aria-label={props.label}
        value={props.value}
        onInput={(event) => props.onChange(event.currentTarget.value)}
      />
    </label>
  );
}
