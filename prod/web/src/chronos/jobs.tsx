import { send, withQuery } from "../lib/http";
import { JOBS, right } from "../lib/rights";
import { href } from "../lib/route";
import { Button, perform } from "../ui/actions";
import { Icon } from "../ui/icons";
import { Empty, Page, Time } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { jobLink, jobUrl, statusOf, Summary, useSummaries } from "./api";
import { RunStatus, runTone } from "./status";

/** A short run may end between the two clicks of a double click. */
const DOUBLE_CLICK_MS = 1000;
const clicked = new Set<string>();

/** Without `ifIdle`, Chronos would record a run that cannot start as missed. */
export function runNow(name: string, ifVersion?: string): void {
  if (clicked.has(name)) return;
  clicked.add(name);
  const release = () => setTimeout(() => clicked.delete(name), DOUBLE_CLICK_MS);
  const url = withQuery(jobUrl(name), { ifIdle: true, ifVersion });
  perform(send("PUT", url).finally(release), `Queued a run of ${name}`);
}

const UNITS: Record<string, string | undefined> = { TS: "s", TM: "min", TH: "h", D: "d" };

/** "Every 5 min" for an endless interval with a simple period, and otherwise the text itself. */
function triggerOf(job: Summary): string {
  if (job.parents.length > 0) return `After ${job.parents.join(", ")}`;
  const [, time, count, unit] = /^R\/.*\/P(T?)(\d+)([A-Z])$/.exec(job.schedule) ?? [];
  const name = UNITS[`${time}${unit}`];
  if (name) return `Every ${count} ${name}`;
  return (
    job.cron || (/^R[01]\//.test(job.schedule) && !job.nextRun ? "No further runs" : job.schedule)
  );
}

function Recent({ outcomes }: { outcomes: string[] }) {
  return (
    <span class="recent" role="img" aria-label={`Newest first: ${outcomes.join(", ") || "none"}`}>
      {[...outcomes].reverse().map((outcome) => (
        <span class={runTone(outcome)} title={outcome} />
      ))}
    </span>
  );
}

const COLUMNS: Column<Summary>[] = [
  {
    key: "name",
    title: "Job",
    cell: (job) => <Clipped text={job.name} href={jobLink(job.name)} />,
  },
  {
    key: "status",
    title: "Status",
    width: 8.5,
    value: statusOf,
    cell: (job) => <RunStatus outcome={statusOf(job)} />,
  },
  {
    key: "recent",
    title: "Recent runs",
    width: 9,
    minor: true,
    value: (job) => job.recent.filter((outcome) => runTone(outcome) === "bad").length,
    cell: (job) => <Recent outcomes={job.recent} />,
  },
  {
    key: "trigger",
    title: "Schedule",
    prose: true,
    minor: true,
    value: triggerOf,
    cell: (job) => <Clipped text={triggerOf(job)} />,
  },
  {
    key: "next",
    title: "Next run",
    width: 7.5,
    value: (job) => job.nextRun || "never",
    cell: (job) => <Time at={job.nextRun} />,
  },
  {
    key: "run",
    title: "Actions",
    width: 6.5,
    numeric: true,
    minor: true,
    unsortable: true,
    cell: (job) => (
      <Button kind="small" needs={right("deploy", job.name)} onClick={() => runNow(job.name)}>
        <Icon name="play" /> Run
      </Button>
    ),
  },
];

export function JobsPage() {
  const create = (
    <>
      <a class="button" href={href(["graph"])}>
        <Icon name="graph" /> Dependencies
      </a>
      <Button kind="primary" needs={right("deploy", JOBS)} href={href(["new-job"])}>
        <Icon name="plus" /> New Job
      </Button>
    </>
  );
  return (
    <Page title="Jobs" actions={create}>
      <LocalTable
        title="Jobs"
        columns={COLUMNS}
        sort="name"
        loaded={useSummaries()}
        empty={<Empty title="No jobs yet">A job needs a name, a command and a schedule.</Empty>}
      />
    </Page>
  );
}
