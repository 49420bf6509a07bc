/** Requests to the program that served the page. */

import { authorization } from "./credential";
import { HOME, programOf, urlOf } from "./programs";
import { Store } from "./store";

export type Params = Record<string, string | number | boolean | undefined>;

export class HttpError extends Error {
  /** `status` is 0 if no response arrived. `body` is the parsed JSON, if any. */
  constructor(
    message: string,
    readonly status: number,
    readonly body?: unknown,
    readonly codes?: string[],
  ) {
    super(message);
  }

  hasCode(code: string): boolean {
    return this.codes?.includes(code) ?? false;
  }

  /** Whether the same request may succeed later, as after a failover. */
  get transient(): boolean {
    return this.status === 0 || this.status >= 500;
  }

  /** Whether the program is not in this cluster, or lacks the route. */
  get absent(): boolean {
    return this.status === 404 || this.status === 501;
  }
}

export function toError(thrown: unknown): HttpError {
  if (thrown instanceof HttpError) return thrown;
  return new HttpError(thrown instanceof Error ? thrown.message : String(thrown), 0);
}

const TIMEOUT_MS = 30_000;

/** The latest request that was refused for want of a valid login. */
export const challenge = new Store({ target: "", program: HOME, changes: false });

export function withQuery(path: string, params: Params = {}): string {
  const query = new URLSearchParams();
  for (const [key, value] of Object.entries(params)) {
    if (value !== undefined && value !== "") query.set(key, String(value));
  }
  const text = query.toString();
  return text ? `${path}${path.includes("?") ? "&" : "?"}${text}` : path;
}

async function errorOf(response: Response): Promise<HttpError> {
  const text = await response.text();
  const isJson = response.headers.get("Content-Type")?.includes("json");
  const body = isJson ? (JSON.parse(text) as { message?: string }) : undefined;
  const fallback =
    response.status === 403
      ? "You are not allowed to do this. An administrator can give you the right."
      : response.status < 500
        ? "The server does not take this request. If it was upgraded, reload the page."
        : "The server, or a proxy before it, has failed.";
  // A bare status line, or a proxy's page, says no more than the status.
  const isBare = /^(\d{3} [A-Z][\w ]*\.?$|<)/.test(text.trim());
  const message = (body ? body.message : !isBare && text.trim()) || fallback;
  const codes = response.headers.get("Quorate-Codes")?.split(/, */);
  return new HttpError(message, response.status, body, codes);
}

/** Resolves with a successful response, and otherwise throws an HttpError. */
export async function open(
  target: string,
  init: RequestInit & { headers?: Record<string, string> },
): Promise<Response> {
  const login = authorization();
  let response: Response;
  try {
    response = await fetch(urlOf(target), {
      ...init,
      cache: "no-store",
      headers: {
        Accept: "application/json",
        // A master that does not lead forwards these requests instead of
        // redirecting to a host name that the browser may not know.
        "Quorate-UI": "1",
        // This keeps the browser's own password prompt away.
        "X-Requested-With": "quorate",
        ...(login && { Authorization: login }),
        ...init.headers,
      },
    });
  } catch {
    const unknown = init.method ? " The change may or may not have been made." : "";
    throw new HttpError(`${location.host} does not answer.${unknown}`, 0);
  }
  if (response.status === 401) {
    challenge.set({ target, program: programOf(target), changes: !!init.method });
    if (!login) throw new HttpError("This needs a login. Sign in, if the cluster has logins.", 401);
  }
  if (!response.ok) throw await errorOf(response);
  return response;
}

export async function get<T>(target: string): Promise<T> {
  const response = await open(target, {
    signal: AbortSignal.timeout(TIMEOUT_MS),
  });
  return (await response.json()) as T;
}

/** Has no time limit, because giving up would leave the outcome unknown. */
export async function send(method: string, target: string, body?: unknown): Promise<void> {
  await open(target, {
    method,
    headers: { "Content-Type": "application/json" },
    body: body === undefined ? null : JSON.stringify(body),
  });
}

/** Returns `url` if it is safe as a link: frameworks choose their own URLs. */
export function webUrl(url: string | undefined): string | undefined {
  return url && /^https?:\/\//i.test(url) ? url : undefined;
}

/** What precedes the "#" in a link to a master's page, given the leader's address. */
export function masterPage(leaderUrl: string | undefined): string | undefined {
  return HOME === "master" ? location.pathname + location.search : webUrl(leaderUrl);
}
