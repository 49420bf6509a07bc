import * as format from "../lib/format";
import { useLive } from "../lib/live";
import { right } from "../lib/rights";
import { href, useParam } from "../lib/route";
import { Button } from "../ui/actions";
import { Icon } from "../ui/icons";
import { Empty, Page, Status } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { AppList, AppSummary } from "./answers";
import { Counts, crumbsOf, isFollower, links, urls } from "./api";
import { askToDestroyGroup, askToScaleGroup } from "./dialogs";
import { HealthBar } from "./health";

/** An app, a pod, or a group with the sums of its members. */
interface Row extends Counts {
  id: string;
  name: string;
  isGroup: boolean;
  status: string;
  note: string;
  warnings: string[];
  cpus: number;
  mem: number;
}

const SUMMED = ["instances", "staged", "running", "healthy", "unhealthy", "cpus", "mem"] as const;
/** A group shows the first of these that one of its members has. */
const URGENCY = [
  "Failed",
  "Unsupported",
  "Delayed",
  "Waiting",
  "Canary",
  "Deploying",
  "Stopping",
  "Running",
  "Completed",
  "Suspended",
];

function rowsOf(apps: AppSummary[], group: string, flat: boolean): Row[] {
  const prefix = group.replace(/\/?$/, "/");
  const rows = new Map<string, Row>();
  for (const app of apps.filter(({ id }) => !isFollower(id))) {
    const path = app.id.slice(prefix.length);
    const name = flat ? path : (path.split("/")[0] ?? "");
    const isGroup = name !== path;
    const row: Row = {
      ...app,
      id: prefix + name,
      name,
      isGroup,
      note: isGroup ? "" : (app.reason ?? ""),
      warnings: [...(app.warnings ?? [])],
      cpus: (app.cpus ?? 0) * app.instances,
      mem: (app.mem ?? 0) * app.instances,
    };
    const sum = rows.get(name);
    if (sum) {
      for (const key of SUMMED) row[key] += sum[key];
      row.unchecked = (row.unchecked ?? 0) + (sum.unchecked ?? 0);
      sum.warnings.push(...row.warnings);
      row.warnings = sum.warnings;
      if (URGENCY.indexOf(sum.status) < URGENCY.indexOf(row.status)) row.status = sum.status;
    }
    rows.set(name, row);
  }
  return [...rows.values()];
}

// A cell has three lines, and the reason names the resource already.
const SHORTFALL = /; an instance needs [^;]*/g;

const COLUMNS: Column<Row>[] = [
  {
    key: "name",
    title: "Name",
    cell: (row) => (
      <>
        <Icon name={row.isGroup ? "folder" : "apps"} />
        <Clipped text={row.name} href={row.isGroup ? links.group(row.id) : links.app(row.id)} />
      </>
    ),
  },
  { key: "status", title: "Status", width: 8.5, cell: (row) => <Status state={row.status} /> },
  {
    key: "note",
    title: "Notes",
    minor: true,
    prose: true,
    value: (row) => `${row.warnings.length > 0 ? "with warnings " : ""}${row.note}`,
    cell: (row) => (
      <span class="muted" title={[row.note, ...row.warnings.slice(0, 5)].join("\n").trim()}>
        {row.warnings.length > 0 && (
          <strong class="warned">
            <Icon name="alert" /> {format.plural(row.warnings.length, "warning")}{" "}
          </strong>
        )}
        {row.note.replace(SHORTFALL, "")}
      </span>
    ),
  },
  {
    key: "cpus",
    title: "CPUs",
    width: 5,
    numeric: true,
    minor: true,
    cell: (row) => format.number(row.cpus),
  },
  {
    key: "mem",
    title: "Memory",
    width: 7,
    numeric: true,
    minor: true,
    cell: (row) => format.amount("mem", row.mem),
  },
  {
    key: "running",
    title: "Instances",
    width: 11,
    numeric: true,
    cell: (row) => (
      <span class="gauge instances">
        <HealthBar counts={row} />
        {`${row.running} of ${row.instances}`}
      </span>
    ),
  },
];

export function AppsPage() {
  const group = useParam("group", "/")[0].replace(/^\/?/, "/");
  const [search] = useParam("q");
  const { data, error } = useLive<AppList>(urls.summaries(group), { every: 5000 });
  const isRoot = group === "/";
  const create = href(["new"], { group: isRoot ? "" : group });
  const needs = right("deploy", group);
  const shown = { id: group, version: data?.stamp };
  const actions = (
    <>
      {!isRoot && data && (
        <>
          <Button needs={needs} onClick={() => askToScaleGroup(shown)}>
            Scale
          </Button>
          <Button kind="danger" needs={needs} onClick={() => askToDestroyGroup(shown)}>
            Destroy
          </Button>
        </>
      )}
      <Button kind="primary" needs={needs} href={create}>
        <Icon name="plus" /> New App
      </Button>
    </>
  );
  return (
    <Page
      title={isRoot ? "Apps" : group.slice(group.lastIndexOf("/") + 1)}
      crumbs={isRoot ? undefined : crumbsOf(group)}
      actions={actions}
    >
      <LocalTable
        title="Apps"
        columns={COLUMNS}
        sort="name"
        loaded={{ data: data && rowsOf(data.apps, group, search !== ""), error }}
        empty={<Empty title="No apps yet">An ID and a command are enough for one.</Empty>}
      />
    </Page>
  );
}
