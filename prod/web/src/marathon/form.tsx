/** The common fields of an app. All others are edited as JSON. */

import { useRef, useState } from "preact/hooks";
import { joinWords, splitWords } from "../lib/words";
import { Draft, DraftInput, Group } from "../ui/editor";
import { Input, InputProps, Select } from "../ui/fields";
import { Tuples } from "../ui/rows";
import { isService } from "./api";
import { Variables, Volume, Volumes } from "./form_data";
import { Port, Ports } from "./form_ports";

/** Text is a line with a quote that is not closed. */
type Words = string[] | string;

interface HealthCheck {
  protocol?: string;
  path?: string;
  port?: number;
  portIndex?: number;
  command?: { value?: string; argv?: Words };
}

export interface App {
  id?: string;
  cmd?: string;
  args?: Words;
  cpus?: number;
  mem?: number;
  resourceLimits?: { cpus?: number | "unlimited"; mem?: number | "unlimited" };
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
  "args",
  "resourceLimits",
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
  const words = [app.args, healthChecks?.[0]?.command?.argv].every(
    (list) => !Array.isArray(list) || list.every((word) => typeof word === "string"),
  );
  return lists && words && constraints.every(Array.isArray) && !("containers" in app);
}

export interface Props {
  draft: Draft<App>;
  /** Whether the form is that of a Compose service. */
  service?: boolean;
}

function Image({ draft, service }: Props) {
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
      hint={
        service
          ? undefined
          : "Optional. Without an image, the command runs on the agent's own files."
      }
      placeholder="nginx:1.27"
      initial={container?.docker?.image}
      error={draft.error("container", /^(?!.*(volumes|portMappings))/)}
      onChange={change}
      wide
      code
    />
  );
}

/** Edits a program and its arguments, which no shell reads. */
function WordsInput(props: InputProps & { words: Words; onWords: (words?: Words) => void }) {
  const { words, onWords } = props;
  return (
    <Input
      {...props}
      initial={Array.isArray(words) ? joinWords(words) : words}
      error={Array.isArray(words) ? props.error : "A quote is not closed."}
      onChange={(line) => onWords(line.trim() ? (splitWords(line) ?? line) : undefined)}
    />
  );
}

const CHECKS: Record<string, string> = { IMAGE: "That of the image", COMMAND: "A command" };

/** Edits the first health check and keeps any others. */
function HealthCheckFields({ draft, service }: Props) {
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
  const usual = service ? ["IMAGE"] : ["MESOS_HTTP", "MESOS_TCP"];
  const protocols = new Set([...usual, "COMMAND", first, protocol].filter(Boolean));
  const { value: line, argv } = check?.command ?? {};
  const commandField = { label: "Check command", lines: 2, code: true, wide: true };
  // Removing the first of several checks would show the next one in its place.
  const none: [string, string][] = others.length > 0 ? [] : [["", "None"]];
  return (
    <>
      <Select
        label={service ? "Check" : "Protocol"}
        value={protocol}
        options={[
          ...none,
          ...[...protocols].map((name): [string, string] => [name, CHECKS[name] ?? name]),
        ]}
        hint={service ? undefined : "HTTP and TCP checks use the port in $PORT0."}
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
      {protocol === "COMMAND" &&
        (argv ? (
          <WordsInput
            {...commandField}
            hint="It does not run in a shell."
            words={argv}
            onWords={(words = []) => set({ ...check, command: { argv: words } })}
          />
        ) : (
          <Input
            {...commandField}
            initial={line}
            onChange={(value) => set({ ...check, command: { value } })}
          />
        ))}
    </>
  );
}

/** A service's own labels hold what its file says in other keys, and are kept unseen. */
function Labels({ draft, service }: Props) {
  const all = Object.entries(draft.value.labels ?? {});
  const hidden = useRef(all.filter(([name]) => service && name.startsWith("QUORATE_"))).current;
  const change = (rows: string[][]) => {
    const shown = rows.map(([name = "", value = ""]) => [name, value] as const);
    draft.change({ labels: Object.fromEntries([...hidden, ...shown]) });
  };
  return (
    <Tuples
      label="Labels"
      parts={["Name", "Value"]}
      initial={all.filter(([name]) => !hidden.some(([other]) => other === name))}
      otherNames={hidden.map(([name]) => name)}
      error={draft.error("labels")}
      onChange={change}
    />
  );
}

