/** The variables and the volumes of an app. Both can refer to secrets. */

import { useRef } from "preact/hooks";
import { Draft } from "../ui/editor";
import { Cell, replaceAt, Rows, Tuples, wholeNumber } from "../ui/rows";
import type { App, Props } from "./form";
import { withContainer } from "./form_ports";

export interface Volume {
  containerPath?: string;
  mode?: string;
  hostPath?: string;
  external?: { name?: string; provider?: string };
  persistent?: { size?: number | string };
  secret?: string;
}

const ACCESS: [string, string][] = [
  ["RW", "Read and write"],
  ["RO", "Read only"],
];

/** Configuration files are stored as volumes, whose name is a digest or has this prefix. */
const SECRET_FILE = "secret:";
const fileOf = ({ external }: Volume) =>
  external?.provider === "files" ? external.name : undefined;

const refersTo = (app: App, key: string) =>
  JSON.stringify(app).includes(`"secret":${JSON.stringify(key)}`) ||
  app.container?.volumes?.some((volume) => fileOf(volume) === SECRET_FILE + key);
const keyIn = (value: unknown) => (value as { secret?: string } | null)?.secret;
const sourceOf = (app: App, key = "") => app.secrets?.[key]?.source;

/** Returns a key in `secrets` that has this source, and prefers `current`. */
type Declare = (source: string, current?: string) => string;

/** Applies `edit`, and removes the secrets whose last reference it has removed. */
function changeWithSecrets(draft: Draft<App>, edit: (declare: Declare) => App): void {
  const before = draft.value;
  const secrets = new Map(Object.entries(before.secrets ?? {}));
  const fields = edit((source, current = "") => {
    // An unused secret is left alone, or the next keystroke would remove it.
    const used = [...secrets.keys()].filter((key) => refersTo(before, key));
    const known = [current, ...used].find((key) => secrets.get(key)?.source === source);
    if (known !== undefined) return known;
    let number = 0;
    while (secrets.has(`secret${number}`)) number++;
    secrets.set(`secret${number}`, { source });
    return `secret${number}`;
  });
  const after = { ...before, ...fields };
  const kept = [...secrets].filter(([key]) => refersTo(after, key) || !refersTo(before, key));
  draft.change({ ...fields, secrets: kept.length > 0 ? Object.fromEntries(kept) : undefined });
}

function splitVariables(app: App) {
  const lists = { plain: [] as string[][], secret: [] as string[][] };
  const others: [string, unknown][] = [];
  for (const [name, value] of Object.entries(app.env ?? {})) {
    const source = sourceOf(app, keyIn(value));
    if (typeof value === "string") lists.plain.push([name, value]);
    else if (source !== undefined) lists.secret.push([name, source, keyIn(value) ?? ""]);
    else others.push([name, value]);
  }
  return { lists, others };
}

export function Variables({ draft }: Props) {
  // A name that is being typed may equal another for a moment, so the rows are the authority.
  const { lists, others } = useRef(splitVariables(draft.value)).current;
  const change = (list: keyof typeof lists, rows: string[][]) => {
    lists[list] = rows;
    changeWithSecrets(draft, (declare) => {
      const env = new Map(others);
      for (const [name = "", value = ""] of lists.plain) env.set(name, value);
      for (const [name = "", source = "", key] of lists.secret) {
        env.set(name, { secret: declare(source, key) });
      }
      return { env: Object.fromEntries(env) };
    });
  };
  const namesBeside = (rows: string[][]) => [...others, ...rows].map(([name = ""]) => name);
  return (
    <>
      <Tuples
        label="Environment variables"
        parts={["Name", "Value"]}
        initial={lists.plain}
        otherNames={namesBeside(lists.secret)}
        error={draft.error("env")}
        onChange={(rows) => change("plain", rows)}
      />
      <Tuples
        label="Secret variables"
        parts={["Name", "Secret"]}
        hint="Give the name of a secret from 'mesos secret set', such as shop/db, and not its value."
        initial={lists.secret}
        otherNames={namesBeside(lists.plain)}
        error={draft.error("secrets")}
        onChange={(rows) => change("secret", rows)}
      />
    </>
  );
}

export function Volumes({ draft, service }: Props) {
  const app = draft.value;
  const volumes = app.container?.volumes ?? [];
  const change = (edit: (declare: Declare) => Volume[]) =>
    changeWithSecrets(draft, (declare) => withContainer(app, { volumes: edit(declare) }));
  const cells = (volume: Volume, index: number): Cell[] => {
    const { external, persistent, hostPath, secret } = volume;
    const set = (fields: Volume) => change(() => replaceAt(volumes, index, fields));
    const cell = (name: string, value: Cell["value"], edit: (text: string) => Volume): Cell => ({
      name,
      value,
      onChange: (text) => set(edit(text)),
    });
    const path = cell("Container path", volume.containerPath, (text) => ({ containerPath: text }));
    const access = { ...cell("Access", volume.mode, (mode) => ({ mode })), options: ACCESS };
    const file = fileOf(volume);
    if (typeof file === "string" && file.startsWith(SECRET_FILE)) {
      const onChange = (source: string) =>
        change((declare) =>
          replaceAt(volumes, index, {
            external: { ...external, name: SECRET_FILE + declare(source) },
          }),
        );
      return [
        path,
        { name: "Secret", value: sourceOf(app, file.slice(SECRET_FILE.length)), onChange },
      ];
    }
    if (external) {
      const rename = (name: string) => ({ external: { ...external, name } });
      return [
        path,
        cell(file === undefined ? "Volume name" : "Uploaded files", external.name, rename),
        access,
      ];
    }
    if (persistent) {
      const resize = (text: string) => ({ persistent: { ...persistent, size: wholeNumber(text) } });
      return [path, cell("Size (MiB)", persistent.size, resize), access];
    }
    if (secret !== undefined) {
      const onChange = (source: string) =>
        change((declare) => replaceAt(volumes, index, { secret: declare(source) }));
      return [path, { name: "Secret", value: sourceOf(app, secret), onChange }];
    }
    return [path, cell("Host path", hostPath, (text) => ({ hostPath: text })), access];
  };
  const adding = (source: Volume) => () => change(() => [...volumes, { mode: "RW", ...source }]);
  return (
    <Rows
      label="Mounts"
      hint="A named volume keeps its data in every deployment. Under another name, it begins empty."
      error={draft.error("container", /volumes/)}
      rows={volumes.map(cells)}
      add={{
        "Named volume": adding({ external: { name: "" } }),
        ...(!service && {
          "Persistent volume": adding({ containerPath: "data", persistent: { size: 1024 } }),
        }),
        "Host directory": adding({ hostPath: "" }),
        "Secret file": () => change((declare) => [...volumes, { secret: declare("") }]),
      }}
      onRemove={(index) => change(() => volumes.filter((_, i) => i !== index))}
    />
  );
}
