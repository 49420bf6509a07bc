import { ProblemList, useProblemsOf } from "../cluster/problems";
import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { send } from "../lib/http";
import { useLive } from "../lib/live";
import { HOME } from "../lib/programs";
import { useMayChange } from "../lib/rights";
import { href, useParam } from "../lib/route";
import { ProjectPage } from "../projects/project";
import { Button, perform } from "../ui/actions";
import { Events } from "../ui/events";
import { Card, Json, Notice, Page, Status, Tabs, Time, toneOf, When } from "../ui/parts";
import { crumbsOf, Definition, Kind, links, Summary, urls } from "./api";
import { askToEnd } from "./deployments";
import { askToDestroy, askToPromote, askToRestart, askToScale, askToSuspend } from "./dialogs";
import { HealthBar, HealthLegend } from "./health";
import { Instances } from "./instances";
import { Logs } from "./logs";
import { RejectedOffers } from "./offers";
import { AppUsage } from "./usage";
import { Versions } from "./versions";
import { Volumes } from "./volumes";
import { VolumeUsage } from "./volumes_page";

export function useSummary(id: string) {
  const { data, error } = useLive<{ apps: Summary[] }>(urls.summaries(id), { every: 3000 });
  return {
    data: data?.apps.find((app) => app.id === id),
    error,
    isGroup: data?.apps[0]?.id !== id && !!data,
  };
}

function Actions({ app, kind }: { app: Summary; kind: Kind }) {
  const { id, instances, deploymentId } = app;
  const isHeld = app.canary?.state === "held";
  if (!useMayChange("app", id)) return null;
  return (
    <>
      {isHeld && deploymentId && (
        <Button kind="primary" onClick={() => askToPromote(id, deploymentId)}>
          Promote
        </Button>
      )}
      {isHeld && deploymentId && (
        <Button onClick={() => askToEnd(deploymentId, id, true)}>Roll back</Button>
      )}
      <Button kind={isHeld ? "" : "primary"} onClick={() => askToScale(kind, id, instances)}>
        Scale
      </Button>
      <a class="button" href={links.edit(id)}>
        Edit
      </a>
      {kind === "app" && <Button onClick={() => askToRestart(id)}>Restart</Button>}
      {instances > 0 && <Button onClick={() => askToSuspend(kind, id)}>Suspend</Button>}
      <Button kind="danger" onClick={() => askToDestroy(kind, id)}>
        Destroy
      </Button>
    </>
  );
}

function Progress({ app }: { app: Summary }) {
  if (!app.reason) return null;
  const isHeld = app.status === "Delayed" || app.status === "Failed";
  const retry = () => perform(send("DELETE", urls.delay(app.id)), "Launching again now");
  return (
    <Notice tone={toneOf(app.status) === "busy" ? "busy" : "warn"} title={`${app.reason}.`}>
      <div class="line">
        {app.deploymentId && <a href={href(["deployments"])}>Show the deployment</a>}
        {isHeld && (
          <Button kind="small" onClick={retry}>
            Retry now
          </Button>
        )}
      </div>
    </Notice>
  );
}

function Warnings({ app: { warnings } }: { app: Summary }) {
  if (!warnings) return null;
  return (
    <Notice tone="warn" title="The definition is not served as written">
      {warnings.map((warning) => (
        <p key={warning}>{warning}</p>
      ))}
    </Notice>
  );
}

function LastFailure({ app: { id, lastTaskFailure: failure } }: { app: Summary }) {
  if (!failure) return null;
  return (
    <Card title="Last failure">
      <div class="padded">
        <div class="line">
          <Status state={failure.state} />
          <span>
            <Time at={failure.timestamp} /> on {hostName(failure.host)}
          </span>
          <a href={links.logs(id, failure.taskId)}>Open its output</a>
          <a href={links.app(id, "events")}>Show earlier events</a>
        </div>
        <code>{failure.message}</code>
      </div>
    </Card>
  );
}

function Configuration({ url }: { url: string }) {
  const loaded = useLive<Definition>(url, { gap: Infinity });
  return (
    <Card>
      <When loaded={loaded}>{(definition) => <Json value={definition} />}</When>
    </Card>
  );
}

function Body({ app }: { app: Summary }) {
  const [tab, setTab] = useParam("tab", "instances");
  const { id, kind, version } = app;
  const tabs = ["instances", "events", "logs", "usage", "configuration", "versions"].map(
    (value) => ({
      value,
      label: format.sentence(value),
    }),
  );
  return (
    <>
      <Card>
        <div class="padded health">
          <div class="line">
            <strong>
              {app.running} of {format.plural(app.instances, "instance")} running
            </strong>
            {app.outdated > 0 && (
              <span class="muted">{app.outdated} with an older configuration</span>
            )}
            <span class="actions muted">
              {app.cpus !== undefined &&
                `${format.number(app.cpus)} CPUs and ${format.amount("mem", app.mem ?? 0)} each`}
            </span>
          </div>
          <HealthBar counts={app} />
          <HealthLegend counts={app} />
        </div>
      </Card>
      <ProblemList problems={useProblemsOf([id])} />
      <Warnings app={app} />
      <Progress app={app} />
      {kind && version && (
        <>
          <Tabs label="View" tabs={tabs} value={tab} onChange={setTab} />
          {tab === "configuration" ? (
            <Configuration url={urls.version(kind, id, version)} />
          ) : tab === "events" ? (
            <Events name={id} />
          ) : tab === "logs" ? (
            <Logs id={id} kind={kind} />
          ) : tab === "usage" ? (
            <AppUsage kind={kind} id={id} />
          ) : tab === "versions" ? (
            <Versions kind={kind} id={id} current={version} />
          ) : (
            <>
              {app.status === "Waiting" && <RejectedOffers id={id} />}
              <Instances kind={kind} id={id} silent={app.suspectedTaskIds ?? []} />
              <VolumeUsage id={id} />
              <Volumes id={id} />
              <LastFailure app={app} />
            </>
          )}
        </>
      )}
    </>
  );
}

export function AppPage({ id }: { id: string }) {
  const loaded = useSummary(id);
  const app = loaded.data;
  if (loaded.isGroup) return <ProjectPage id={id} />;
  const project = id.slice(0, id.lastIndexOf("/"));
  const inProject = [
    { label: "Projects", href: href(["projects"]) },
    { label: project.slice(1), href: links.project(project) },
  ];
  return (
    <Page
      title={id.slice(id.lastIndexOf("/") + 1)}
      crumbs={project && HOME === "master" ? inProject : crumbsOf(id)}
      status={app && <Status state={app.status} />}
      actions={app?.kind && <Actions app={app} kind={app.kind} />}
    >
      <When loaded={loaded}>{(data) => <Body app={data} />}</When>
    </Page>
  );
}
