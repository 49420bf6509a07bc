import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { useLive } from "../lib/live";
import { inPageTerms } from "../lib/refusal";
import { host, text, time } from "../ui/columns";
import { Empty, Notice, Page, Status, Time, Tone } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { Backups, Transfer, TransferList, Volume, VolumeList } from "./answers";
import { links } from "./api";

const TONES: Partial<Record<string, Tone>> = {
  "in-use": "good",
  succeeded: "good",
  "up to date": "good",
  creating: "busy",
  closed: "busy",
  running: "busy",
  waiting: "warn",
  overdue: "bad",
  unreachable: "bad",
  failed: "bad",
};

export function VolumeStatus({ state }: { state: string }) {
  return <Status state={state.replace("-", " ")} tone={TONES[state] ?? "idle"} />;
}

function state<Row>(value: (row: Row) => string): Column<Row> {
  const cell = (row: Row) => <VolumeStatus state={value(row)} />;
  return { key: "state", title: "State", width: 9, value, cell };
}

/** False for a copy that is only kept, or is still being written. */
export const isCurrent = ({ state }: Volume) =>
  !["kept", "replaced", "incomplete", "deleted"].includes(state);
export const appsOf = (row: Volume) => row.apps ?? [row.appId ?? ""];
/** The last report of a silent host may still say that the volume is in use. */
export const stateOf = (row: Volume) =>
  row.hostSilent && isCurrent(row) ? "unreachable" : row.state;
export const scheduleOf = ({ everySeconds }: Backups) =>
  everySeconds > 0 ? `Every ${format.duration(everySeconds)}` : "None";

export function usageOf({ usedBytes, size }: Volume): string {
  const used = usedBytes === undefined ? "–" : format.bytes(usedBytes);
  return size === undefined ? used : `${used} of ${format.amount("disk", size)}`;
}

export function progressOf(row: Transfer): string {
  if (row.state !== "running" || row.bytesTotal === 0) return row.error || row.step;
  return `${row.step}: ${format.bytes(row.bytesDone)} of ${format.bytes(row.bytesTotal)}`;
}

/** The failure of a backup that a user has started is only in the record of its transfer. */
function withLatestOutcomes({ backups, transfers }: TransferList): Backups[] {
  return backups.map((row) => {
    const latest = transfers
      .filter(({ kind, finishedAt }) => kind === "backup" && finishedAt)
      .filter(({ volume, instanceId }) => volume === row.volume && instanceId === row.instanceId)
      .at(-1);
    const isLatest = (latest?.finishedAt ?? "") >= (row.lastSuccess ?? "");
    return latest?.state === "failed" && isLatest ? { ...row, lastError: latest.error } : row;
  });
}

function healthOf(row: Backups): string {
  if (row.overdue) return "overdue";
  if (row.lastError) return "failed";
  if (!row.lastSuccess) return "waiting";
  return row.everySeconds > 0 ? "up to date" : "succeeded";
}

const VOLUMES: Column<Volume>[] = [
  {
    ...text("Volume", (row: Volume) => row.name),
    cell: ({ kind, name }) => (
      <Clipped text={name} href={kind === "named" ? links.volume(name) : undefined} />
    ),
  },
  text("Kind", (row) => format.sentence(row.kind), true),
  {
    key: "apps",
    title: "Services",
    minor: true,
    value: (row) => appsOf(row).join(", "),
    cell: (row) => {
      const [first, ...others] = appsOf(row);
      const linked = first && others.length === 0 && row.state !== "kept";
      return <Clipped text={appsOf(row).join(", ")} href={linked ? links.app(first) : undefined} />;
    },
  },
  host("Host", (row) => row.host),
  { key: "usedBytes", title: "Used", width: 11, numeric: true, minor: true, cell: usageOf },
  state(stateOf),
  time("Expires", (row) => row.expiresAt),
];

const KEPT = [
  ...VOLUMES.filter(({ title }) => title !== "Kind"),
  time("Replaced", (row: Volume) => row.replacedAt),
];

const TRANSFERS: Column<Transfer>[] = [
  text("Volume", (row) => row.volume),
  text("Action", (row) => format.sentence(row.kind)),
  { ...host("From", (row: Transfer) => row.from), minor: true },
  { ...host("To", (row: Transfer) => row.to), minor: true },
  text("Progress", (row) => (row.finishedAt ? inPageTerms(row.error) : progressOf(row)), true),
  state((row) => row.state),
  time("Started", (row) => row.startedAt),
];

