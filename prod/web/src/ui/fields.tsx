/** Labelled inputs. They keep what was typed, and report each change. */

import { ComponentChildren } from "preact";
import { useId, useState } from "preact/hooks";
import { Icon } from "./icons";

interface Labelled {
  label: string;
  hint?: string;
  error?: string;
  /** Takes a whole line of the form. */
  wide?: boolean;
}

interface ControlProps {
  id: string;
  "aria-invalid": boolean;
  "aria-describedby": string;
}

function Field(props: Labelled & { children: (control: ControlProps) => ComponentChildren }) {
  const id = useId();
  return (
    <div class={`field ${props.wide ? "wide" : ""}`}>
      <label for={id}>{props.label}</label>
      {props.children({ id, "aria-invalid": !!props.error, "aria-describedby": `${id}-note` })}
      <small id={`${id}-note`} class={props.error ? "error" : ""}>
        {props.error ?? props.hint}
      </small>
    </div>
  );
}

export interface InputProps extends Labelled {
  name?: string;
  initial?: string | number;
  placeholder?: string;
  type?: "number" | "datetime-local" | "password";
  autocomplete?: string;
  /** Of a number. The default allows fractions. */
  step?: number;
  lines?: number;
  code?: boolean;
  required?: boolean;
  readOnly?: boolean;
  onChange?: (text: string) => void;
}

export function Input(props: InputProps) {
  const [text, setText] = useState(String(props.initial ?? ""));
  const { name, autocomplete, placeholder, required, readOnly, type, lines } = props;
  const onInput = (event: { currentTarget: { value: string } }) => {
    setText(event.currentTarget.value);
    props.onChange?.(event.currentTarget.value);
  };
  const shared = { name, autocomplete, placeholder, required, readOnly, value: text, onInput };
  const style = { class: props.code ? "mono" : "", spellcheck: false };
  const limits = type === "number" && { min: 0, step: props.step ?? "any" };
  return (
    <Field {...props}>
      {(control) =>
        lines ? (
          <textarea {...control} {...shared} {...style} rows={lines} />
        ) : (
          <input {...control} {...shared} {...style} {...limits} type={type as "number"} />
        )
      }
    </Field>
  );
}

export function Select(
  props: Labelled & {
    name?: string;
    value: string;
    options: [string, string][];
    onChange: (v: string) => void;
  },
) {
  return (
    <Field {...props}>
      {(control) => (
        <select
          {...control}
          name={props.name}
          value={props.value}
          onChange={(event) => props.onChange(event.currentTarget.value)}
        >
          {props.options.map(([value, label]) => (
            <option value={value}>{label}</option>
          ))}
        </select>
      )}
    </Field>
  );
}

export function Checkbox(props: {
  label: string;
  name?: string;
  initial?: boolean;
  onChange?: (checked: boolean) => void;
}) {
  return (
    <label class="checkbox">
      <input
        type="checkbox"
        name={props.name}
        defaultChecked={props.initial}
        onChange={(event) => props.onChange?.(event.currentTarget.checked)}
      />
      {props.label}
    </label>
  );
}

/** A list of tuples, such as names and values. `onChange` gets no blank rows. */
export function Tuples(
  props: Labelled & { parts: string[]; initial: string[][]; onChange: (rows: string[][]) => void },
) {
  const [rows, setRows] = useState(props.initial);
  const [multiline] = useState(new Set<string>());
  const change = (next: string[][]) => {
    setRows(next);
    props.onChange(next.filter((row) => row.some(Boolean)));
  };
  const edit = (index: number, part: number, text: string) => {
    const edited = props.parts.map((_, i) => (i === part ? text : (rows[index]?.[i] ?? "")));
    change(rows.map((row, i) => (i === index ? edited : row)));
  };
  return (
    <fieldset class="field wide tuples">
      <legend>{props.label}</legend>
      {rows.map((row, index) => (
        <div>
          {props.parts.map((name, part) => {
            const shared = {
              class: "mono",
              "aria-label": `${props.label}: ${name} ${index + 1}`,
              "aria-invalid": !!props.error,
              placeholder: name,
              value: row[part] ?? "",
              onInput: (event: { currentTarget: { value: string } }) =>
                edit(index, part, event.currentTarget.value),
            };
            // An input would remove the line breaks at the first keystroke.
            if (shared.value.includes("\n")) multiline.add(shared["aria-label"]);
            return multiline.has(shared["aria-label"]) ? (
              <textarea {...shared} rows={3} />
            ) : (
              <input {...shared} />
            );
          })}
          <button
            type="button"
            class="button"
            aria-label={`Remove row ${index + 1}`}
            onClick={() => change(rows.filter((_, i) => i !== index))}
          >
            <Icon name="close" />
          </button>
        </div>
      ))}
      <button type="button" class="button small" onClick={() => change([...rows, []])}>
        <Icon name="plus" /> Add
      </button>
      <small class={props.error ? "error" : ""}>{props.error ?? props.hint}</small>
    </fieldset>
  );
}
