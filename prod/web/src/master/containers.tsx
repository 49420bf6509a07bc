/** What an agent's containers really use, as opposed to what is allocated to them. */

import { useEffect, useState } from "preact/hooks";
import * as format from "../lib/format";
import { useLive } from "../lib/live";
import { href } from "../lib/route";
import { Empty, Meter } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { onAgent } from "./api";
import { Chart, COLORS } from "./chart";

interface Container {
  container_id: string;
  framework_id: string;
  executor_id: string;
  source?: string;
  statistics?: Partial<
    Record<
      | "timestamp"
      | "cpus_user_time_secs"
      | "cpus_system_time_secs"
      | "cpus_limit"
      | "mem_rss_bytes"
      | "mem_limit_bytes",
      number
    >
  >;
}

interface Row {
  id: string;
  name: string;
  sandbox: string;
  time: number;
  cpuSeconds: number;
  /** Since the previous reading. */
  cpus?: number;
  cpusLimit: number;
  mem: number;
  memLimit: number;
}

interface Sample {
  time: number;
  cpus: number;
  mem: number;
}

const INTERVAL_MS = 2000;
const MAX_SAMPLES = 150;

function toRow(container: Container, before: Row[]): Row {
  const { container_id: id, framework_id, executor_id, statistics = {} } = container;
  const time = statistics.timestamp ?? 0;
  const cpuSeconds =
    (statistics.cpus_user_time_secs ?? 0) + (statistics.cpus_system_time_secs ?? 0);
  const last = before.find((row) => row.id === id && row.time < time);
  return {
    id,
    name: executor_id,
    sandbox: `/frameworks/${framework_id}/executors/${executor_id}/runs/latest`,
    time,
    cpuSeconds,
    cpus: last && Math.max(0, cpuSeconds - last.cpuSeconds) / (time - last.time),
    cpusLimit: statistics.cpus_limit ?? 0,
    mem: statistics.mem_rss_bytes ?? 0,
    memLimit: statistics.mem_limit_bytes ?? 0,
  };
}

const cpuText = (cpus: number) => cpus.toFixed(2);

function Gauge(props: { value: number; limit: number; text: (value: number) => string }) {
  const { value, limit, text } = props;
  const label = `${text(value)} of ${text(limit)}`;
  return (
    <span class="gauge wide">
      <Meter total={limit} segments={[{ kind: "used", value }]} label={label} />
      {label}
    </span>
  );
}

function columnsFor(agent: string): Column<Row>[] {
  const link = (row: Row) => href(["agents", agent, "browse"], { path: row.sandbox });
  return [
    { key: "name", title: "Executor", cell: (row) => <Clipped text={row.name} href={link(row)} /> },
    {
      key: "cpus",
      title: "CPUs",
      width: 17,
      minor: true,
      cell: (row) => <Gauge value={row.cpus ?? 0} limit={row.cpusLimit} text={cpuText} />,
    },
    {
      key: "mem",
      title: "Memory",
      width: 17,
      cell: (row) => <Gauge value={row.mem} limit={row.memLimit} text={format.bytes} />,
    },
  ];
}

function Trend(props: { title: string; samples: Sample[]; part: "cpus" | "mem" }) {
  const values = props.samples.map((sample) => sample[props.part]);
  const text = props.part === "cpus" ? cpuText : format.bytes;
  return (
    <section class="card usage" aria-label={props.title}>
      <div class="line">
        <h2>{props.title}</h2>
        <strong>{values.length > 0 ? text(values.at(-1) ?? 0) : "–"}</strong>
      </div>
      <Chart
        label={`${props.title} since this page was opened`}
        times={props.samples.map((sample) => sample.time)}
        series={[{ color: COLORS.used, values }]}
        describe={(index) => text(values[index] ?? 0)}
      />
    </section>
  );
}

export function LiveUsage({ agent }: { agent: string }) {
  const { data, error } = useLive<Container[]>(onAgent(agent, "containers"), {
    every: INTERVAL_MS,
    gap: Infinity,
  });
  const [{ rows, samples }, setReadings] = useState<{ rows?: Row[]; samples: Sample[] }>({
    samples: [],
  });
  useEffect(() => {
    if (!data) return;
    setReadings((last) => {
      const next = data.map((container) => toRow(container, last.rows ?? []));
      const sum = (part: "cpus" | "mem") => next.reduce((all, row) => all + (row[part] ?? 0), 0);
      const sample = { time: Date.now() / 1000, cpus: sum("cpus"), mem: sum("mem") };
      // The first reading has no CPU rate.
      return {
        rows: next,
        samples: last.rows ? [...last.samples, sample].slice(-MAX_SAMPLES) : [],
      };
    });
  }, [data]);
  return (
    <>
      <div class="columns">
        <Trend title="CPUs in use" samples={samples} part="cpus" />
        <Trend title="Memory in use" samples={samples} part="mem" />
      </div>
      <LocalTable
        title="Containers"
        titled
        prefix="containers."
        columns={columnsFor(agent)}
        sort="name"
        maxRows={6}
        loaded={{ data: error ? undefined : rows, error }}
        empty={<Empty title="No containers">Usage is shown here while tasks run.</Empty>}
      />
    </>
  );
}
