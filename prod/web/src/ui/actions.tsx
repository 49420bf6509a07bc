/** Dialogs and buttons that change something, and the messages that confirm it. */

import { ComponentChildren } from "preact";
import { useContext, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { refresh } from "../lib/events";
import { HttpError, toError } from "../lib/http";
import { fieldError } from "../lib/refusal";
import { Need, useMay } from "../lib/rights";
import { Store, useStore } from "../lib/store";
import { Children, Notice, Sight, toast, toasts } from "./parts";
import { explained, FieldErrors, Footer, useRequest } from "./request";

export { toast };

const dialog = new Store<Action | undefined>(undefined);
addEventListener("hashchange", () => dialog.set(undefined));

/** Runs an action that needs no confirmation, and reports its outcome. */
export function perform(work: Promise<void>, done: string): void {
  work
    .then(
      () => toast(done),
      (thrown) => toast(explained(toError(thrown)), "bad"),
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

/** The browser's own check takes blanks for a value. */
function checkFilled(form: HTMLFormElement): void {
  const inputs = form.querySelectorAll<HTMLInputElement>("[required]:not([type=password])");
  const blank = [...inputs].find(({ value }) => !value.trim());
  if (blank) throw fieldError(blank.dataset.field ?? blank.name, "is required");
}

function Dialog({ action }: { action: Action }) {
  const element = useRef<HTMLDialogElement>(null);
  const request = useRequest();
  const { error, setError } = request;
  const [previewing, setPreviewing] = useState(!!action.preview);
  const [consequences, setConsequences] = useState<string[]>([]);
  useEffect(() => {
    action
      .preview?.()
      .then(setConsequences, (thrown) => setError(toError(thrown)))
      .finally(() => setPreviewing(false));
  }, [action, setError]);
  useLayoutEffect(() => element.current?.showModal(), []);
  const obstacle = error && action.forcible?.(error);
  const close = () => element.current?.close();
  const submit = async (form: HTMLFormElement) => {
    checkFilled(form);
    const data = new FormData(form);
    const input = (name: string) => (data.get(name) as string | null) ?? "";
    const report = await action.run(input, obstacle !== undefined);
    close();
    toast(report ?? action.done);
  };
  // Escape does what Cancel does.
  const onCancel = (event: Event) => {
    event.preventDefault();
    element.current?.querySelector<HTMLElement>(".cancel")?.click();
  };
  return (
    <dialog
      ref={element}
      aria-labelledby="dialog-title"
      onCancel={onCancel}
      onClose={() => dialog.set(undefined)}
    >
      <form
        ref={request.form}
        onSubmit={(event) => {
          event.preventDefault();
          const form = event.currentTarget;
          void request.send(() => submit(form));
        }}
      >
        <h2 id="dialog-title">{action.title}</h2>
        <FieldErrors.Provider value={request.fieldErrors}>{action.body}</FieldErrors.Provider>
        {consequences.map((text) => (
          <Notice key={text} tone="warn" title={text} />
        ))}
        <Footer {...{ ...action, request, obstacle }} disabled={previewing} onCancel={close} />
      </form>
    </dialog>
  );
}

/**
 * A button that leads to a change names the right that it `needs`. It is left out for a user
 * without that right, and disabled while its server does not answer.
 */
export function Button(
  props: Children & { needs?: Need; kind?: string } & ({ onClick: () => void } | { href: string }),
) {
  const { doubt } = useContext(Sight);
  if (!useMay(props.needs)) return null;
  const style = `button ${props.kind ?? ""}`;
  const disabled = !!props.needs && !!doubt;
  return "href" in props && !disabled ? (
    <a class={style} href={props.href}>
      {props.children}
    </a>
  ) : (
    <button
      type="button"
      class={style}
      disabled={disabled}
      title={disabled ? doubt.message : undefined}
      onClick={"onClick" in props ? props.onClick : undefined}
    >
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
