/** Edits a list of objects in place, so the members that have no cell are kept. */

import { useRef, useState } from "preact/hooks";
import { Text } from "./fields";
import { Icon } from "./icons";

export interface Cell {
  name: string;
  value?: string | number;
  placeholder?: string;
  /** Values and their labels. They make the cell a menu. */
  options?: [string, string][];
  onChange: (text: string) => void;
}

/** Other text is passed on, so that the server names the mistake. */
export function wholeNumber(text: string): number | string | undefined {
  return /^\d{1,15}$/.test(text) ? Number(text) : text || undefined;
}

export function replaceAt<T>(list: T[], index: number, fields: Partial<T>): T[] {
  return list.map((item, i) => (i === index ? { ...item, ...fields } : item));
}

function Control({ cell, label, invalid }: { cell: Cell; label: string; invalid: boolean }) {
  const { options, placeholder, onChange } = cell;
  const shared = { "aria-label": label, "aria-invalid": invalid, value: String(cell.value ?? "") };
  return options ? (
    <select {...shared} onInput={(event) => onChange(event.currentTarget.value)}>
      {options.map(([value, text]) => (
        <option value={value}>{text}</option>
      ))}
    </select>
  ) : (
    <Text {...shared} class="mono" placeholder={placeholder} onChange={onChange} />
  );
}

interface ListProps {
  label: string;
  hint?: string;
  error?: string;
  /** With this, the first cell is a name, which must differ from these and from the other rows'. */
  otherNames?: string[];
}

/** The names that the user has repeated. A job may have been stored with some. */
function useRepeated(rows: Cell[][], otherNames?: string[]): Cell["value"][] {
  const names = otherNames ? rows.map(([name]) => name?.value) : [];
  const all = [...(otherNames ?? []), ...names];
  const repeated = names.filter((name) => name && all.indexOf(name) !== all.lastIndexOf(name));
  const stored = useRef(repeated).current;
  return repeated.filter((name) => !stored.includes(name));
}

export function Rows(
  props: ListProps & {
    rows: Cell[][];
    /** A button for each kind of row that can be added. */
    add: Record<string, () => void>;
    onRemove: (index: number) => void;
    /** Leaves out the names above the cells. */
    bare?: boolean;
  },
) {
  const repeated = useRepeated(props.rows, props.otherNames);
  const flaw = repeated[0] && `${repeated[0]} is given twice. Rename or remove one.`;
  const error = flaw ?? props.error;
  return (
    <fieldset class={`field wide rows ${props.bare ? "bare" : ""}`} data-flaw={flaw}>
      <legend>{props.label}</legend>
      {props.rows.map((cells, index) => (
        <div>
          {cells.map((cell, part) => (
            <span key={cell.name}>
              {!props.bare && <small>{cell.name}</small>}
              <Control
                cell={cell}
                label={`${props.label}: ${cell.name} ${index + 1}`}
                invalid={flaw ? part === 0 && repeated.includes(cell.value) : !!error}
              />
            </span>
          ))}
          <button
            type="button"
            class="button"
            aria-label={`Remove row ${index + 1}`}
            onClick={() => props.onRemove(index)}
          >
            <Icon name="close" />
          </button>
        </div>
      ))}
      <div>
        {Object.entries(props.add).map(([name, add]) => (
          <button type="button" class="button small" onClick={add}>
            <Icon name="plus" /> {name}
          </button>
        ))}
      </div>
      <small class={error ? "error" : ""}>{error ?? props.hint}</small>
    </fieldset>
  );
}

/** Rows of texts, such as names and values. `onChange` gets no blank rows. */
export function Tuples(
  props: ListProps & { parts: string[]; initial: string[][]; onChange: (rows: string[][]) => void },
) {
  const [rows, setRows] = useState(props.initial);
  const change = (next: string[][]) => {
    setRows(next);
    props.onChange(next.filter((row) => props.parts.some((_, part) => row[part])));
  };
  const edit = (row: string[], part: number, text: string) => {
    const length = Math.max(row.length, part + 1);
    const edited = Array.from({ length }, (_, i) => (i === part ? text : (row[i] ?? "")));
    // The last part of a constraint is optional.
    if (!text && part === length - 1) edited.pop();
    change(rows.map((each) => (each === row ? edited : each)));
  };
  const cells = (row: string[]) =>
    props.parts.map((name, part) => ({
      name,
      placeholder: name,
      value: row[part],
      onChange: (text: string) => edit(row, part, text),
    }));
  return (
    <Rows
      {...props}
      rows={rows.map(cells)}
      add={{ Add: () => change([...rows, []]) }}
      onRemove={(index) => change(rows.filter((_, i) => i !== index))}
      bare
    />
  );
}
