import { useEffect, useRef, useState } from "preact/hooks";
import UPlot from "uplot";
import "uplot/dist/uPlot.min.css";

export interface Series {
  color: string;
  /** Null leaves a gap. */
  values: (number | null)[];
  /** A dashed line for a limit, instead of an area. */
  limit?: boolean;
  /** The area reaches down only to the next series. */
  stacked?: boolean;
}

const HEIGHT = 104;
const MIN_SECONDS = 60;
const DAY_SECONDS = 86400;
/** Keeps noise around zero from filling the chart. */
const MIN_TOP = 0.1;
/** A canvas cannot use the style sheet's variables. These suit both themes. */
export const COLORS = { used: "#6a70ee", offered: "#e8a531", limit: "#949bab" };
const AXIS = {
  stroke: "#858c9d",
  font: "11px Inter, system-ui, sans-serif",
  gap: 4,
  ticks: { show: false },
  grid: { stroke: "#858c9d22", width: 1 },
};
const time = new Intl.DateTimeFormat(undefined, { timeStyle: "short", hourCycle: "h23" });
const exactTime = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });
const day = new Intl.DateTimeFormat(undefined, { month: "short", day: "numeric" });

function timeRange(times: ArrayLike<number> = []): [number, number] {
  const last = times[times.length - 1] ?? Date.now() / 1000;
  return [Math.min(times[0] ?? last, last - MIN_SECONDS), last];
}

function optionsFor(
  series: Series[],
  onCursor: (index?: number) => void,
  scale?: (value: number) => string,
): UPlot.Options {
  return {
    width: 0,
    height: HEIGHT,
    padding: [scale ? 8 : 4, 0, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, points: { show: false } },
    scales: {
      x: { range: (plot) => timeRange(plot.data[0]) },
      y: { range: (_, __, max) => [0, Math.max(max, MIN_TOP)] },
    },
    bands: series.flatMap(({ stacked }, i): UPlot.Band[] =>
      stacked ? [{ series: [i + 1, i + 2] }] : [],
    ),
    axes: [
      {
        ...AXIS,
        size: 20,
        space: 70,
        values: (plot, ticks, _, __, step) =>
          ticks.map((tick) => {
            const x = plot.valToPos(tick, "x");
            const fits = x > 26 && x < plot.bbox.width / devicePixelRatio - 26;
            return fits
              ? (step < 60 ? exactTime : step < DAY_SECONDS ? time : day).format(tick * 1000)
              : "";
          }),
      },
      scale
        ? {
            ...AXIS,
            size: 66,
            splits: (_, __, ___, max) => [0, max / 2, max],
            values: (_, ticks) => ticks.map(scale),
          }
        : { show: false },
    ],
    series: [
      {},
      ...series.map(({ color, limit }) => ({
        stroke: color,
        points: { show: false },
        ...(limit ? { dash: [4, 4], width: 1 } : { fill: `${color}30`, width: 1.5 }),
      })),
    ],
    hooks: { setCursor: [(plot) => onCursor(plot.cursor.idx ?? undefined)] },
  };
}

/** Areas over time. The number and the colours of `series` must not change. */
export function Chart(props: {
  label: string;
  times: number[];
  series: Series[];
  /** Labels the vertical axis. It must not change. */
  scale?: (value: number) => string;
  /** The text for the sample under the pointer. */
  describe: (index: number) => string;
}) {
  const element = useRef<HTMLDivElement>(null);
  const plot = useRef<UPlot>();
  const [cursor, setCursor] = useState<number>();
  const [options] = useState(() => optionsFor(props.series, setCursor, props.scale));
  useEffect(() => {
    const parent = element.current;
    if (!parent) return;
    const created = (plot.current = new UPlot(options, undefined, parent));
    const observer = new ResizeObserver(() =>
      created.setSize({ width: parent.clientWidth, height: HEIGHT }),
    );
    observer.observe(parent);
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, [options]);
  useEffect(() => {
    plot.current?.setData([props.times, ...props.series.map(({ values }) => values)]);
  }, [props.times, props.series]);
  const at = cursor === undefined ? undefined : props.times[cursor];
  return (
    <div class="chart" role="img" aria-label={props.label}>
      <div ref={element} style={{ height: HEIGHT }} />
      {cursor !== undefined && at !== undefined && (
        <span class="readout">
          {day.format(at * 1000)}, {exactTime.format(at * 1000)} · {props.describe(cursor)}
        </span>
      )}
    </div>
  );
}
