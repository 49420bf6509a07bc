/** The network of an app, its ports, and the host names under which they are served. */

import { useRef, useState } from "preact/hooks";
import { Input, Select } from "../ui/fields";
import { Cell, replaceAt, Rows, wholeNumber } from "../ui/rows";
import type { App, Props } from "./form";

type PortNumber = "port" | "containerPort" | "hostPort" | "servicePort";

/** A port definition on the host's network, and otherwise a port mapping. */
export interface Port extends Partial<Record<PortNumber, number | string>> {
  name?: string;
  networkNames?: string[];
}

const MODES: [string, string][] = [
  ["host", "Host"],
  ["container/bridge", "Bridge"],
  ["container", "Named"],
];

const modeOf = ({ networks }: App) => (networks?.[0] ? (networks[0].mode ?? "container") : "host");
const portsOf = (app: App) =>
  (modeOf(app) === "host" ? app.portDefinitions : app.container?.portMappings) ?? [];

export function withContainer({ container }: App, fields: App["container"]): App {
  return { container: { ...(container ?? { type: "MESOS" }), ...fields } };
}

function withPorts(app: App, ports: Port[]): App {
  return modeOf(app) === "host"
    ? { portDefinitions: ports }
    : withContainer(app, { portMappings: ports });
}

/** Labels and checks name a port by its index, so those of later ports move with them. */
function withoutPort(app: App, removed: number): App {
  const labels = Object.entries(app.labels ?? {}).flatMap(([key, value]): [string, string][] => {
    const index = Number(/^HAPROXY_(\d+)_/.exec(key)?.[1] ?? -1);
    if (index === removed) return [];
    return [[index > removed ? key.replace(/\d+/, String(index - 1)) : key, value]];
  });
  const shift = <T extends { portIndex?: number }>(check: T): T =>
    check.portIndex && check.portIndex > removed
      ? { ...check, portIndex: check.portIndex - 1 }
      : check;
  const ports = portsOf(app).filter((_, i) => i !== removed);
  const { http, tcp } = app.check ?? {};
  return {
    ...withPorts(app, ports),
    labels: Object.fromEntries(labels),
    healthChecks: app.healthChecks?.map(shift),
    check: app.check && { ...app.check, http: http && shift(http), tcp: tcp && shift(tcp) },
  };
}

function Network({ draft }: Props) {
  const app = draft.value;
  const mode = modeOf(app);
  const networks = app.networks ?? [];
  // The arrow keys pass through other modes, which must not lose the settings of this one.
  const known = useRef<{ networks: Record<string, App["networks"]>; ports: Port[] }>({
    networks: {},
    ports: [],
  }).current;
  known.networks[mode] = app.networks;
  if (mode !== "host") known.ports = portsOf(app);
  const choose = (next: string) => {
    draft.change({ networks: known.networks[next] ?? [{ mode: next }] });
    if (next === "host") {
      const portDefinitions = portsOf(app).map(({ servicePort, ...rest }) => ({
        ...rest,
        port: servicePort,
        containerPort: undefined,
        hostPort: undefined,
        networkNames: undefined,
      }));
      draft.change({ ...withContainer(app, { portMappings: undefined }), portDefinitions });
    } else if (mode === "host") {
      const earlier = known.ports.length === portsOf(app).length ? known.ports : [];
      const portMappings = portsOf(app).map(({ port, name, ...rest }, i) => ({
        ...rest,
        ...(earlier[i] ?? { containerPort: 0, hostPort: 0 }),
        name,
        servicePort: port,
      }));
      draft.change({ ...withContainer(app, { portMappings }), portDefinitions: undefined });
    }
  };
  return (
    <>
      <Select
        label="Network"
        value={mode}
        options={networks.length > 1 ? [[mode, `${networks.length} named networks`]] : MODES}
        error={draft.error("networks")}
        onChange={choose}
      />
      {mode === "container" && (
        <Input
          label="Network name"
          placeholder="/shop"
          initial={networks[0]?.name}
          onChange={(name) => draft.change({ networks: replaceAt(networks, 0, { name }) })}
          code
        />
      )}
    </>
  );
}

/** `onLabels` is called when this has changed the app's labels. */
export function Ports({ draft, service, onLabels }: Props & { onLabels: () => void }) {
  const app = draft.value;
  const ports = portsOf(app);
  const onHost = modeOf(app) === "host";
  const [refusal, setRefusal] = useState<string>();
  const addedGroups = useRef(new Set<string>()).current;
  const opened = useRef(app.labels).current;
  // The group is set for this port alone: the app's other ports must not become public with it.
  const setHostNames = (index: number, names: string) => {
    const [key, group] = [`HAPROXY_${index}_VHOST`, `HAPROXY_${index}_GROUP`];
    const labels = new Map(Object.entries({ ...app.labels, [key]: names }));
    const wasUnpublished = opened?.[key] && !opened[group];
    if (!names) {
      labels.delete(key);
      if (addedGroups.delete(group)) labels.delete(group);
    } else if (!wasUnpublished && !labels.has("HAPROXY_GROUP") && !labels.has(group)) {
      labels.set(group, "external");
      addedGroups.add(group);
    }
    draft.change({ labels: Object.fromEntries(labels) });
    onLabels();
  };
  const cells = (port: Port, index: number): Cell[] => {
    const set = (fields: Port) => draft.change(withPorts(app, replaceAt(ports, index, fields)));
    const number = (name: string, field: PortNumber): Cell => ({
      name,
      value: port[field],
      onChange: (text) => set({ [field]: wholeNumber(text) }),
    });
    const mapped = [number("Container port", "containerPort"), number("Host port", "hostPort")];
    return [
      { name: "Name", value: port.name, onChange: (name) => set({ name: name || undefined }) },
      ...(onHost ? [] : mapped),
      number("Service port", onHost ? "port" : "servicePort"),
      {
        name: "Host names",
        value: app.labels?.[`HAPROXY_${index}_VHOST`],
        placeholder: "www.example.com",
        onChange: (names) => setHostNames(index, names),
      },
    ];
  };
  const remove = (index: number) => {
    const checks = [...(app.healthChecks ?? []), app.check?.http, app.check?.tcp];
    const isChecked = checks.some((check) => check?.portIndex === index);
    setRefusal(isChecked ? "A check uses this port. Change or remove the check first." : undefined);
    if (isChecked) return;
    draft.change(withoutPort(app, index));
    onLabels();
  };
  const added = onHost ? { port: 0 } : { containerPort: 80, hostPort: 0, servicePort: 0 };
  return (
    <>
      {!service && <Network draft={draft} />}
      <Rows
        label="Ports"
        hint={
          `The program listens on ${onHost ? "$PORT0, $PORT1 and so on" : "the container port"}. ` +
          "Host names, with commas between them, publish a port on the load balancers, also " +
          "under its service port. 0 chooses a free port."
        }
        error={refusal ?? draft.error("portDefinitions") ?? draft.error("container", /portMap/)}
        rows={ports.map(cells)}
        add={{ Add: () => draft.change(withPorts(app, [...ports, added])) }}
        onRemove={remove}
      />
    </>
  );
}
