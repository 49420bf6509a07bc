/** Views of resources that several pages share. */

import * as format from "../lib/format";
import { HostName } from "../ui/columns";
import { Children, Meter } from "../ui/parts";
import { Clipped, Column } from "../ui/table";
import { Amounts, links, PlacedRow, Resource, ResourceName, RESOURCES, Usage } from "./api";

export function UsageMeter({ name, usage }: { name: ResourceName; usage: Usage<number> }) {
  const text = (value: number) => format.amount(name, value);
  return (
    <Meter
      total={usage.total}
      segments={[
        { kind: "used", value: usage.used },
        { kind: "offered", value: usage.offered },
      ]}
      label={`${text(usage.used)} reserved and ${text(usage.offered)} offered of ${text(usage.total)}`}
    />
  );
}

export function UsageCard(props: Children & { name: ResourceName; usage: Usage<number> }) {
  const { name, usage } = props;
  const text = (value: number) => format.amount(name, value);
  return (
    <section class="card usage" aria-label={RESOURCES[name]}>
      <div class="line">
        <h2>{RESOURCES[name]} reserved</h2>
        <span class="muted">{text(usage.total)}</span>
        <strong>{format.percent(usage.used, usage.total)}</strong>
      </div>
      <UsageMeter name={name} usage={usage} />
      <div class="legend">
        <span class="used">{text(usage.used)} reserved</span>
        <span class="offered">{text(usage.offered)} offered</span>
        <span>{text(Math.max(0, round(usage.total - usage.used - usage.offered)))} unreserved</span>
      </div>
      {props.children}
    </section>
  );
}

/** Mesos counts in thousandths; this removes the noise of subtracting them. */
function round(value: number): number {
  return Math.round(value * 1000) / 1000;
}

export function sumOf(resources: Resource[], name: string): number {
  return resources.reduce(
    (sum, one) => sum + (one.name === name ? (one.scalar?.value ?? 0) : 0),
    0,
  );
}

export function valueText({ name, scalar, ranges, set }: Resource): string {
  if (scalar) return format.amount(name, scalar.value);
  const spans = ranges?.range?.map(({ begin, end }) => (begin === end ? begin : `${begin}–${end}`));
  return (spans ?? set?.item ?? []).join(", ");
}

export function amountColumn(name: ResourceName): Column<Amounts> {
  const cell = (row: Amounts) => format.amount(name, row[name]);
  return {
    key: name,
    title: RESOURCES[name],
    width: name === "cpus" ? 4.5 : 6,
    numeric: true,
    minor: true,
    cell,
  };
}

export const frameworkColumn: Column<PlacedRow> = {
  key: "framework",
  title: "Framework",
  minor: true,
  cell: (row) => <Clipped text={row.framework} href={links.framework(row.framework_id)} />,
};

export const agentColumn: Column<PlacedRow> = {
  key: "hostname",
  title: "Agent",
  cell: (row) => (
    <HostName address={row.hostname || row.agent_id} href={links.agent(row.agent_id)} />
  ),
};
