/** Labelled inputs. They keep what was typed, and report each change. */

import { ComponentChildren, JSX } from "preact";
import { useContext, useId, useRef, useState } from "preact/hooks";
import { FieldErrors } from "./request";

interface Labelled {
  label: string;
  name?: string;
  /** The key of the request that takes the value, if that is not `name`. */
  field?: string;
  hint?: string;
  error?: string;
  /** Takes a whole line of the form. */
  wide?: boolean;
}

interface ControlProps {
  id: string;
  "data-field"?: string;
  "aria-invalid": boolean;
  "aria-describedby": string;
}

function Field(props: Labelled & { children: (control: ControlProps) => ComponentChildren }) {
  const id = useId();
  const refused = useContext(FieldErrors)[props.name ?? ""];
  const error = props.error ?? refused;
  return (
    <div class={`field ${props.wide ? "wide" : ""}`}>
      <label for={id}>{props.label}</label>
      {props.children({
        id,
        "data-field": props.field,
        "aria-invalid": !!error,
        "aria-describedby": `${id}-note`,
      })}
      <small id={`${id}-note`} class={error ? "error" : ""}>
        {error ?? props.hint}
      </small>
    </div>
  );
}

type TextProps = Omit<JSX.InputHTMLAttributes, "value" | "onChange"> & {
  value: string;
  lines?: number;
  onChange: (text: string) => void;
};

/** Every text is edited here, since an input drops line breaks and a textarea their "\r". */
export function Text({ value, lines, onChange, ...attributes }: TextProps) {
  const lineBreak = useRef<string>();
  lineBreak.current = /\r?\n/.exec(value)?.[0] ?? lineBreak.current;
  const shared = {
    spellcheck: false,
    value: value.replaceAll("\r\n", "\n"),
    onInput: (event: { currentTarget: { value: string } }) =>
      onChange(event.currentTarget.value.replaceAll("\n", lineBreak.current ?? "\n")),
  };
  return lines || lineBreak.current ? (
    <textarea {...(attributes as object)} {...shared} rows={lines ?? 3} />
  ) : (
    <input {...attributes} {...shared} />
  );
}

export interface InputProps extends Labelled {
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
  const onChange = (next: string) => {
    setText(next);
    props.onChange?.(next);
  };
  const shared = { name, autocomplete, placeholder, required, readOnly, type, lines, onChange };
  const limits = type === "number" && { min: 0, step: props.step ?? "any" };
  return (
    <Field {...props}>
      {(control) => (
        <Text {...control} {...shared} {...limits} class={props.code ? "mono" : ""} value={text} />
      )}
    </Field>
  );
}

export function Select(
  props: Labelled & {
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
