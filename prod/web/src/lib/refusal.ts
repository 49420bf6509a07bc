/** Reads the causes out of a server's refusal, and words them for a page. */

import { HttpError } from "./http";

/** A complaint about one top-level field of a request, or a part of it. */
export interface Problem {
  field: string;
  /** The whole path, as the server wrote it. */
  path: string;
  message: string;
}

const FIELD_CODE = "field=";

/** Marathon's API keeps these keys for its other clients. */
const KEYS: Record<string, string> = {
  "path.missing": "is required",
  "expected.int": "must be a whole number that is not too large",
  "expected.jsnumber": "must be a number",
  "expected.jsstring": "must be text",
  "expected.jsboolean": "must be true or false",
  "expected.jsarray": "must be a list",
  "expected.jsobject": "must be an object",
};

const plain = (text: string) =>
  text.replace(/\berror\.(\w+\.\w+)/g, (key, name: string) => KEYS[name] ?? key);

/** A refusal that is shown at the field of this path or name. Chronos gives its own this form. */
export function fieldError(path: string, problem: string, status = 400): HttpError {
  return new HttpError(`'${path}': ${problem}`, status, undefined, [FIELD_CODE + path]);
}

function problem(path: string, message: string): Problem {
  const field = /\w+/.exec(path)?.[0] ?? "";
  return { field, path: path.replace(/^\/(?=.)/, ""), message: plain(message) };
}

export function problemsOf(error: HttpError): Problem[] {
  const { message, codes, status } = error;
  const code = codes?.find((each) => each.startsWith(FIELD_CODE))?.slice(FIELD_CODE.length);
  const path = code && decodeURIComponent(code);
  if (path) return [problem(path, message.replace(`'${path}': `, ""))];
  if (status === 409 && error.hasCode("id-taken")) return [problem("id", message)];
  const { details } = (error.body ?? {}) as {
    details?: string | { path: string; errors: string[] }[];
  };
  if (typeof details === "string") return [problem("/", `${message}: ${details}`)];
  if (!Array.isArray(details)) return [];
  // Except for these two texts, the message is itself the first problem.
  const first = /^(Object is not valid|Invalid JSON)$/.test(message) ? [] : [problem("/", message)];
  return [...first, ...details.map((each) => problem(each.path, each.errors.join("; ")))];
}

/** A command in quotes, a flag with its verb and its value, or a request's key in quotes. */
const TERM =
  /[`']mesos [^`']*[`']|(\b[Aa]dd )?(?<![\w-])--([a-z][\w-]*)(?:=[^\s,;]*[^\s,;.])?|'(\w+_\w+)'/g;
/** Advice on a command's flag. The servers' own flags stay, and nearly all have an underscore. */
const ADVICE =
  /[;,.] (?:or )?(?:to [^;,.]*, )?(?:(?:add|use|pass|leave out) )?--([a-z-]+|max_grace_period)(?![\w-])[^;.]*/gi;
const OTHER_WAY = /[;,] [^;,.'`]* with --(force|as|now)\b[^;.]*/g;

/**
 * The servers advise flags of the commands. This names the page's control for each flag instead,
 * and leaves out the advice on a flag that has none. `controls` has the labels by flag.
 */
export function inPageTerms(text: string, controls: Record<string, string> = {}): string {
  return plain(text)
    .replace(/--force \(force=true\)|force=true \(--force\)/g, "--force")
    .replace(TERM, (all, verb?: string, flag?: string, key?: string) => {
      const name = flag ?? key ?? "";
      const label = controls[name] ?? controls[name.replaceAll("-", "_")];
      return label ? `${verb?.replace("add", "use").replace("Add", "Use") ?? ""}“${label}”` : all;
    })
    .replace(ADVICE, "")
    .replace(OTHER_WAY, "");
}
