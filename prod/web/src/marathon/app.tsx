import { jobLink } from "../chronos/api";
import { RunCount, Runs } from "../chronos/job";
import { runNow } from "../chronos/jobs";
import { ProblemList, useProblemsOf } from "../cluster/problems";
import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { send } from "../lib/http";
import { Loaded, useLive } from "../lib/live";
import { HOME } from "../lib/programs";
import { inPageTerms } from "../lib/refusal";
import { right, useMay } from "../lib/rights";
import { href, useParam } from "../lib/route";
import { ProjectPage } from "../projects/project";
import { ProjectFiles, ProjectVersions } from "../projects/versions";
import { Button, perform } from "../ui/actions";
import { Events } from "../ui/events";
import { Card, Json, Notice, Page, Seen, Status, Tabs, Time, toneOf, When } from "../ui/parts";
import { AppList, AppSummary } from "./answers";
import { crumbsOfApp, Definition, isFollower, isService, Kind, links, parentOf, urls } from "./api";
import { askToEnd } from "./deployments";
import {
  askToDestroy,
  askToDestroyService,
  askToPromote,
  askToRestart,
  askToScale,
  askToSuspend,
} from "./dialogs";
import { HealthBar, HealthLegend } from "./health";
import { Instances } from "./instances";
import { Logs } from "./logs";
import { RejectedOffers } from "./offers";
import { Terminal } from "./terminal";
import { AppUsage } from "./usage";
import { Versions } from "./versions";
import { Volumes } from "./volumes";
import { VolumeUsage } from "./volumes_page";

export function useSummary(id: string) {
  const { data, error } = useLive<AppList>(urls.summaries(id), { every: 3000 });
  return {
    data: data?.apps.find((app) => app.id === id),
    error,
    isGroup: data?.apps[0]?.id !== id && !!data,
  };
}

function Actions({ app, service }: { app: AppSummary; service: boolean }) {
  const { id, kind, instances, deploymentId, job } = app;
  const isHeld = app.canary?.state === "held";
  const stop = service ? "Stop" : "Suspend";
  const destroy = service ? askToDestroyService : askToDestroy;
  const needs = right("deploy", id);
  if (isFollower(id)) return <Button href={links.project(parentOf(id))}>Show its project</Button>;
  return (
    <>
      {isHeld && deploymentId && (
        <>
          <Button kind="primary" needs={needs} onClick={() => askToPromote(app, deploymentId)}>
            Promote
          </Button>
          <Button needs={needs} onClick={() => askToEnd(deploymentId, id, true)}>
            Roll back
          </Button>
        </>
      )}
      {job ? (
        <>
          <Button kind="primary" needs={right("deploy", job)} onClick={() => runNow(job)}>
            Run now
          </Button>
          <Button href={jobLink(job)}>Runs</Button>
        </>
      ) : (
        <Button kind={isHeld ? "" : "primary"} needs={needs} onClick={() => askToScale(app)}>
          Scale
        </Button>
      )}
      <Button needs={needs} href={links.edit(id)}>
        Edit
      </Button>
      {kind === "app" && !job && (
        <Button needs={needs} onClick={() => askToRestart(app)}>
          Restart
        </Button>
      )}
      {instances > 0 && (
        <Button needs={needs} onClick={() => askToSuspend(app, stop)}>
          {stop}
        </Button>
      )}
      <Button kind="danger" needs={needs} onClick={() => destroy(app)}>
        Destroy
      </Button>
    </>
  );
}

function stateOfService({ status, verdict }: AppSummary) {
  if (status === "Running" && verdict?.state === "failed") return "Failed";
  return status === "Suspended" ? "Stopped" : status;
}

function Progress({ app }: { app: AppSummary }) {
  if (!app.reason) return null;
  const isHeld = app.status === "Delayed" || app.status === "Failed";
  const retry = () => perform(send("DELETE", urls.delay(app.id)), "Launching again now");
  return (
    <Notice
      tone={toneOf(app.status) === "busy" ? "busy" : "warn"}
      title={`${inPageTerms(app.reason)}.`}
    >
      <div class="line">
        {app.deploymentId && <a href={href(["deployments"])}>Show the deployment</a>}
        {isHeld && (
          <Button kind="small" needs={right("deploy", app.id)} onClick={retry}>
            Retry now
          </Button>
        )}
      </div>
    </Notice>
  );
}

function Warnings({ app: { warnings } }: { app: AppSummary }) {
  if (!warnings) return null;
  return (
    <Notice tone="warn" title="The definition is not served as written">
      {warnings.map((warning) => (
        <p key={warning}>{inPageTerms(warning)}</p>
      ))}
    </Notice>
  );
}

