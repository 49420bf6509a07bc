import * as format from "../lib/format";
import { Host } from "../lib/hosts";
import { useLive } from "../lib/live";
import { href } from "../lib/route";
import { session } from "../lib/session";
import { useStore } from "../lib/store";
import { AgentTable, usageColumn } from "../master/agents";
import { AgentRow, ResourceName } from "../master/api";
import { text } from "../ui/columns";
import { Page, Status } from "../ui/parts";
import { Clipped, Column, LocalTable, RemotePage } from "../ui/table";
import { isDown, ProblemList, useProblemsOf } from "./problems";

type Row = Host & { agent?: AgentRow };

/** The master pages a larger cluster, as a table of agents. */
const MAX_HOSTS = 500;

function stateOf({ agent, connected }: Row): string {
  if (!agent) return "no agent";
  return connected || agent.state !== "active" ? agent.state : "disconnected";
}

function usage(name: ResourceName): Column<Row> {
  const column = usageColumn(name, true);
  return {
    ...column,
    title: `${column.title} allocated`,
    width: 9.5,
    value: ({ agent }) => agent?.[`${name}_used`],
    cell: ({ agent }) => agent && column.cell(agent),
  };
}

const COLUMNS: Column<Row>[] = [
  {
    key: "name",
    title: "Host",
    cell: ({ name, agent }) => <Clipped text={name} href={agent && href(["hosts", agent.id])} />,
  },
  {
    key: "state",
    title: "State",
    width: 8.5,
    value: stateOf,
    cell: (row) => <Status state={stateOf(row)} />,
  },
  text("Address", (row) => row.ip),
  text("Role", (row) => format.sentence(row.role), true),
  text("Labels", (row) => row.agent?.attributes.replaceAll(";", ", ") ?? "", true),
  usage("cpus"),
  usage("mem"),
  {
    key: "tasks",
    title: "Tasks",
    width: 4.5,
    numeric: true,
    minor: true,
    value: (row) => row.agent?.tasks,
    cell: (row) => row.agent?.tasks,
  },
];

export function HostsPage() {
  const { principal } = useStore(session);
  const { data, error } = useLive<{ hosts: Host[] }>(principal ? "hosts" : undefined, {
    gap: 1000,
  });
  const agents = useLive<RemotePage<AgentRow>>(`ui/agents?sort=-since&limit=${MAX_HOSTS}`, {
    gap: 1000,
  });
  const problems = useProblemsOf(data?.hosts.map(({ name }) => name) ?? []);
  const rows =
    agents.data &&
    data?.hosts.map((host) => {
      const own = agents.data?.rows.filter(({ id }) => host.agent_ids.includes(id));
      const connected = host.connected && !isDown(host.name, problems);
      return {
        ...host,
        connected,
        agent: own?.find(({ state }) => state !== "unreachable") ?? own?.[0],
      };
    });
  // A cluster that was set up by hand has only agents.
  const onlyAgents =
    !principal ||
    (error && !error.transient) ||
    rows?.length === 0 ||
    (agents.data?.total ?? 0) > MAX_HOSTS;
  return (
    <Page title="Hosts">
      <ProblemList problems={problems} />
      {onlyAgents ? (
        <AgentTable />
      ) : (
        <LocalTable
          title="Hosts"
          columns={COLUMNS}
          sort="name"
          loaded={{ data: rows, error: error ?? agents.error }}
          empty={null}
        />
      )}
    </Page>
  );
}
