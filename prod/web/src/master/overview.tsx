import { ClusterHealth } from "../cluster/problems";
import * as format from "../lib/format";
import { useLive } from "../lib/live";
import { href } from "../lib/route";
import { Empty, Page, When } from "../ui/parts";
import { RemotePage } from "../ui/table";
import { History, RESOURCE_NAMES, ResourceName, RESOURCES, Summary } from "./api";
import { Chart, COLORS } from "../ui/chart";
import { UsageCard } from "./resources";
import { TaskTable } from "./tasks";

function ResourceChart(props: { name: ResourceName; summary: Summary; history?: History }) {
  const { name, summary, history } = props;
  const kept = history?.times.filter((time) => time < summary.now) ?? [];
  const values = (part: "total" | "used" | "offered") => [
    ...(history?.resources[name][part].slice(0, kept.length) ?? []),
    summary.resources[name][part],
  ];
  const [total, used, offered] = [values("total"), values("used"), values("offered")];
  const text = (list: number[], index: number) => format.amount(name, list[index] ?? 0);
  return (
    <Chart
      label={`${RESOURCES[name]} reserved and offered over time`}
      times={[...kept, summary.now]}
      series={[
        { color: COLORS.limit, values: total, limit: true },
        {
          color: COLORS.offered,
          values: used.map((value, i) => value + (offered[i] ?? 0)),
          stacked: true,
        },
        { color: COLORS.used, values: used },
      ]}
      describe={(index) => `${text(used, index)} reserved, ${text(offered, index)} offered`}
    />
  );
}

/** Agents and frameworks that need attention, each with a link to them. */
function Trouble({ table, noun, states }: { table: string; noun: string; states: string[] }) {
  const { data } = useLive<RemotePage<never>>(`ui/${table}?facet=state&limit=0`, { gap: 1000 });
  return (
    <>
      {states.map((state) => {
        const count = data?.counts[state];
        return (
          count && (
            <a class="status warn" href={href([table], { show: state })}>
              {format.plural(count, noun)} {state}
            </a>
          )
        );
      })}
    </>
  );
}

export function OverviewPage() {
  const summary = useLive<Summary>("ui/summary", { every: 10_000, gap: 500 });
  const history = useLive<History>("ui/history", { every: 10_000, gap: 10_000 }).data;
  const absent = ["disconnected", "recovering"];
  return (
    <Page
      title="Overview"
      actions={
        <>
          <Trouble table="agents" noun="agent" states={[...absent, "unreachable", "draining"]} />
          <Trouble table="frameworks" noun="framework" states={absent} />
        </>
      }
    >
      <ClusterHealth />
      <When loaded={summary}>
        {(data) => (
          <div class="columns small">
            {RESOURCE_NAMES.filter((name) => name !== "gpus" || data.resources.gpus.total > 0).map(
              (name) => (
                <UsageCard key={name} name={name} usage={data.resources[name]}>
                  <ResourceChart name={name} summary={data} history={history} />
                </UsageCard>
              ),
            )}
          </div>
        )}
      </When>
      <TaskTable title="Active tasks" phase="active" maxRows={8} />
      <TaskTable
        title="Recently ended tasks"
        phase="ended"
        maxRows={8}
        empty={<Empty title="No task has ended">Tasks that finish or fail are listed here.</Empty>}
      />
    </Page>
  );
}
