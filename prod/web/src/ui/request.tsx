/** A form's request: its progress, and the server's refusal at the fields that it concerns. */

import { createContext, RefObject } from "preact";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { refresh } from "../lib/events";
import { HttpError, toError } from "../lib/http";
import { inPageTerms, Problem, problemsOf } from "../lib/refusal";
import { Notice, Sight, toast } from "./parts";

/** The errors of a form's inputs, by their names. */
export const FieldErrors = createContext<Record<string, string | undefined>>({});

type Control = HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement;

const controlsOf = (form?: HTMLFormElement | null) => [
  ...(form?.querySelectorAll<Control>("[name]") ?? []),
];

/** A problem belongs to the input that is named like the last key of its path. */
function inputOf({ path }: Problem, form?: HTMLFormElement | null): string | undefined {
  const key = /(\w+)\W*$/.exec(path)?.[1];
  return controlsOf(form).find(({ name, dataset }) => (dataset.field ?? name) === key)?.name;
}

export interface Request {
  form: RefObject<HTMLFormElement>;
  error?: HttpError;
  setError: (error?: HttpError) => void;
  busy: boolean;
  /** The value for FieldErrors. */
  fieldErrors: Record<string, string>;
  /** A refusal that arrives after the form has gone is shown as a toast. */
  send: (work: () => Promise<void>) => Promise<void>;
}

export function useRequest(): Request {
  const form = useRef<HTMLFormElement>(null);
  const [error, setError] = useState<HttpError>();
  const [busy, setBusy] = useState(false);
  useEffect(
    () => form.current?.querySelector<HTMLElement>("[aria-invalid=true]")?.focus(),
    [error],
  );
  const send = async (work: () => Promise<void>) => {
    setBusy(true);
    try {
      await work();
      setError(undefined);
    } catch (thrown) {
      if (form.current) setError(toError(thrown));
      else toast(explained(toError(thrown)), "bad");
    }
    setBusy(false);
    refresh();
  };
  const fieldErrors: Record<string, string> = {};
  for (const problem of error ? problemsOf(error) : []) {
    const name = inputOf(problem, form.current);
    if (name) fieldErrors[name] = inPageTerms(problem.message, labelsOf(form.current));
  }
  return { form, error, setError, busy, fieldErrors, send };
}

function labelsOf(form?: HTMLFormElement | null): Record<string, string> {
  const label = ({ labels }: Control) => labels?.[0]?.textContent?.trim() ?? "";
  const keys = ({ name, dataset }: Control) => [name, dataset.field ?? name];
  return Object.fromEntries(
    controlsOf(form).flatMap((control) => keys(control).map((key) => [key, label(control)])),
  );
}

/** The refusal with its causes as one text, for a place without fields. */
export function explained(error: HttpError): string {
  const causes = problemsOf(error).map(({ path, message }) =>
    path === "/" ? message : `${path}: ${message}`,
  );
  return inPageTerms(causes.join("; ") || error.message);
}

export function Refusal(props: {
  error?: HttpError;
  /** Its inputs show their own problems, and stand for the flags of the same names. */
  form?: HTMLFormElement | null;
  /** Whether the page shows this problem at its field in another way. */
  isPlaced?: (problem: Problem) => boolean;
  /** The labels of further controls, by the flag that each stands for. */
  controls?: Record<string, string>;
}) {
  const { error, form } = props;
  if (!error) return null;
  const say = (text: string) => inPageTerms(text, { ...labelsOf(form), ...props.controls });
  const problems = problemsOf(error);
  const others = problems.filter((each) => !inputOf(each, form) && !props.isPlaced?.(each));
  const [whole] = others.filter(({ path }) => path === "/");
  const title = problems.length > 0 ? (whole?.message ?? "This is not valid") : error.message;
  return (
    <Notice tone="bad" title={say(title)}>
      {others.length < problems.length && <p>Correct what is marked.</p>}
      {others
        .filter((each) => each !== whole)
        .map(({ path, message }) => (
          <p>
            {path !== "/" && <code>{path}</code>} {say(message)}
          </p>
        ))}
    </Notice>
  );
}

/** The end of a form: the refusal, and the buttons. */
export function Footer(props: {
  request: Request;
  verb: string;
  danger?: boolean;
  disabled?: boolean;
  /** Why the request needs a second click, which forces it. */
  obstacle?: string;
  isPlaced?: (problem: Problem) => boolean;
  onCancel: () => void;
}) {
  const { request, obstacle } = props;
  const { doubt } = useContext(Sight);
  const [tried, setTried] = useState(false);
  const late = tried && request.busy;
  const verb = obstacle ? `${props.verb} anyway` : props.verb;
  const cancel = () => (request.busy && !tried ? setTried(true) : props.onCancel());
  useEffect(() => setTried(false), [request.busy]);
  return (
    <>
      {late ? (
        <Notice tone="warn" title="The request was sent, and cannot be taken back">
          <p>If you close this, a message tells you the outcome.</p>
        </Notice>
      ) : obstacle ? (
        <Notice tone="warn" title={inPageTerms(obstacle, { force: verb })} />
      ) : (
        <Refusal error={request.error} form={request.form.current} isPlaced={props.isPlaced} />
      )}
      <footer>
        <button type="button" class="button cancel" onClick={cancel}>
          {late ? "Close" : "Cancel"}
        </button>
        <button
          class={`button ${props.danger ? "destructive" : "primary"}`}
          disabled={request.busy || props.disabled || !!doubt}
        >
          {verb}
        </button>
      </footer>
    </>
  );
}
