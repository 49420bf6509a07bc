import { Meter } from "../ui/parts";
import { Counts } from "./api";

function partsOf(counts: Counts) {
  const { instances, staged, running, unhealthy, unchecked = 0 } = counts;
  const healthy = Math.max(0, counts.healthy - unchecked);
  return [
    { kind: "good", value: healthy, label: "healthy" },
    { kind: "bad", value: unhealthy, label: "unhealthy" },
    { kind: "used", value: running - healthy - unhealthy, label: "running, health unknown" },
    { kind: "warn", value: staged, label: "starting" },
    { kind: "", value: Math.max(0, instances - running - staged), label: "not placed" },
  ].filter((part) => part.value > 0);
}

export function HealthBar({ counts }: { counts: Counts }) {
  const parts = partsOf(counts);
  const total = Math.max(counts.instances, counts.running + counts.staged);
  const label = parts.map((part) => `${part.value} ${part.label}`).join(", ") || "No instances";
  return <Meter total={total} segments={parts} label={label} />;
}

export function HealthLegend({ counts }: { counts: Counts }) {
  return (
    <div class="legend">
      {partsOf(counts).map(({ kind, value, label }) => (
        <span class={kind}>
          {value} {label}
        </span>
      ))}
    </div>
  );
}
