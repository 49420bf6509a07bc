import { useLive } from "../lib/live";
import { href } from "../lib/route";
import { Button } from "../ui/actions";
import { Empty, Status, Time } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { Kind, urls, useInfo } from "./api";
import { askToKill } from "./dialogs";

interface AppTask {
  id: string;
  host: string;
  ports: number[];
  state: string;
  stagedAt?: string;
  version: string;
  healthCheckResults?: { alive: boolean; lastFailureCause?: string }[];
}

interface PodInstance {
  id: string;
  agentHostname: string;
  statusSince: string;
  specReference: string;
  containers: {
    name: string;
    containerId: string;
    status: string;
    conditions: { name: string; value: string }[];
    endpoints: { allocatedHostPort?: number }[];
  }[];
}

/** One Mesos task: an instance of an app, or a container of a pod's instance. */
interface Row {
  instance: string;
  task: string;
  name: string;
  state: string;
  health: string;
  cause?: string;
  address: string;
  since?: string;
  version: string;
}

const healthOf = (results: boolean[]) =>
  results.length === 0 ? "" : results.every(Boolean) ? "healthy" : "unhealthy";
const addressOf = (host: string, ports: number[]) =>
  ports.length === 0 ? host : `${host}:${ports.join(", ")}`;

function appRow(task: AppTask): Row {
  const results = task.healthCheckResults ?? [];
  return {
    instance: task.id,
    task: task.id,
    name: task.id,
    state: task.state,
    health: healthOf(results.map((result) => result.alive)),
    cause: results.find((result) => !result.alive)?.lastFailureCause,
    address: addressOf(task.host, task.ports),
    since: task.stagedAt,
    version: task.version,
  };
}

function podRows(instance: PodInstance): Row[] {
  return instance.containers.map((container) => ({
    instance: instance.id,
    task: container.containerId,
    name: `${container.name} in ${instance.id}`,
    state: container.status,
    health: healthOf(container.conditions.map((condition) => condition.value === "true")),
    address: addressOf(
      instance.agentHostname,
      container.endpoints.flatMap((endpoint) => endpoint.allocatedHostPort ?? []),
    ),
    since: instance.statusSince,
    version: instance.specReference.split("::versions/")[1] ?? "",
  }));
}

/** Links to a task's page on the master, or to a part of it. */
export function useSandboxLink(): (task: string, ...part: string[]) => string | undefined {
  const { info, masterUrl } = useInfo();
  const framework = info?.frameworkId;
  return (task, ...part) =>
    masterUrl && framework && masterUrl + href(["tasks", framework, task, ...part]);
}

export function Instances({ kind, id }: { kind: Kind; id: string }) {
  const url = `${urls.spec(kind, id)}${kind === "app" ? "/tasks" : "::status"}`;
  const { data, error } = useLive<{ tasks?: AppTask[]; instances?: PodInstance[] }>(url);
  const link = useSandboxLink();
  const columns: Column<Row>[] = [
    {
      key: "name",
      title: "Task",
      cell: (row) => <Clipped text={row.name} href={link(row.task)} />,
    },
    { key: "state", title: "State", width: 8, cell: (row) => <Status state={row.state} /> },
    {
      key: "health",
      title: "Health",
      width: 7.5,
      minor: true,
      cell: (row) => (
        <span title={row.cause}>{row.health ? <Status state={row.health} /> : "–"}</span>
      ),
    },
    {
      key: "address",
      title: "Address",
      width: 13,
      minor: true,
      cell: (row) => <Clipped text={row.address} />,
    },
    {
      key: "version",
      title: "Version",
      width: 7,
      minor: true,
      cell: (row) => <Time at={row.version} />,
    },
    { key: "since", title: "Since", width: 7, minor: true, cell: (row) => <Time at={row.since} /> },
    {
      key: "actions",
      title: "Actions",
      width: 9.5,
      numeric: true,
      unsortable: true,
      cell: (row) => (
        <>
          <a class="button small" href={link(row.task, "sandbox")}>
            Sandbox
          </a>{" "}
          <Button kind="small danger" onClick={() => askToKill(kind, id, row.instance)}>
            Kill
          </Button>
        </>
      ),
    },
  ];
  return (
    <LocalTable
      title="Instances"
      titled
      columns={columns}
      sort="-since"
      maxRows={12}
      loaded={{ data: data?.tasks?.map(appRow) ?? data?.instances?.flatMap(podRows), error }}
      empty={<Empty title="No instances">They appear here as soon as they are placed.</Empty>}
    />
  );
}
