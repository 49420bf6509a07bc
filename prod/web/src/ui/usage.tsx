/** Charts and a table of the CPUs and the memory that some containers use. */

import { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import * as format from "../lib/format";
import { Loaded } from "../lib/live";
import { Chart, COLORS } from "./chart";
import { Empty, Meter } from "./parts";
import { Clipped, Column, LocalTable } from "./table";

export type Statistics = Partial<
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

export interface Reading {
  id: string;
  name: string;
  link: string;
  statistics?: Statistics;
}

interface Row {
  id: string;
  name: string;
  link: string;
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

export const USAGE_INTERVAL_MS = 2000;
const MAX_SAMPLES = 150;

function toRow({ id, name, link, statistics = {} }: Reading, before: Row[]): Row {
  const time = statistics.timestamp ?? 0;
  const cpuSeconds =
    (statistics.cpus_user_time_secs ?? 0) + (statistics.cpus_system_time_secs ?? 0);
  const last = before.find((row) => row.id === id && row.time < time);
  return {
    id,
    name,
    link,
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
  if (limit === 0)
    return (
      <>
        {text(value)} <span class="muted">without a limit</span>
      </>
    );
  const label = `${text(value)} of ${text(limit)}`;
  return (
    <span class="gauge wide">
      <Meter total={limit} segments={[{ kind: "used", value }]} label={label} />
      {label}
    </span>
  );
}

function columnsFor(heading: string): Column<Row>[] {
  return [
    { key: "name", title: heading, cell: (row) => <Clipped text={row.name} href={row.link} /> },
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
        scale={text}
        describe={(index) => text(values[index] ?? 0)}
      />
    </section>
  );
}

/** Each new `loaded.data` adds a sample. `heading` is the title of the first column. */
export function Usage(props: {
  title: string;
  heading: string;
  loaded: Loaded<Reading[]>;
  /** Replaces the charts of the samples. */
  charts?: ComponentChildren;
}) {
  const { data, error } = props.loaded;
  const [{ rows, samples }, setReadings] = useState<{ rows?: Row[]; samples: Sample[] }>({
    samples: [],
  });
  useEffect(() => {
    if (!data) return;
    setReadings((last) => {
      const next = data.map((reading) => toRow(reading, last.rows ?? []));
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
      {props.charts ?? (
        <div class="columns">
          <Trend title="CPUs in use" samples={samples} part="cpus" />
          <Trend title="Memory in use" samples={samples} part="mem" />
        </div>
      )}
      <LocalTable
        title={props.title}
        titled
        prefix="containers."
        columns={columnsFor(props.heading)}
        sort="name"
        maxRows={6}
        loaded={{ data: error ? undefined : rows, error }}
        empty={<Empty title="Nothing is running">Usage is shown here while tasks run.</Empty>}
      />
    </>
  );
}