const BACKUPS: Column<Backups>[] = [
  text("Volume", (row) => row.volume),
  text(
    "Result",
    (row) => inPageTerms(row.lastError) || format.plural(row.ids.length, "backup"),
    true,
  ),
  text("Schedule", scheduleOf, true),
  text("Repository", (row) => row.repository, true),
  state(healthOf),
  time("Latest success", (row) => row.lastSuccess),
];

export const LIVE = { gap: 1000, every: 2000 };
const MAX_NOTICES = 3;

/** The volumes of an app or a group. */
export function useVolumes(id: string): Volume[] | undefined {
  return useLive<VolumeList>(`v2/quorate/volumes${encodeURI(id)}?usage=true`, LIVE).data?.volumes;
}

/** The volumes of an app and their usage, if it has any. */
export function VolumeUsage({ id }: { id: string }) {
  const volumes = useVolumes(id);
  if (!volumes?.length) return null;
  return (
    <LocalTable
      title="Volumes"
      titled
      prefix="usage."
      columns={VOLUMES}
      sort="volume"
      maxRows={6}
      loaded={{ data: volumes }}
      empty={null}
    />
  );
}

interface ClusterSchedule {
  /** False for a cluster that was set up by hand. */
  possible: boolean;
  scheduled: boolean;
  recent: boolean;
  /** In seconds since 1970. */
  lastSuccess?: number;
}

function ClusterBackup() {
  const { data, error } = useLive<ClusterSchedule>("ui/backup-schedule", {
    every: 10_000,
    gap: 5000,
  });
  if (!data?.possible || error) return null;
  if (!data.scheduled) {
    return (
      <Notice tone="warn" title="The cluster itself has no scheduled backup">
        <p>
          A restore also needs its projects, secrets and keys. Run <code>mesos backup</code> with{" "}
          <code>--every</code> on a master host.
        </p>
      </Notice>
    );
  }
  const title = `The backup of the cluster itself is ${data.recent ? "up to date" : "overdue"}`;
  return (
    <Notice tone={data.recent ? "good" : "bad"} title={title}>
      {!!data.lastSuccess && (
        <p>
          The latest was taken <Time at={data.lastSuccess} />.
        </p>
      )}
    </Notice>
  );
}

export function VolumesPage() {
  const { data, error } = useLive<VolumeList>("v2/quorate/volumes?usage=true&deleted=true", LIVE);
  const work = useLive<TransferList>("v2/quorate/transfers", LIVE);
  const failed = data?.volumes.filter((one) => one.state === "failed").slice(0, MAX_NOTICES);
  const kept = data?.volumes.filter((one) => !isCurrent(one)) ?? [];
  return (
    <Page title="Volumes and backups">
      {failed?.map((one) => (
        <Notice
          key={one.name}
          tone="bad"
          title={`${one.name} is unusable on ${hostName(one.host)}`}
        >
          <p>{one.reason}.</p>
        </Notice>
      ))}
      <ClusterBackup />
      <LocalTable
        title="Volumes"
        columns={VOLUMES}
        sort="volume"
        maxRows={12}
        loaded={{ data: data?.volumes.filter(isCurrent), error }}
        empty={
          <Empty title="There are no volumes">
            The <code>volumes</code> of a Compose file appear here.
          </Empty>
        }
      />
      {kept.length > 0 && (
        <LocalTable
          title="Kept copies"
          titled
          prefix="kept."
          columns={KEPT}
          sort="volume"
          maxRows={6}
          loaded={{ data: kept, error }}
          empty={null}
        />
      )}
      <LocalTable
        title="Transfers"
        titled
        prefix="transfers."
        columns={TRANSFERS}
        sort="-started"
        maxRows={6}
        loaded={{ data: work.data?.transfers, error: work.error }}
        empty={
          <Empty title="Nothing has been moved, backed up or restored">
            Open a volume to move it to another host.
          </Empty>
        }
      />
      <LocalTable
        title="Backups"
        titled
        prefix="backups."
        columns={BACKUPS}
        sort="volume"
        maxRows={6}
        loaded={{ data: work.data && withLatestOutcomes(work.data), error: work.error }}
        empty={
          <Empty title="No volume has a backup">
            Open a volume to back it up, once or on a schedule.
          </Empty>
        }
      />
    </Page>
  );
}
