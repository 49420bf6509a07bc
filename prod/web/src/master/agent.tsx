import { isDown, ProblemList, useProblemsOfAgent } from "../cluster/problems";
import * as format from "../lib/format";
import { agentName, hostName } from "../lib/hosts";
import { withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { href } from "../lib/route";
import { Card, Empty, Facts, Notice, Page, Status, tags, Time, When } from "../ui/parts";
import { RealUsage } from "../ui/real_usage";
import { Column, LocalTable } from "../ui/table";
import { onAgent, Resource, RESOURCE_NAMES, RESOURCES, Unavailability } from "./api";
import { LiveUsage } from "./containers";
import { AgentActions, DrainProgress } from "./drain";
import { sumOf, valueText } from "./resources";
import { TaskTable } from "./tasks";

interface Agent {
  id: string;
  state: string;
  hostname: string;
  address: string;
  version: string;
  since: number;
  attributes: Record<string, string | number>;
  resources: Resource[];
  used: Resource[];
  offered: Resource[];
  domain?: { fault_domain?: Record<"region" | "zone", { name: string }> };
  unavailability?: Unavailability;
}

const role = (resource: Resource) => resource.reservations?.at(-1)?.role;
const volume = (resource: Resource) => resource.disk?.persistence?.id;
const kind = (resource: Resource) => format.sentence(resource.reservations?.at(-1)?.type ?? "");

const RESERVATION_COLUMNS: Column<Resource>[] = [
  { key: "role", title: "Role", value: role, cell: role },
  { key: "name", title: "Resource", cell: (resource) => resource.name },
  { key: "amount", title: "Amount", value: (resource) => resource.scalar?.value, cell: valueText },
  { key: "kind", title: "Reservation", minor: true, value: kind, cell: kind },
  { key: "volume", title: "Persistent volume", value: volume, cell: volume },
];

function AgentFacts({ agent }: { agent: Agent }) {
  const domain = agent.domain?.fault_domain;
  const common: string[] = RESOURCE_NAMES;
  const others = agent.resources.filter((resource) => !common.includes(resource.name));
  const shares = RESOURCE_NAMES.flatMap((name) => {
    const [used, total] = [sumOf(agent.used, name), sumOf(agent.resources, name)];
    const text = `${format.amount(name, used)} of ${format.amount(name, total)}`;
    return total > 0 ? `${RESOURCES[name]} ${text}` : [];
  });
  const maintenance = agent.unavailability?.start.nanoseconds;
  return (
    <Card>
      <Facts
        items={[
          ["Address", agent.address],
          ["Registered", <Time at={agent.since} />],
          ["Mesos API", agent.version],
          ["Region and zone", domain && `${domain.region.name}, ${domain.zone.name}`],
          ["Labels", tags(Object.entries(agent.attributes).map((pair) => pair.join(":")))],
          ["Reserved", tags(shares)],
          ["Other resources", tags(others.map((one) => `${one.name} ${valueText(one)}`))],
          ["Maintenance", maintenance && format.date(maintenance / 1e9)],
          ["ID", <code>{agent.id}</code>],
        ]}
      />
    </Card>
  );
}

function Details({ agent }: { agent: Agent }) {
  const reserved = agent.resources.filter(role);
  return (
    <>
      <DrainProgress agent={agent.id} />
      <AgentFacts agent={agent} />
      <RealUsage sources={[onAgent(agent.id, "containers")]} />
      <LiveUsage agent={agent.id} />
      {reserved.length > 0 && (
        <LocalTable
          title="Reservations"
          titled
          prefix="reserved."
          columns={RESERVATION_COLUMNS}
          sort="role"
          maxRows={8}
          loaded={{ data: reserved }}
          empty={null}
        />
      )}
    </>
  );
}

/** Of an agent that is not registered, the master knows only this. */
type Absent = Pick<Agent, "hostname"> & { state: "unreachable" | "recovering"; since?: number };

function Absence({ state, since }: Absent) {
  return state === "recovering" ? (
    <Notice tone="busy" title="This agent has not registered with the new leader yet" />
  ) : (
    <Notice tone="warn" title="This agent is unreachable">
      <p>
        The masters stopped waiting for it <Time at={since} />. Its details return when it does.
      </p>
    </Notice>
  );
}

export function AgentPage({ id, section }: { id: string; section: "agents" | "hosts" }) {
  const loaded = useLive<Agent | Absent>(withQuery("ui/agent", { id }));
  const { hostname = "", state } = loaded.data ?? {};
  const agent = loaded.data && "address" in loaded.data ? loaded.data : undefined;
  const [host, problems] = useProblemsOfAgent(id, hostName(hostname));
  const name = agentName(host, agent?.address);
  const shown = state === "active" && isDown(host, problems) ? "disconnected" : state;
  return (
    <Page
      title={name}
      crumbs={[{ label: format.sentence(section), href: href([section]) }]}
      status={shown && <Status state={shown} />}
      actions={agent && <AgentActions id={id} hostname={name} state={agent.state} />}
    >
      <ProblemList problems={problems} />
      <When loaded={loaded}>
        {(data) => ("address" in data ? <Details agent={data} /> : <Absence {...data} />)}
      </When>
      <TaskTable
        title="Tasks"
        where={{ agent_id: id }}
        maxRows={10}
        empty={<Empty title="No tasks">Tasks that are placed on this agent appear here.</Empty>}
      />
    </Page>
  );
}
