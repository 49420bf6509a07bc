import * as format from "../lib/format";
import { agentName, hostNames } from "../lib/hosts";
import { useStore } from "../lib/store";
import { Empty, Page, Status, Time } from "../ui/parts";
import { Clipped, Column, RemoteTable } from "../ui/table";
import { AgentRow, links, ResourceName, RESOURCES } from "./api";
import { UsageMeter } from "./resources";

export function usageColumn(name: ResourceName, minor: boolean): Column<AgentRow> {
  const cell = (row: AgentRow) => {
    const usage = { total: row[name], used: row[`${name}_used`], offered: row[`${name}_offered`] };
    return (
      usage.total > 0 && (
        <span class="gauge">
          <UsageMeter name={name} usage={usage} />
          {format.percent(usage.used, usage.total)}
        </span>
      )
    );
  };
  return { key: `${name}_used`, title: `${RESOURCES[name]} reserved`, width: 10, minor, cell };
}

function AgentLink({ id, hostname, address }: AgentRow) {
  useStore(hostNames);
  return <Clipped text={agentName(hostname || id, address)} href={links.agent(id)} />;
}

const COLUMNS: Column<AgentRow>[] = [
  {
    key: "hostname",
    title: "Agent",
    value: (row) => agentName(row.hostname || row.id, row.address),
    cell: (row) => <AgentLink {...row} />,
  },
  { key: "state", title: "State", width: 8.5, cell: (row) => <Status state={row.state} /> },
  {
    key: "attributes",
    title: "Attributes",
    minor: true,
    cell: (row) => <Clipped text={row.attributes.replaceAll(";", ", ")} />,
  },
  usageColumn("cpus", false),
  usageColumn("mem", true),
  usageColumn("disk", true),
  {
    key: "tasks",
    title: "Tasks",
    width: 4.5,
    numeric: true,
    minor: true,
    cell: (row) => row.tasks,
  },
  {
    key: "since",
    title: "Since",
    width: 7.5,
    numeric: true,
    minor: true,
    cell: (row) => <Time at={row.since} />,
  },
];

export function AgentsPage() {
  return (
    <Page title="Agents">
      <AgentTable />
    </Page>
  );
}

export function AgentTable() {
  return (
    <RemoteTable
      title="Agents"
      source="ui/agents"
      columns={COLUMNS}
      sort="hostname"
      facet={{ key: "state", initial: "all", always: ["active"] }}
      empty={
        <Empty title="No agent is registered">
          Start <code>mesos-agent --master=…</code> on each machine that should run tasks.
        </Empty>
      }
    />
  );
}
