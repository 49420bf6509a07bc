/** Data that reloads when the event stream reports a change. */

import { useEffect, useMemo, useState } from "preact/hooks";
import { followed, revision, sleep } from "./events";
import { get, HttpError, toError } from "./http";
import { programOf, reaches } from "./programs";
import { Store, useStore } from "./store";

export interface Loaded<T> {
  /** After a transient error, this is the last value that was read. */
  data?: T;
  error?: HttpError;
}

export interface LiveOptions {
  /** Also reloads after this many milliseconds, for data that has no events. */
  every?: number;
  /** The least time between reloads that events cause. Infinity ignores them. */
  gap?: number;
  /** Shows the data of the previous target until the new one has loaded. */
  keep?: boolean;
}

const RETRY_MS = 2000;
const POLL_MS = 5000;

/** Has at most one request in flight, and rests longer the slower it was. */
class Loader<T> {
  readonly result = new Store<Loaded<T> & { target?: string }>({});
  options: LiveOptions = {};
  private target?: string;
  private busy = false;
  private changed = false;
  private finished = 0;
  private duration = 0;
  private timer?: number;

  setTarget(target: string | undefined): void {
    this.target = target;
    void this.load();
  }

  onChange(): void {
    this.changed = true;
    this.schedule();
  }

  private schedule(): void {
    clearTimeout(this.timer);
    if (this.busy || !this.target) return;
    const { every = Infinity, gap = 200 } = this.options;
    const rest = Math.min(
      every,
      programOf(this.target) === followed.value ? Infinity : Math.max(gap, POLL_MS),
      this.changed ? Math.max(gap, Math.min(2 * this.duration, 5000)) : Infinity,
      this.result.value.error?.transient ? RETRY_MS : Infinity,
    );
    // Everything is read again when the tab becomes visible again.
    if (rest === Infinity || document.hidden) return;
    this.timer = setTimeout(() => void this.load(), this.finished + rest - performance.now());
  }

  private async load(): Promise<void> {
    clearTimeout(this.timer);
    const target = this.target;
    if (this.busy || !target) return;
    this.busy = true;
    this.changed = false;
    const started = performance.now();
    try {
      this.result.set({ target, data: await get<T>(target) });
    } catch (thrown) {
      const error = toError(thrown);
      const last = this.result.value;
      const usable = error.transient && last.target === target;
      this.result.set({ target, error, data: usable ? last.data : undefined });
    }
    this.busy = false;
    this.finished = performance.now();
    this.duration = this.finished - started;
    if (this.target === target) this.schedule();
    else void this.load();
  }
}

/** Reads JSON and keeps it current. Without a target that the page reaches, it reads nothing. */
export function useLive<T>(wanted: string | undefined, options: LiveOptions = {}): Loaded<T> {
  const target = wanted && reaches(programOf(wanted)) ? wanted : undefined;
  const loader = useMemo(() => new Loader<T>(), []);
  loader.options = options;
  useEffect(() => {
    loader.setTarget(target);
    return () => loader.setTarget(undefined);
  }, [loader, target]);
  useEffect(() => revision.subscribe(() => loader.onChange()), [loader]);
  const result = useStore(loader.result);
  return result.target === target || (options.keep && target) ? result : {};
}

async function readEach<T, Item>(items: (Item & { url: string })[]): Promise<Loaded<(Item & T)[]>> {
  const results = await Promise.allSettled(
    items.map(async (item) => ({ ...item, ...(await get<T>(item.url)) })),
  );
  const data = results.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
  // An instance that has just started or ended answers 404, and a host that has left 410.
  const error = results
    .flatMap((result) => (result.status === "rejected" ? [toError(result.reason)] : []))
    .find(({ status }) => status !== 404 && status !== 410);
  return { data, error };
}

/** Keeps reading the `url` of each item. The result has the items that answer, with the answers. */
export function useEach<T, Item = object>(
  items: (Item & { url: string })[] | undefined,
  intervalMs: number,
): Loaded<(Item & T)[]> {
  const wanted = JSON.stringify(items ?? null);
  const [loaded, setLoaded] = useState<Loaded<(Item & T)[]>>({});
  useEffect(() => {
    const rows = JSON.parse(wanted) as typeof items | null;
    let active = true;
    const poll = async (polled: (Item & { url: string })[]) => {
      while (active) {
        const next = document.hidden ? undefined : await readEach<T, Item>(polled);
        if (active && next) setLoaded(next);
        await sleep(next ? intervalMs : RETRY_MS);
      }
    };
    if (rows) void poll(rows);
    return () => {
      active = false;
    };
  }, [wanted, intervalMs]);
  return loaded;
}
