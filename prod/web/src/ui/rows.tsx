/** Edits a list of objects in place, so the members that have no cell are kept. */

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

function Control({ cell, label }: { cell: Cell; label: string }) {
  const shared = {
    "aria-label": label,
    value: cell.value ?? "",
    onInput: (event: { currentTarget: { value: string } }) =>
      cell.onChange(event.currentTarget.value),
  };
  return cell.options ? (
    <select {...shared}>
      {cell.options.map(([value, text]) => (
        <option value={value}>{text}</option>
      ))}
    </select>
  ) : (
    <input {...shared} class="mono" placeholder={cell.placeholder} />
  );
}

export function Rows(props: {
  label: string;
  hint: string;
  error?: string;
  rows: Cell[][];
  /** A button for each kind of row that can be added. */
  add: Record<string, () => void>;
  onRemove: (index: number) => void;
}) {
  return (
    <fieldset class="field wide tuples rows">
      <legend>{props.label}</legend>
      {props.rows.map((cells, index) => (
        <div>
          {cells.map((cell) => (
            <span key={cell.name}>
              <small>{cell.name}</small>
              <Control cell={cell} label={`${props.label}: ${cell.name} ${index + 1}`} />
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
      <small class={props.error ? "error" : ""}>{props.error ?? props.hint}</small>
    </fieldset>
  );
}
