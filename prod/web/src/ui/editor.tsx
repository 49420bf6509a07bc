/** Edits one JSON definition, as a form or as text, and shows errors at their fields. */

import { ComponentChildren } from "preact";
import { useRef, useState } from "preact/hooks";
import { HttpError, toError } from "../lib/http";
import { inPageTerms, Problem, problemsOf } from "../lib/refusal";
import { useUnsaved } from "../lib/route";
import { Input, InputProps } from "./fields";
import { Card, Tabs } from "./parts";
import { Footer, useRequest } from "./request";

/** The form changes only the fields that it shows, so the others are kept. */
export interface Draft<T> {
  value: T;
  /** A value of undefined removes the field. */
  change: (fields: Partial<T>) => void;
  /** With `part`, only the problems whose paths match it. */
  error: (field: keyof T & string, part?: RegExp) => string | undefined;
}

type KeyOf<T, Value> = { [K in keyof T]-?: Value extends T[K] ? K : never }[keyof T] & string;

/** An input for a text or number at the top level of the definition. */
export function DraftInput<T>(
  props: InputProps & { draft: Draft<T>; field: KeyOf<T, string> | KeyOf<T, number> },
) {
  const { draft, field } = props;
  const parse = (text: string) => (props.type === "number" ? Number(text) : text);
  return (
    <Input
      {...props}
      initial={draft.value[field] as string | number | undefined}
      error={draft.error(field)}
      onChange={(text) =>
        draft.change({ [field]: text === "" ? undefined : parse(text) } as Partial<T>)
      }
    />
  );
}

function parseObject(text: string): object {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (thrown) {
    throw new Error(`This is not valid JSON: ${toError(thrown).message}`);
  }
  if (typeof value === "object" && value && !Array.isArray(value)) return value;
  throw new Error("The definition must be a JSON object.");
}

function JsonText(props: { text: string; problems: Problem[]; onChange: (text: string) => void }) {
  const area = useRef<HTMLTextAreaElement>(null);
  const show = (field: string) => {
    const at = props.text.indexOf(`"${field}"`);
    area.current?.focus();
    if (at >= 0) area.current?.setSelectionRange(at, at + field.length + 2);
  };
  return (
    <div class="field wide">
      <textarea
        ref={area}
        class="mono"
        aria-label="JSON"
        aria-invalid={props.problems.length > 0}
        rows={22}
        spellcheck={false}
        value={props.text}
        onInput={(event) => props.onChange(event.currentTarget.value)}
      />
      {props.problems.map(({ field, path, message }) => (
        <small class="error">
          <button type="button" class="link mono" onClick={() => show(field)}>
            {path}
          </button>{" "}
          {inPageTerms(message)}
        </small>
      ))}
    </div>
  );
}

export function Editor<T extends object>(props: {
  initial: T;
  /** Without it, the definition can only be edited as JSON. */
  form?: (draft: Draft<T>) => ComponentChildren;
  /** The fields that `form` shows errors for. */
  formFields: string[];
  /** Whether `form` can show a value that was typed as JSON. */
  fitsForm: (value: T) => boolean;
  verb: string;
  cancel: string;
  save: (value: T, force: boolean) => Promise<void>;
  /** As in Action. */
  forcible?: (error: HttpError) => string | undefined;
}) {
  const [value, setValue] = useState(props.initial);
  // Defined while the JSON is being edited.
  const [text, setText] = useState(props.form ? undefined : JSON.stringify(value, null, 2));
  const request = useRequest();
  const { form: element, error, setError } = request;
  const [opened] = useState(() => JSON.stringify(value, null, 2));
  useUnsaved((text ?? JSON.stringify(value, null, 2)) !== opened);

  const current = () => {
    // The definition cannot hold all that such a field shows.
    const flaw = element.current?.querySelector<HTMLElement>("[data-flaw]")?.dataset.flaw;
    if (flaw) throw new Error(flaw);
    return text === undefined ? value : (parseObject(text) as T);
  };
  const problems = error ? problemsOf(error) : [];
  const obstacle = error && props.forcible?.(error);
  const switchTo = (mode: string) => {
    try {
      const next = current();
      if (mode === "form" && !props.fitsForm(next)) {
        throw new Error("The form cannot show this definition. Continue in JSON.");
      }
      setValue(next);
      setText(mode === "json" ? JSON.stringify(next, null, 2) : undefined);
      if (error?.status === 0) setError(undefined);
    } catch (thrown) {
      setError(toError(thrown));
    }
  };
  const draft: Draft<T> = {
    value,
    change: (fields) => setValue((last) => ({ ...last, ...fields })),
    error: (field, part) =>
      problems
        .filter((problem) => problem.field === field && (!part || part.test(problem.path)))
        .map(({ path, message }) => (path === field ? message : `${path}: ${message}`))
        .map((message) => inPageTerms(message))
        .join("; ") || undefined,
  };
  const modes = [
    { value: "form", label: "Form" },
    { value: "json", label: "JSON" },
  ];
  const mode = text === undefined ? "form" : "json";
  return (
    <Card
      tools={props.form && <Tabs label="Editor" tabs={modes} value={mode} onChange={switchTo} />}
    >
      <form
        ref={element}
        class="form"
        onSubmit={(event) => {
          event.preventDefault();
          void request.send(async () => props.save(current(), obstacle !== undefined));
        }}
      >
        {text === undefined ? (
          props.form?.(draft)
        ) : (
          <JsonText text={text} problems={problems} onChange={setText} />
        )}
        <Footer
          request={request}
          verb={props.verb}
          obstacle={obstacle}
          isPlaced={({ field }) => text !== undefined || props.formFields.includes(field)}
          onCancel={() => (location.hash = props.cancel)}
        />
      </form>
    </Card>
  );
}

/** A part of a form that starts closed, unless it has content or an error. */
export function Group(props: { title: string; open: boolean; children: ComponentChildren }) {
  const everOpen = useRef(false);
  everOpen.current ||= props.open;
  return (
    <details open={everOpen.current || undefined}>
      <summary>{props.title}</summary>
      <div class="form">{props.children}</div>
    </details>
  );
}
