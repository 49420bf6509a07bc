/** Small building blocks that all pages share. */

import { ComponentChildren } from "preact";
import * as format from "../lib/format";
import { HttpError } from "../lib/http";
import { Loaded } from "../lib/live";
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

export function Status({ state, tone }: { state: string; tone?: Tone }) {
  return <span class={`status ${tone ?? toneOf(state)}`}>{format.sentence(state)}</span>;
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

export function Empty(props: Children & { title: string }) {
  return (
    <div class="empty">
      <strong>{props.title}</strong>
      <p>{props.children}</p>
    </div>
  );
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
  return (
    <Empty title={error.transient ? "Waiting for the server" : "This cannot be shown"}>
      {error.message} {error.transient && "This page keeps trying."}
    </Empty>
  );
}

export function When<T>(props: { loaded: Loaded<T>; children: (data: T) => ComponentChildren }) {
  const { data, error } = props.loaded;
  return data === undefined ? <Pending error={error} /> : <>{props.children(data)}</>;
}

export function NotFound() {
  return (
    <Page title="Page not found">
      <Card>
        <Empty title="There is no page at this address">
          Go to the <a href="#/">start page</a>.
        </Empty>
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
