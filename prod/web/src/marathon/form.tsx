/** The common fields of an app. All others are edited as JSON. */

import { useRef, useState } from "preact/hooks";
import { Draft, DraftInput, Group } from "../ui/editor";
import { Input, Select, Tuples } from "../ui/fields";
import { Variables, Volume, Volumes } from "./form_data";
import { Port, Ports } from "./form_ports";

interface HealthCheck {
  protocol?: string;
  path?: string;
  port?: number;
  portIndex?: number;
  command?: { value: string };
}

export interface App {
  id?: string;
  cmd?: string;
  cpus?: number;
  mem?: number;
  disk?: number;
  instances?: number;
  container?: {
    type?: string;
    docker?: { image?: string };
    portMappings?: Port[];
    volumes?: Volume[];
  };
  networks?: { mode?: string; name?: string }[];
  portDefinitions?: Port[];
  secrets?: Record<string, { source?: string }>;
  check?: { http?: HealthCheck; tcp?: HealthCheck };
  /** A value that is not text refers to a secret. */
  env?: Record<string, unknown>;
  labels?: Record<string, string>;
  constraints?: string[][];
  healthChecks?: HealthCheck[];
}

export const FORM_FIELDS: (keyof App)[] = [
  "id",
  "cmd",
  "cpus",
  "mem",
  "disk",
  "instances",
  "container",
  "networks",
  "portDefinitions",
  "secrets",
  "env",
  "labels",
  "constraints",
  "healthChecks",
];

export function fitsForm(app: App): boolean {
  const constraints = app.constraints ?? [];
  const { healthChecks, networks, portDefinitions, container } = app;
  const holdsObjects = (list: unknown) =>
    Array.isArray(list) && list.every((item) => item instanceof Object);
  const lists = [
    constraints,
    healthChecks,
    networks,
    portDefinitions,
    container?.portMappings,
    container?.volumes,
  ].every((list) => holdsObjects(list ?? []));
  return lists && constraints.every(Array.isArray) && !("containers" in app);
}

export interface Props {
  draft: Draft<App>;
}

function Image({ draft }: Props) {
  const { container } = draft.value;
  // The field is empty for a moment while it is retyped, which must not lose the other settings.
  const withImage = useRef(container);
  if (container?.docker) withImage.current = container;
  const change = (image: string) => {
    const docker = image ? { ...withImage.current?.docker, image } : undefined;
    const rest = Object.keys(container ?? {}).some((key) => key !== "type" && key !== "docker");
    const type = (docker && withImage.current?.type) ?? "MESOS";
    draft.change({ container: docker || rest ? { ...container, type, docker } : undefined });
  };
  return (
    <Input
      label="Image"
      hint="Optional. Without an image, the command runs on the agent's own files."
      placeholder="nginx:1.27"
      initial={container?.docker?.image}
      error={draft.error("container", /^(?!.*(volumes|portMappings))/)}
      onChange={change}
      wide
      code
    />
  );
}