/** A definition has either a line for a shell, or words for the image's entrypoint. */
function Command({ draft, service }: Props) {
  const { cmd, args = [] } = draft.value;
  const hasWords = useRef(!cmd && (service || args.length > 0)).current;
  const shared = { label: "Command", lines: 3, wide: true, code: true };
  if (!hasWords) {
    const hint =
      "It runs in a shell. If it ends within its first 5 s, the deployment is rolled back; later, " +
      "it is started again. A command that only runs briefly belongs in a job.";
    return (
      <DraftInput
        {...shared}
        draft={draft}
        field="cmd"
        hint={hint}
        placeholder="echo hello; sleep 10"
      />
    );
  }
  return (
    <WordsInput
      {...shared}
      hint="It does not run in a shell; write sh -c '…' for one. If it is empty, the image's command runs."
      words={args}
      error={draft.error("args")}
      onWords={(words) => draft.change({ args: words })}
    />
  );
}

function Limit({ draft, field, label }: Props & { field: "cpus" | "mem"; label: string }) {
  const { resourceLimits: limits, [field]: reserved = 0 } = draft.value;
  const limit = typeof limits?.[field] === "number" ? limits[field] : undefined;
  const isLow = limit !== undefined && limit < reserved;
  const error = draft.error("resourceLimits", new RegExp(field));
  return (
    <Input
      label={label}
      type="number"
      placeholder="Unlimited"
      initial={limit}
      error={isLow ? `This is less than the ${reserved} that are reserved.` : error}
      onChange={(text) =>
        draft.change({ resourceLimits: { ...limits, [field]: text ? Number(text) : "unlimited" } })
      }
    />
  );
}

function Resources({ draft, service }: Props) {
  const number = { draft, type: "number" } as const;
  const hasLimits = useRef(service || !!draft.value.resourceLimits).current;
  return (
    <>
      <DraftInput
        {...number}
        field="instances"
        label={service ? "Replicas" : "Instances"}
        step={1}
      />
      <DraftInput {...number} field="cpus" label={service ? "CPUs reserved" : "CPUs"} />
      {hasLimits && <Limit draft={draft} field="cpus" label="CPU limit" />}
      <DraftInput
        {...number}
        field="mem"
        label={service ? "Memory reserved (MiB)" : "Memory (MiB)"}
      />
      {hasLimits && <Limit draft={draft} field="mem" label="Memory limit (MiB)" />}
      {!service && <DraftInput {...number} field="disk" label="Disk (MiB)" placeholder="0" />}
    </>
  );
}

export function AppForm({ draft, isNew }: Props & { isNew?: boolean }) {
  // The list of labels starts afresh when the ports have changed some.
  const [labelsKey, setLabelsKey] = useState(0);
  const props = { draft, service: useRef(!isNew && isService(draft.value)).current };
  const has = (...fields: (keyof App)[]) =>
    fields.some((field) => Object.keys(draft.value[field] ?? {}).length > 0 || draft.error(field));
  return (
    <>
      {!props.service && (
        <DraftInput
          draft={draft}
          field="id"
          label="ID"
          hint="Lower-case letters, digits, dashes and dots. Slashes make groups, as in shop/web."
          readOnly={!isNew}
          required
          wide
        />
      )}
      <Command {...props} />
      <Resources {...props} />
      <Image {...props} />
      <Group title="Ports and host names" open={has("portDefinitions", "networks")}>
        <Ports {...props} onLabels={() => setLabelsKey(labelsKey + 1)} />
      </Group>
      <Group title="Volumes" open={!!draft.value.container?.volumes?.length}>
        <Volumes {...props} />
      </Group>
      <Group title="Health check" open={has("healthChecks")}>
        <HealthCheckFields {...props} />
      </Group>
      <Group title="Placement" open={has("constraints")}>
        <Tuples
          label="Constraints"
          parts={["Field", "Operator", "Value"]}
          hint="For example hostname UNIQUE, rack GROUP_BY, or zone IS east."
          initial={draft.value.constraints ?? []}
          error={draft.error("constraints")}
          onChange={(constraints) => draft.change({ constraints })}
        />
      </Group>
      <Group title="Variables, secrets and labels" open={has("env", "secrets", "labels")}>
        <Variables draft={draft} />
        <Labels key={labelsKey} {...props} />
      </Group>
    </>
  );
}
