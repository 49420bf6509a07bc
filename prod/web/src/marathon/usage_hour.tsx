/** An hour of an app's usage, from the samples that its agents keep. */

import * as format from "../lib/format";
import { Chart, COLORS } from "../ui/chart";

export interface Sample {
  timestamp: number;
  cpus_time_secs: number;
  cpus_limit: number;
  mem_rss_bytes: number;
  mem_limit_bytes: number;
}

interface Point {
  time: number;
  used: number;
  limit: number;
}

export const HOUR_SECONDS = 3600;
/** Longer than the agents' interval, so that every step has a sample of every instance. */
const STEP_SECONDS = 30;

function memoryOf(samples: Sample[]): Point[] {
  return samples.map((each) => ({
    time: each.timestamp,
    used: each.mem_rss_bytes,
    limit: each.mem_limit_bytes,
  }));
}

function cpusOf(samples: Sample[]): Point[] {
  return samples.flatMap(({ timestamp: time, cpus_time_secs: seconds, cpus_limit: limit }, i) => {
    const last = samples[i - 1];
    if (!last) return [];
    const used = Math.max(0, seconds - last.cpus_time_secs) / (time - last.timestamp);
    return [{ time, used, limit }];
  });
}

/** A limit applies to each instance, so this shows the busiest one of each step, and not a sum. */
function Hour(props: { title: string; points: Point[]; text: (value: number) => string }) {
  const { title, points, text } = props;
  const busiest = new Map<number, Point>();
  for (const point of points) {
    const step = Math.floor(point.time / STEP_SECONDS);
    if (point.used >= (busiest.get(step)?.used ?? 0)) busiest.set(step, point);
  }
  // The agents' clocks may be ahead of the browser's.
  const end = Math.max(Math.floor(Date.now() / 1000 / STEP_SECONDS), ...busiest.keys());
  const count = HOUR_SECONDS / STEP_SECONDS;
  const steps = Array.from({ length: count + 1 }, (_, i) => end - count + i);
  const shown = steps.map((step) => busiest.get(step));
  const known = shown.filter((point) => point !== undefined);
  let limit = known[0]?.limit ?? 0;
  const limits = shown.map((point) => (limit = point?.limit ?? limit) || null);
  const peak = known.sort((a, b) => a.used - b.used).at(-1);
  const describe = (point?: Point) =>
    point ? text(point.used) + (point.limit ? ` of ${text(point.limit)}` : "") : "no sample";
  return (
    <section class="card usage" aria-label={title}>
      <div class="line">
        <h2>{title}</h2>
        <span class="actions muted">{peak ? `Peak: ${describe(peak)}` : "No sample yet"}</span>
      </div>
      <Chart
        label={`${title} of the busiest instance in the last hour`}
        times={steps.map((step) => step * STEP_SECONDS)}
        series={[
          { color: COLORS.used, values: shown.map((point) => point?.used ?? null) },
          { color: COLORS.limit, values: limits, limit: true },
        ]}
        scale={text}
        describe={(index) => describe(shown[index])}
      />
    </section>
  );
}

export function UsageHour({ instances }: { instances: Sample[][] }) {
  return (
    <>
      <div class="columns">
        <Hour title="CPUs" points={instances.flatMap(cpusOf)} text={(cpus) => cpus.toFixed(2)} />
        <Hour title="Memory" points={instances.flatMap(memoryOf)} text={format.bytes} />
      </div>
      <p class="muted">
        A dashed line is the instance's limit, which includes a share for its supervisor, normally
        0.1 CPUs and 32 MiB. CPUs are capped only if the service or the host says so.
      </p>
    </>
  );
}
