/** The page's one event stream. Any event makes the visible views reload. */

import { HttpError, open, toError } from "./http";
import { HOME, programOf } from "./programs";
import { Store } from "./store";

export type Connection =
  | { state: "connecting" | "live" }
  | { state: "lost" | "denied"; error: HttpError };

export const connection = new Store<Connection>({ state: "connecting" });
/** Rises whenever data on the server may have changed. */
export const revision = new Store(0);
/** The program that sends the events. The data of the others is polled. */
export const followed = new Store(HOME);

const RETRY_MS = 1000;
const DENIED_RETRY_MS = 10_000;

export function refresh(): void {
  revision.set(revision.value + 1);
}

export function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Reads until the stream ends, `abort` fires or `silenceMs` pass in silence. */
async function read(target: string, silenceMs: number, abort: AbortController): Promise<void> {
  const watch = () => setTimeout(() => abort.abort(), silenceMs);
  let watchdog = watch();
  try {
    const response = await open(target, {
      headers: { Accept: "text/event-stream" },
      signal: abort.signal,
    });
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    connection.set({ state: "live" });
    refresh();
    for (let piece; (piece = await reader?.read()) && !piece.done; ) {
      clearTimeout(watchdog);
      watchdog = watch();
      // Heartbeats consist of colons and line ends.
      if (/[^:\s]/.test(piece.value)) refresh();
    }
  } finally {
    clearTimeout(watchdog);
  }
}

async function keepReading(target: string, silenceMs: number, stop: AbortSignal): Promise<void> {
  for (let first = true; !stop.aborted; first = false) {
    const abort = new AbortController();
    const toggled = new Promise((resolve) => {
      document.addEventListener("visibilitychange", resolve, { signal: abort.signal });
      stop.addEventListener("abort", resolve, { signal: abort.signal });
    });
    const ended = document.hidden
      ? undefined
      : read(target, silenceMs, abort).catch((thrown: unknown) => thrown);
    const outcome = await Promise.race(ended ? [toggled, ended] : [toggled]);
    abort.abort();
    if (outcome instanceof Event) continue;
    const error = toError(outcome instanceof HttpError ? outcome : "The connection was lost.");
    const denied = error.status === 401 || error.status === 403;
    // The first attempt may precede a new session's arrival at the framework.
    if (!first || !error.status) connection.set({ state: denied ? "denied" : "lost", error });
    await sleep(denied && !first ? DENIED_RETRY_MS : RETRY_MS);
  }
}

/**
 * Keeps the stream open until the returned function is called. Browsers allow only six
 * connections to a host, so a page has one stream, and a hidden tab has none.
 */
export function follow(target: string, silenceMs: number): () => void {
  const stop = new AbortController();
  followed.set(programOf(target));
  void keepReading(target, silenceMs, stop.signal);
  return () => stop.abort();
}

document.addEventListener("visibilitychange", refresh);
