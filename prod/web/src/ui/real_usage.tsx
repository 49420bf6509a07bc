/** What a host or some services really use, beside what is reserved: now, and for a week. */

import * as format from "../lib/format";
import { withQuery } from "../lib/http";
import { useEach } from "../lib/live";
import { useParam } from "../lib/route";
import { Chart, COLORS } from "./chart";
import { Card, Meter, Notice, Pending, Tabs } from "./parts";

/** A key is absent if it was not measured. */
export type Measures = Record<string, number | undefined>;

export interface UsageReport {
  now?: Measures;
  history?: (Measures & { time: number; seconds: number })[];
  total?: Measures;
  load?: number;
}

const NOW_MS = 3000;
const HISTORY_MS = 60_000;
const SPANS = [
  { value: "86400", label: "Day" },
  { value: "604800", label: "Week" },
];

const bytes = (value: number) => format.bytes(Math.round(value));
const perSecond = (value: number) => `${bytes(value)}/s`;
/** The title, the keys of the area and of the dashed line, and what the line is. */
const CHARTS = [
  ["CPUs", "cpus", "cpus_reserved", "reserved", (cpus: number) => cpus.toFixed(2)],
  ["Memory", "mem_bytes", "mem_reserved_bytes", "reserved", bytes],
  ["Disk", "disk_bytes", "disk_reserved_bytes", "reserved", bytes],
  ["Network", "net_rx_bytes_per_sec", "net_tx_bytes_per_sec", "sent", perSecond],
] as const;

function sum(all: (Measures | undefined)[], key: string): number | undefined {
  const values = all.flatMap((each) => each?.[key] ?? []);
  return values.length > 0 ? values.reduce((a, b) => a + b) : undefined;
}

/** The samples of each time in Unix seconds. A time without samples leaves a gap. */
function timeline(past: UsageReport[], present: UsageReport[]) {
  const now = Date.now() / 1000;
  const points = new Map<number, (Measures | undefined)[]>();
  for (const sample of past.flatMap(({ history }) => history ?? [])) {
    const [time, end] = [sample.time / 1000, sample.time / 1000 + sample.seconds];
    points.set(time, [...(points.get(time) ?? []), sample]);
    if (end + sample.seconds < now && !points.has(end)) points.set(end, []);
  }
  const measured = present.map((report) => report.now);
  return [...points.set(now, measured)].sort(([a], [b]) => a - b);
}

/** Adds up the reports of `sources`, which take the parameter "usage". */
export function RealUsage({ sources }: { sources: string[] | undefined }) {
  const [asked, setSpan] = useParam("span", "86400");
  const span = SPANS.find(({ value }) => value === asked)?.value ?? "86400";
  const urls = (usage: string) => sources?.map((source) => ({ url: withQuery(source, { usage }) }));
  const present = useEach<UsageReport>(urls("0"), NOW_MS);
  const past = useEach<UsageReport>(urls(span), HISTORY_MS);
  const reports = present.data ?? [];
  const points = timeline(past.data ?? [], reports);
  const { total: totals, load } = reports[0] ?? {};
  if (present.error?.status === 403)
    return (
      <Card title="Real usage">
        <Pending error={present.error} />
      </Card>
    );
  const cards = CHARTS.map(([title, key, lineKey, lineName, text]) => {
    const [area = [], line = []] = [key, lineKey].map((name) =>
      points.map(([, samples]) => sum(samples, name) ?? null),
    );
    const measured = reports.map(({ now }) => now);
    const [used, second, total] = [sum(measured, key), sum(measured, lineKey), totals?.[key]];
    const or = (value?: number | null) => (typeof value === "number" ? text(value) : "–");
    const areaName = title === "Network" ? "received" : "used";
    return (
      <section key={title} class="card usage" aria-label={`${title} in use`}>
        <div class="line">
          <h2>{title}</h2>
          <span class="muted">{total !== undefined && text(total)}</span>
          <strong>{total && used !== undefined ? format.percent(used, total) : or(used)}</strong>
        </div>
        {!!total && (
          <Meter total={total} segments={[{ kind: "used", value: used ?? 0 }]} label={or(used)} />
        )}
        <div class="legend">
          <span class="used">{`${or(used)} ${areaName}`}</span>
          <span class="idle">{`${or(second)} ${lineName}`}</span>
          {title === "CPUs" && load !== undefined && `load ${load.toFixed(2)}`}
        </div>
        <Chart
          label={`${title} over time`}
          times={points.map(([time]) => time)}
          series={[
            { color: COLORS.used, values: area },
            { color: COLORS.limit, values: line, limit: true },
          ]}
          scale={text}
          describe={(i) => `${or(area[i])} ${areaName}, ${or(line[i])} ${lineName}`}
        />
      </section>
    );
  });
  return (
    <>
      {present.error && (
        <Notice tone="warn" title="A host does not report its usage, and is left out">
          <p>{present.error.message}</p>
        </Notice>
      )}
      <div class="line">
        <h2>Real usage</h2>
        <div class="actions">
          <Tabs label="Period" tabs={SPANS} value={span} onChange={setSpan} />
        </div>
      </div>
      <div class="columns">{cards}</div>
    </>
  );
}
