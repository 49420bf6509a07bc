/** The page's one event stream. Any event makes the visible views reload. */

import { HttpError, mayTimeOut, open, toError } from "./http";
import { Store } from "./store";

export type Connection =
  | { state: "connecting" | "live" }
  | { state: "lost" | "denied"; error: HttpError };

export const connection = new Store<Connection>({ state: "connecting" });
/** Rises whenever data on the server may have changed. */
export const revision = new Store(0);

const RETRY_MS = 1000;

export function refresh(): void {
  revision.set(revision.value + 1);
}

function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/** Reads until the stream ends, `abort` fires or `silenceMs` pass in silence. */
async function read(target: string, silenceMs: number, abort: AbortController): Promise<void> {
  const watch = () => setTimeout(() => abort.abort(), silenceMs);
  let watchdog = mayTimeOut() ? watch() : undefined;
  try {
    const response = await open(target, {
      headers: { Accept: "text/event-stream" },
      signal: abort.signal,
    });
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    watchdog ??= watch();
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

/**
 * Keeps the stream open while the tab is visible. Browsers allow only six
 * connections to a host, so hidden tabs give theirs up.
 */
export async function follow(target: string, silenceMs: number): Promise<void> {
  for (;;) {
    const abort = new AbortController();
    const toggled = new Promise((resolve) =>
      document.addEventListener("visibilitychange", resolve, { signal: abort.signal }),
    );
    const ended = document.hidden
      ? undefined
      : read(target, silenceMs, abort).catch((thrown: unknown) => thrown);
    const outcome = await Promise.race(ended ? [toggled, ended] : [toggled]);
    abort.abort();
    if (outcome instanceof Event) continue;
    const error = toError(outcome instanceof HttpError ? outcome : "The connection was lost.");
    if (error.status === 401 || error.status === 403) {
      // Another attempt would ask for the password again.
      return connection.set({ state: "denied", error });
    }
    connection.set({ state: "lost", error });
    await sleep(RETRY_MS);
  }
}
