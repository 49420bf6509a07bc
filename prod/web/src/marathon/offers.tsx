/** Why the offers that Marathon received did not fit a waiting app. */

import * as format from "../lib/format";
import { useLive } from "../lib/live";
import { href } from "../lib/route";
import { HostName } from "../ui/columns";
import { Empty, Time } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { useInfo } from "./api";

interface Value {
  name: string;
  scalar?: number;
  text?: string;
}

interface UnusedOffer {
  reason: string[];
  unfulfilledConstraints?: string[][];
  timestamp: string;
  offer: { hostname: string; resources: Value[]; attributes: Value[] };
}

interface Spec extends Record<string, unknown> {
  id: string;
}

interface QueueItem {
  app?: Spec;
  pod?: Spec;
  lastUnusedOffers: UnusedOffer[];
}

interface Row {
  hostname: string;
  reasons: string;
  attributes: string;
  timestamp: string;
}

const SHORTAGES: Record<string, [string, string] | undefined> = {
  InsufficientCpus: ["cpus", "CPUs"],
  InsufficientMemory: ["mem", "memory"],
  InsufficientDisk: ["disk", "disk"],
  InsufficientGpus: ["gpus", "GPUs"],
};

function describe(reason: string, unused: UnusedOffer, spec: Spec): string {
  const constraints = unused.unfulfilledConstraints?.map((parts) => parts.join(" "));
  if (reason === "UnfulfilledConstraint" && constraints?.length) {
    return `Constraint ${constraints.join(", ")}`;
  }
  const [name, label] = SHORTAGES[reason] ?? [];
  if (!name) return format.sentence(reason.replace(/\B[A-Z]/g, "_$&"));
  const offered = unused.offer.resources
    .filter((resource) => resource.name === name)
    .reduce((sum, resource) => sum + (resource.scalar ?? 0), 0);
  const needed = spec[name];
  const needs = typeof needed === "number" ? `needs ${format.amount(name, needed)}, ` : "";
  return `Not enough ${label}: ${needs}offered ${format.amount(name, offered)}`;
}

function rowsOf(queue: QueueItem[], id: string): Row[] {
  const item = queue.find(({ app, pod }) => (app ?? pod)?.id === id);
  const spec = item?.app ?? item?.pod;
  if (!item || !spec) return [];
  return item.lastUnusedOffers.map((unused) => ({
    hostname: unused.offer.hostname,
    reasons: unused.reason.map((reason) => describe(reason, unused, spec)).join(" · "),
    attributes: unused.offer.attributes
      .map(({ name, text, scalar }) => `${name}:${text ?? scalar ?? ""}`)
      .join(", "),
    timestamp: unused.timestamp,
  }));
}

const COLUMNS: Column<Row>[] = [
  { key: "hostname", title: "Host", cell: (row) => <HostName address={row.hostname} /> },
  {
    key: "reasons",
    title: "Rejected because",
    prose: true,
    cell: (row) => <Clipped text={row.reasons} />,
  },
  {
    key: "attributes",
    title: "Attributes",
    minor: true,
    cell: (row) => <Clipped text={row.attributes} />,
  },
  {
    key: "timestamp",
    title: "Offered",
    width: 7,
    minor: true,
    cell: (row) => <Time at={row.timestamp} />,
  },
];

export function RejectedOffers({ id, title }: { id: string; title: string }) {
  // Marathon has no event for an offer that it declines.
  const { data, error } = useLive<{ queue: QueueItem[] }>(
    "v2/queue?embed=lastUnusedOffers&embed=unfulfilledConstraints",
    { every: 3000, gap: 1000 },
  );
  const { info, masterUrl } = useInfo();
  const why = masterUrl && info?.frameworkId && masterUrl + href(["frameworks", info.frameworkId]);
  return (
    <LocalTable
      title={title}
      titled
      prefix="offers."
      columns={COLUMNS}
      sort="hostname"
      maxRows={6}
      loaded={{ data: data && rowsOf(data.queue, id), error }}
      empty={
        <Empty title="No offer has arrived">
          {why ? (
            <a href={why}>Ask the master why Marathon gets no offers.</a>
          ) : (
            "Marathon is not connected to a master. Check its --master flag and its log."
          )}
        </Empty>
      }
    />
  );
}
