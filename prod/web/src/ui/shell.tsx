/** The frame around every page: navigation, the connection's state, the theme. */

import { ComponentChildren } from "preact";
import { useEffect, useErrorBoundary, useRef, useState } from "preact/hooks";
import { connection } from "../lib/events";
import * as format from "../lib/format";
import { byHand } from "../lib/hosts";
import { href, useRoute } from "../lib/route";
import { useStore } from "../lib/store";
import { Overlays } from "./actions";
import { Icon, IconName } from "./icons";
import { Children, Notice } from "./parts";

export interface MenuEntry {
  group: "Work" | "Cluster" | "Mesos";
  href: string;
  label: string;
  icon: IconName;
  current: boolean;
  /** How many things there need attention. */
  count?: number;
}

const THEMES = ["auto", "light", "dark"];

/** Storage throws if the user has blocked it; the theme then lasts for this page only. */
function storedTheme(next?: string): string | null {
  try {
    if (next) localStorage.setItem("quorate-theme", next);
    return localStorage.getItem("quorate-theme");
  } catch {
    return null;
  }
}

document.documentElement.dataset.theme = storedTheme() ?? "auto";

function ThemeButton() {
  const [theme, setTheme] = useState(storedTheme() ?? "auto");
  const cycle = () => {
    const next = THEMES[(THEMES.indexOf(theme) + 1) % THEMES.length] ?? "auto";
    document.documentElement.dataset.theme = next;
    storedTheme(next);
    setTheme(next);
  };
  return (
    <button onClick={cycle} aria-label={`Theme: ${theme}`}>
      <Icon name="theme" />
      <span>{format.sentence(theme)}</span>
    </button>
  );
}

function Banner({ advice }: { advice: ComponentChildren }) {
  const current = useStore(connection);
  if (current.state === "denied") {
    return (
      <Notice tone="bad" title="You are not allowed to see this">
        <p>{current.error.message}</p>
      </Notice>
    );
  }
  if (current.state !== "lost") return null;
  return (
    <div class="banner" role="alert">
      <Notice tone="warn" title="Reconnecting to the leader">
        <p>
          {current.error.message.replace(/\.?$/, ".")} What you see may be out of date. The page
          recovers by itself.
        </p>
        {advice}
      </Notice>
    </div>
  );
}

/** Keeps the navigation usable if a page cannot render what the server sent. */
function Boundary({ children }: Children) {
  const [error] = useErrorBoundary((thrown) => console.error(thrown)) as [unknown, unknown];
  if (!error) return <>{children}</>;
  return (
    <Notice tone="bad" title="This page failed to render">
      <p>If the server was upgraded, reload the page. The browser's console has the details.</p>
    </Notice>
  );
}

/** "/" moves to the page's first filter. */
function focusFilter(event: KeyboardEvent): void {
  const typing = event.target instanceof Element && event.target.closest("input,textarea,dialog");
  const filter = document.querySelector<HTMLElement>("input[type=search]");
  if (event.key !== "/" || typing || !filter) return;
  event.preventDefault();
  filter.focus();
}
addEventListener("keydown", focusFilter);

function Menu({ entries }: { entries: MenuEntry[] }) {
  const isByHand = useStore(byHand);
  const of = (group: MenuEntry["group"]) => entries.filter((entry) => entry.group === group);
  const link = ({ href: to, label, icon, current, count }: MenuEntry) => (
    <a key={label} href={to} aria-current={current ? "page" : undefined}>
      <Icon name={icon} />
      {label}
      {!!count && <span class="count">{format.number(count)}</span>}
    </a>
  );
  return (
    <nav aria-label="Main">
      {of("Work").map(link)}
      {of("Cluster").length > 0 && <h2>Cluster</h2>}
      {of("Cluster").map(link)}
      {of("Mesos").length > 0 && (
        <details open={isByHand || of("Mesos").some(({ current }) => current)}>
          <summary>Marathon and Mesos</summary>
          <div class="compact">{of("Mesos").map(link)}</div>
        </details>
      )}
    </nav>
  );
}

export function Shell(
  props: Children & {
    cluster?: string;
    entries: MenuEntry[];
    account: ComponentChildren;
    /** Shown while the connection is lost. */
    advice?: ComponentChildren;
  },
) {
  const { path } = useRoute();
  const { state } = useStore(connection);
  const main = useRef<HTMLElement>(null);
  const page = href(path);
  const [unfolded, setUnfolded] = useState(false);
  useEffect(() => {
    scrollTo(0, 0);
    setUnfolded(false);
  }, [page]);
  return (
    <>
      <button class="button skip" onClick={() => main.current?.focus()}>
        Skip to content
      </button>
      <aside class="sidebar">
        <a class="brand" href="#/">
          <img src="static/icon.svg" alt="" />
          <span>
            <strong>Quorate</strong>
            <small>{props.cluster}</small>
          </span>
        </a>
        <button class="button menu" aria-expanded={unfolded} onClick={() => setUnfolded(!unfolded)}>
          <Icon name="menu" /> Menu
        </button>
        <Menu entries={props.entries} />
        {props.account}
        <footer>
          <span class={`pulse ${state}`}>{state === "live" ? "Live" : "Offline"}</span>
          <ThemeButton />
        </footer>
      </aside>
      <main ref={main} tabIndex={-1}>
        <Banner advice={props.advice} />
        <Boundary key={page}>{props.children}</Boundary>
      </main>
      <Overlays />
    </>
  );
}
