/** A change names the version that its page has shown, and the server refuses a stale one. */

import { HttpError, toError } from "../lib/http";
import { Children, Notice } from "./parts";

/** The version of what does not exist. */
export const NOTHING = "none";
const VERSION_CODE = "version=";

/** The latest refusal has told the user how these two versions differ. */
let told: { shown?: string; current?: string; wasStale?: boolean } = {};

/**
 * `request` gets the value for `ifVersion`. Going on `anyway` accepts only what was told, so `force`
 * is true only after a refusal for another cause.
 */
export async function ifUnchanged<T>(
  shown: string | undefined,
  anyway: boolean,
  request: (ifVersion: string | undefined, force: boolean) => Promise<T>,
): Promise<T> {
  if (!anyway || told.shown !== shown) told = { shown };
  try {
    return await request(told.current ?? shown, anyway && !told.wasStale);
  } catch (thrown) {
    const code = toError(thrown).codes?.find((each) => each.startsWith(VERSION_CODE));
    if (code) told.current = code.slice(VERSION_CODE.length);
    told.wasStale = !!code;
    throw thrown;
  }
}

/** For `forcible`: what has changed, if that is why the server has refused. */
export function staleness(error: HttpError): string | undefined {
  return error.hasCode("stale") ? `${error.message.replace(/^job/, "The job")}.` : undefined;
}

const isRecord = (value: unknown): value is Record<string, unknown> =>
  value instanceof Object && !Array.isArray(value);

/** Applies to `current` only what the user has changed from `opened` to `edited`. */
export function withEdits<T>(current: T, opened: T, edited: T): T {
  if (JSON.stringify(opened) === JSON.stringify(edited)) return current;
  if (!isRecord(current) || !isRecord(opened) || !isRecord(edited)) return edited;
  const keys = Object.keys({ ...current, ...edited });
  return Object.fromEntries(
    keys.map((key) => [key, withEdits(current[key], opened[key], edited[key])]),
  ) as T;
}

/** The children show the differences. */
export function Meanwhile(props: Children & { title: string; effect: string }) {
  return (
    <section class="meanwhile" aria-label="Changed meanwhile">
      <Notice tone="warn" title={props.title}>
        <p>{props.effect}</p>
      </Notice>
      {props.children}
    </section>
  );
}
