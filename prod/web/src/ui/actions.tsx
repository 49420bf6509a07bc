/** Dialogs and buttons that change something, and the messages that confirm it. */

import { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { refresh } from "../lib/events";
import { HttpError, toError } from "../lib/http";
import { Store, useStore } from "../lib/store";
import { Children, Notice, Tone } from "./parts";

const TOAST_MS = 5000;
const toasts = new Store<{ id: number; tone: Tone; text: string }[]>([]);
const dialog = new Store<Action | undefined>(undefined);
let lastToast = 0;
addEventListener("hashchange", () => dialog.set(undefined));

export function toast(text: string, tone: Tone = "good"): void {
  const id = ++lastToast;
  toasts.set([...toasts.value, { id, tone, text }]);
  const remove = () => toasts.set(toasts.value.filter((other) => other.id !== id));
  setTimeout(remove, tone === "bad" ? 3 * TOAST_MS : TOAST_MS);
}

/** Runs an action that needs no confirmation, and reports its outcome. */
export function perform(work: Promise<void>, done: string): void {
  work
    .then(
      () => toast(done),
      (thrown) => toast(toError(thrown).message, "bad"),
    )
    .finally(refresh);
}

export interface Action {
  title: string;
  /** What will happen, and any inputs. */
  body: ComponentChildren;
  /** Asks the server for the consequences. The dialog cannot be confirmed before it has them. */
  preview?: () => Promise<string[]>;
  verb: string;
  danger?: boolean;
  /** `input` returns the value of the input with that name, or "". A result replaces `done`. */
  run: (input: (name: string) => string, force: boolean) => Promise<string | void>;
  done: string;
  /** Explains an error that `force` overrides; returns undefined for any other. */
  forcible?: (error: HttpError) => string | undefined;
}

export function ask(action: Action): void {
  dialog.set(action);
}

function Dialog({ action }: { action: Action }) {
  const element = useRef<HTMLDialogElement>(null);
  const [error, setError] = useState<HttpError>();
  const [busy, setBusy] = useState(!!action.preview);
  const [consequences, setConsequences] = useState<string[]>([]);
  useEffect(() => {
    action
      .preview?.()
      .then(setConsequences, (thrown) => setError(toError(thrown)))
      .finally(() => setBusy(false));
  }, [action]);
  useLayoutEffect(() => element.current?.showModal(), []);
  const obstacle = error && action.forcible?.(error);
  const submit = async (form: FormData) => {
    setBusy(true);
    try {
      const report = await action.run(
        (name) => (form.get(name) as string | null) ?? "",
        obstacle !== undefined,
      );
      element.current?.close();
      toast(report ?? action.done);
    } catch (thrown) {
      setError(toError(thrown));
    }
    setBusy(false);
    refresh();
  };
  return (
    <dialog ref={element} aria-labelledby="dialog-title" onClose={() => dialog.set(undefined)}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          void submit(new FormData(event.currentTarget));
        }}
      >
        <h2 id="dialog-title">{action.title}</h2>
        {action.body}
        {consequences.map((text) => (
          <Notice key={text} tone="warn" title={text} />
        ))}
        {error && <Notice tone={obstacle ? "warn" : "bad"} title={obstacle ?? error.message} />}
        <footer>
          <button type="button" class="button" onClick={() => element.current?.close()}>
            Cancel
          </button>
          <button class={`button ${action.danger ? "destructive" : "primary"}`} disabled={busy}>
            {obstacle ? `${action.verb} anyway` : action.verb}
          </button>
        </footer>
      </form>
    </dialog>
  );
}

export function Button(props: Children & { onClick: () => void; kind?: string }) {
  return (
    <button type="button" class={`button ${props.kind ?? ""}`} onClick={props.onClick}>
      {props.children}
    </button>
  );
}

export function Overlays() {
  const action = useStore(dialog);
  // The next user must not find the dialog or the messages of a session that has ended.
  useLayoutEffect(
    () => () => {
      dialog.set(undefined);
      toasts.set([]);
    },
    [],
  );
  return (
    <>
      {action && <Dialog action={action} />}
      <div class="toasts" aria-live="polite">
        {useStore(toasts).map(({ id, tone, text }) => (
          <Notice key={id} tone={tone} title={text} />
        ))}
      </div>
    </>
  );
}
