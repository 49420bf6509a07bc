import * as format from "../lib/format";
import { get, send, withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { right } from "../lib/rights";
import { href, navigate } from "../lib/route";
import { ask, Button, perform } from "../ui/actions";
import { Events } from "../ui/events";
import { Icon } from "../ui/icons";
import { Card, Facts, Notice, Page, Time, useNow, When } from "../ui/parts";
import { ifUnchanged, staleness } from "../ui/stale";
import {
  API,
  Job,
  jobLink,
  jobUrl,
  Run,
  saveJob,
  serviceOfJob,
  stampedJobUrl,
  useInfo,
} from "./api";
import { runNow } from "./jobs";
import { RunHistory } from "./runs";
import { RunStatus } from "./status";

const isOpen = (run: Run) => ["queued", "running", "retrying"].includes(run.outcome);

/** The API replaces the whole job, so this reads it just before. */
async function setDisabled(name: string, disabled: boolean): Promise<void> {
  const { stamp, ...job } = await get<Job>(stampedJobUrl(name));
  await saveJob({ ...job, disabled }, stamp);
}

function askToKill(name: string): void {
  ask({
    title: `Kill the runs of ${name}?`,
    body: <p>Its running tasks are killed and are not retried. The schedule continues.</p>,
    verb: "Kill",
    danger: true,
    done: `Killing the runs of ${name}`,
    run: () => send("DELETE", `${API}/task/kill/${encodeURIComponent(name)}`),
  });
}

function askToDelete(name: string, stamp: string | undefined): void {
  let force = false;
  ask({
    title: `Delete ${name}?`,
    body: (
      <p>
        Its tasks are killed and its list of runs is deleted. Its events stay. This cannot be
        undone.
      </p>
    ),
    verb: "Delete",
    danger: true,
    done: `Deleted ${name}`,
    forcible: (error) => {
      if (!error.hasCode("needs-force")) return staleness(error);
      force = true;
      return `Other jobs depend on it and would inherit its schedule or parents: ${error.message}`;
    },
    run: async (_, anyway) => {
      await ifUnchanged(stamp, anyway, (ifVersion) =>
        send("DELETE", withQuery(jobUrl(name), { force, ifVersion })),
      );
      navigate(href(["jobs"]));
    },
  });
}

function Actions({ name, job, busy }: { name: string; job: Job; busy: boolean }) {
  const toggle = job.disabled ? "Enable" : "Disable";
  // Chronos leaves the changes of such a job to its project.
  const service = serviceOfJob(name);
  const needs = right("deploy", name);
  return (
    <>
      <Button kind="primary" needs={needs} onClick={() => runNow(name, job.stamp)}>
        <Icon name="play" /> Run now
      </Button>
      {busy && (
        <Button needs={needs} onClick={() => askToKill(name)}>
          Kill
        </Button>
      )}
      {service ? (
        <a class="button" href={href(["apps", service])}>
          Service
        </a>
      ) : (
        <>
          <Button needs={needs} href={href(["jobs", name, "edit"])}>
            Edit
          </Button>
          <Button
            needs={needs}
            onClick={() => perform(setDisabled(name, !job.disabled), `${toggle}d ${name}`)}
          >
            {toggle}
          </Button>
          <Button kind="danger" needs={needs} onClick={() => askToDelete(name, job.stamp)}>
            Delete
          </Button>
        </>
      )}
    </>
  );
}

function JobLinks({ names }: { names: string[] }) {
  return (
    <span class="line">
      {names.map((name) => (
        <a href={jobLink(name)}>{name}</a>
      ))}
    </span>
  );
}

function JobFacts({ name, job }: { name: string; job: Job }) {
  const next = useLive<{ next: string[]; waitingFor: string[] }>(
    `${jobUrl(name)}/next?limit=1`,
  ).data;
  const schedule = job.cron || job.schedule;
  return (
    <Card>
      {job.command && <pre class="code command">{job.command}</pre>}
      <Facts
        items={[
          ["Description", job.description],
          ["Schedule", schedule && <code>{schedule}</code>],
          ["Time zone", job.scheduleTimeZone],
          ["Next run", next?.next[0] && <Time at={next.next[0]} />],
          ["Runs after", job.parents && <JobLinks names={job.parents} />],
          ["Waiting for", !!next?.waitingFor.length && <JobLinks names={next.waitingFor} />],
          ["Results", `${job.successCount} succeeded, ${job.errorCount} failed`],
          ["Resources", `${job.cpus} CPUs, ${format.amount("mem", job.mem ?? 0)}`],
          ["Image", job.container?.image?.replace(/@sha256:.*/, "")],
          ["Owner", job.owner],
        ]}
      />
    </Card>
  );
}

function Queued({ run }: { run: Run }) {
  const info = useInfo();
  // Every run is queued for a moment.
  if (useNow() - (format.seconds(run.due) ?? 0) < 5) return null;
  return (
    <Notice tone="warn" title="A run is waiting for an offer that fits">
      <p>
        Check the job's resources and constraints
        {info?.masterUrl && (
          <>
            , and{" "}
            <a href={info.masterUrl + href(["frameworks", info.frameworkId])}>
              why Chronos gets offers or not
            </a>
          </>
        )}
        .
      </p>
    </Notice>
  );
}

/** These two stand for the instances on the page of a scheduled service. */
export function RunCount({ name }: { name: string }) {
  const { data, error } = useLive<{ runs: Run[] }>(`${jobUrl(name)}/runs`);
  if (!data || error) return <>{error ? "Its runs are unknown" : "Scheduled"}</>;
  return <>{format.plural(data.runs.filter(isOpen).length, "run")} in progress</>;
}

export function Runs({ name }: { name: string }) {
  const { data, error } = useLive<{ runs: Run[] }>(`${jobUrl(name)}/runs`);
  return <RunHistory name={name} loaded={{ data: data?.runs, error }} />;
}

export function JobPage({ name }: { name: string }) {
  const loaded = useLive<Job>(stampedJobUrl(name));
  const history = useLive<{ runs: Run[] }>(`${jobUrl(name)}/runs`);
  const job = loaded.data;
  const runs = history.data?.runs;
  const open = runs?.filter(isOpen) ?? [];
  const oldest = open.at(-1);
  const shown = oldest?.outcome ?? (job?.disabled ? "disabled" : runs?.[0]?.outcome);
  return (
    <Page
      title={name}
      crumbs={[{ label: "Jobs", href: href(["jobs"]) }]}
      status={shown && <RunStatus outcome={shown} />}
      actions={job && <Actions name={name} job={job} busy={open.length > 0} />}
    >
      <When loaded={loaded}>
        {(data) => (
          <>
            {oldest?.outcome === "queued" && <Queued run={oldest} />}
            <JobFacts name={name} job={data} />
            <RunHistory name={name} loaded={{ data: runs, error: history.error }} />
            <Events name={`job:${name}`} title="Events" />
          </>
        )}
      </When>
    </Page>
  );
}