/** Edits the first health check and keeps any others. */
function HealthCheckFields({ draft }: Props) {
  const [check, ...others] = draft.value.healthChecks ?? [];
  const protocol = check ? (check.protocol ?? "HTTP") : "";
  const set = (next: HealthCheck) => draft.change({ healthChecks: [next, ...others] });
  // The arrow keys pass through other protocols, which must not lose the settings of this one.
  const known = useRef<HealthCheck>({});
  const choose = (next: string) => {
    const given = Object.entries(check ?? {}).filter(([, value]) => value !== undefined);
    known.current = { ...known.current, ...Object.fromEntries(given) };
    if (!next) return draft.change({ healthChecks: others });
    const { path = "/", port, portIndex, command = { value: "" } } = known.current;
    const isCommand = next === "COMMAND";
    set({
      ...known.current,
      protocol: next,
      path: next.includes("HTTP") ? path : undefined,
      port: isCommand ? undefined : port,
      portIndex: isCommand ? undefined : portIndex,
      command: isCommand ? command : undefined,
    });
  };
  const first = useRef(protocol).current;
  const protocols = new Set(
    ["MESOS_HTTP", "MESOS_TCP", "COMMAND", first, protocol].filter(Boolean),
  );
  // Removing the first of several checks would show the next one in its place.
  const none: [string, string][] = others.length > 0 ? [] : [["", "None"]];
  return (
    <>
      <Select
        label="Protocol"
        value={protocol}
        options={[...none, ...[...protocols].map((name): [string, string] => [name, name])]}
        hint="HTTP and TCP checks use the port in $PORT0."
        error={draft.error("healthChecks")}
        onChange={choose}
      />
      {protocol.includes("HTTP") && (
        <Input
          key="path"
          label="Path"
          initial={check?.path}
          onChange={(path) => set({ ...check, path })}
          code
        />
      )}
      {protocol === "COMMAND" && (
        <Input
          key="command"
          label="Check command"
          initial={check?.command?.value}
          onChange={(value) => set({ ...check, command: { value } })}
          code
          wide
        />
      )}
    </>
  );
}

function Labels({ draft }: Props) {
  const change = (rows: string[][]) =>
    draft.change({
      labels: Object.fromEntries(rows.map(([name = "", value = ""]) => [name, value])),
    });
  return (
    <Tuples
      label="Labels"
      parts={["Name", "Value"]}
      initial={Object.entries(draft.value.labels ?? {})}
      error={draft.error("labels")}
      onChange={change}
    />
  );
}

export function AppForm({ draft, isNew }: Props & { isNew?: boolean }) {
  // The list of labels starts afresh when the ports have changed some.
  const [labelsKey, setLabelsKey] = useState(0);
  const has = (...fields: (keyof App)[]) =>
    fields.some((field) => Object.keys(draft.value[field] ?? {}).length > 0 || draft.error(field));
  const toConstraint = ([field = "", operator = "", value]: string[]) =>
    value ? [field, operator, value] : [field, operator];
  return (
    <>
      <DraftInput
        draft={draft}
        field="id"
        label="ID"
        hint="Lower-case letters, digits, dashes and dots. Slashes make groups, as in shop/web."
        readOnly={!isNew}
        required
        wide
      />
      <DraftInput
        draft={draft}
        field="cmd"
        label="Command"
        hint="It runs in a shell, and is started again whenever it ends."
        placeholder="echo hello; sleep 10"
        lines={3}
        wide
        code
      />
      <DraftInput draft={draft} field="instances" label="Instances" type="number" step={1} />
      <DraftInput draft={draft} field="cpus" label="CPUs" type="number" />
      <DraftInput draft={draft} field="mem" label="Memory (MiB)" type="number" />
      <DraftInput draft={draft} field="disk" label="Disk (MiB)" type="number" placeholder="0" />
      <Image draft={draft} />
      <Group title="Ports and host names" open={has("portDefinitions", "networks")}>
        <Ports draft={draft} onLabels={() => setLabelsKey(labelsKey + 1)} />
      </Group>
      <Group title="Volumes" open={!!draft.value.container?.volumes?.length}>
        <Volumes draft={draft} />
      </Group>
      <Group title="Health check" open={has("healthChecks")}>
        <HealthCheckFields draft={draft} />
      </Group>
      <Group title="Placement" open={has("constraints")}>
        <Tuples
          label="Constraints"
          parts={["Field", "Operator", "Value"]}
          hint="For example hostname UNIQUE, rack GROUP_BY, or zone IS east."
          initial={draft.value.constraints ?? []}
          error={draft.error("constraints")}
          onChange={(rows) => draft.change({ constraints: rows.map(toConstraint) })}
        />
      </Group>
      <Group title="Variables, secrets and labels" open={has("env", "secrets", "labels")}>
        <Variables draft={draft} />
        <Labels key={labelsKey} draft={draft} />
      </Group>
    </>
  );
}
