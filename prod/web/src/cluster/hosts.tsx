import * as format from "../lib/format";
import { Host } from "../lib/hosts";
import { useLive } from "../lib/live";
import { href } from "../lib/route";
import { session } from "../lib/session";
import { useStore } from "../lib/store";
import { AgentTable, usageColumn } from "../master/agents";
import { AgentRow, onAgent, ResourceName } from "../master/api";
import { text } from "../ui/columns";
import { Page, Status } from "../ui/parts";
import { UsageReport } from "../ui/real_usage";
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
    value: ({ agent }) => agent?.[`${name}_used`],
    cell: ({ agent }) => agent && column.cell(agent),
  };
}

/** Only the rows that are visible ask their hosts. */
function InUse({ agent }: { agent: string }) {
  const target = onAgent(agent, "containers", { usage: 0 });
  const { data, error } = useLive<UsageReport>(target, { every: 5000, gap: Infinity });
  const parts = Object.entries({ cpus: "CPU", mem_bytes: "memory", disk_bytes: "disk" });
  const shares = parts.flatMap(([key, name]) => {
    const [used, total] = [data?.now?.[key], data?.total?.[key]];
    return used === undefined || !total || error ? [] : `${name} ${format.percent(used, total)}`;
  });
  return <span title={error?.message}>{shares.join(" · ") || "–"}</span>;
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
  {
    key: "use",
    title: "In use",
    width: 18.5,
    minor: true,
    unsortable: true,
    cell: ({ agent }) => agent && <InUse key={agent.id} agent={agent.id} />,
  },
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