function LastFailure({ app }: { app: AppSummary }) {
  const { id, lastTaskFailure: failure } = app;
  if (!failure) return null;
  return (
    <Card title="Last failure">
      <div class="padded">
        <div class="line">
          <Status state={failure.state} />
          <span>
            <Time at={failure.timestamp} /> on {hostName(failure.host)}
          </span>
          {!app.failureHostSilent && <a href={links.logs(id, failure.taskId)}>Open its output</a>}
          <a href={links.app(id, "events")}>Show earlier events</a>
        </div>
        <code>{failure.message}</code>
      </div>
    </Card>
  );
}

interface ViewProps {
  app: AppSummary;
  definition: Loaded<Definition>;
}

/** A service has the files and the versions of its project. */
function Views({ app, definition, kind, version }: ViewProps & { kind: Kind; version: string }) {
  const [tab, setTab] = useParam("tab", "instances");
  const { id } = app;
  const service = isService(definition.data);
  const jobs = app.job ? [app.job] : [];
  const views = new Map([
    [
      "instances",
      <>
        {app.status === "Waiting" && (
          <RejectedOffers id={id} title={service ? "Why no host takes it" : "Rejected offers"} />
        )}
        {app.job ? (
          <Runs name={app.job} />
        ) : (
          <Instances kind={kind} id={id} silent={app.suspectedTaskIds ?? []} service={service} />
        )}
        <VolumeUsage id={id} />
        <Volumes id={id} />
        <LastFailure app={app} />
      </>,
    ],
    ["events", <Events name={id} />],
    ["logs", <Logs id={id} kind={kind} jobs={jobs} />],
    ["usage", <AppUsage kind={kind} id={id} jobs={jobs} />],
    ["terminal", <Terminal kind={kind} id={id} />],
    [
      "configuration",
      service ? (
        <ProjectFiles id={parentOf(id)} />
      ) : (
        <Card>
          <When loaded={definition}>{(value) => <Json value={value} />}</When>
        </Card>
      ),
    ],
    [
      "versions",
      service ? (
        <ProjectVersions id={parentOf(id)} />
      ) : (
        <Versions kind={kind} id={id} current={version} />
      ),
    ],
  ]);
  const mayEnter = useMay(right("deploy", id)) && HOME === "master";
  if (!mayEnter || app.job || isFollower(id)) views.delete("terminal");
  const tabs = [...views.keys()].map((value) => ({
    value,
    label: service && value === "configuration" ? "File" : format.sentence(value),
  }));
  return (
    <>
      <Tabs label="View" tabs={tabs} value={tab} onChange={setTab} />
      {views.get(tab) ?? views.get("instances")}
    </>
  );
}

function Body({ app, definition }: ViewProps) {
  const { id, kind, version } = app;
  return (
    <>
      <Card>
        <div class="padded health">
          <div class="line">
            <strong>
              {app.job ? (
                <RunCount name={app.job} />
              ) : (
                `${app.running} of ${format.plural(app.instances, "instance")} running`
              )}
            </strong>
            {app.outdated > 0 && (
              <span class="muted">{app.outdated} with an older configuration</span>
            )}
            <span class="actions muted">
              {app.cpus !== undefined &&
                `${format.number(app.cpus)} CPUs and ${format.amount("mem", app.mem ?? 0)} reserved for each`}
            </span>
          </div>
          {!app.job && <HealthBar counts={app} />}
          <HealthLegend counts={app} />
        </div>
      </Card>
      <ProblemList problems={useProblemsOf([id])} />
      <Warnings app={app} />
      <Progress app={app} />
      {kind && version && (definition.data ?? definition.error) && (
        <Views app={app} definition={definition} kind={kind} version={version} />
      )}
    </>
  );
}

export function AppPage({ id }: { id: string }) {
  const loaded = useSummary(id);
  const app = loaded.data;
  const url = app?.kind && app.version && urls.version(app.kind, id, app.version);
  const definition = useLive<Definition>(url, { gap: Infinity, keep: true });
  if (loaded.isGroup) return <ProjectPage id={id} />;
  const service = isService(definition.data);
  return (
    <Page
      title={id.slice(id.lastIndexOf("/") + 1)}
      crumbs={crumbsOfApp(id, service)}
      status={
        app && (
          <Seen doubt={loaded.error}>
            <Status state={service ? stateOfService(app) : app.status} />
          </Seen>
        )
      }
      actions={
        app?.kind &&
        (definition.data ?? definition.error) && <Actions app={app} service={service} />
      }
    >
      <When loaded={loaded}>{(data) => <Body app={data} definition={definition} />}</When>
    </Page>
  );
}
