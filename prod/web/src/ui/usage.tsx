/** A table of the CPUs and the memory that some containers use. */

import { useEffect, useState } from "preact/hooks";
import * as format from "../lib/format";
import { Loaded } from "../lib/live";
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

export const USAGE_INTERVAL_MS = 2000;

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

/** `heading` is the title of the first column. */
export function Usage(props: { title: string; heading: string; loaded: Loaded<Reading[]> }) {
  const { data, error } = props.loaded;
  const [rows, setRows] = useState<Row[]>();
  useEffect(() => {
    if (data) setRows((last) => data.map((reading) => toRow(reading, last ?? [])));
  }, [data]);
  return (
    <LocalTable
      title={props.title}
      titled
      prefix="containers."
      columns={columnsFor(props.heading)}
      sort="name"
      maxRows={6}
      loaded={{ data: error ? undefined : rows, error }}
      empty={<Empty title="Nothing is running">Usage is shown here while instances run.</Empty>}
    />
  );
}
