import { jobLink } from "../chronos/api";
import { ProblemList, useProblemsOf } from "../cluster/problems";
import * as format from "../lib/format";
import { useMayChange } from "../lib/rights";
import { href, useParam } from "../lib/route";
import { ProjectSummary, ServiceSummary, Source } from "../marathon/answers";
import { forcible, links, urls } from "../marathon/api";
import { consequencesOf, deploy } from "../marathon/changes";
import {
  askToDestroyGroup,
  askToDestroyProject,
  askToRestart,
  askToScale,
} from "../marathon/dialogs";
import { Logs } from "../marathon/logs";
import { AppUsage } from "../marathon/usage";
import { ask, Button } from "../ui/actions";
import { actions, text } from "../ui/columns";
import { Events } from "../ui/events";
import { Empty, Notice, Page, Status, Tabs, When } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { baseName, imageName, stateOf, stateOfProject, subjectsOf, useProjects } from "./api";
import { ProjectMap } from "./map";
import { SourceCard, useSource } from "./source";
import { ProjectFiles, ProjectVersions } from "./versions";

const CHANGES = {
  Start: {
    doing: "Starting",
    effect: "Each service gets the instances that it had when the project was stopped.",
  },
  Restart: {
    doing: "Restarting",
    effect: "The instances of each service restart one after another.",
  },
  Stop: {
    doing: "Stopping",
    effect: "All services stop, and their routes no longer answer. Volumes and versions stay.",
  },
};

function Actions({ project: { id, kind, status } }: { project: ProjectSummary }) {
  if (!useMayChange("app", id)) return null;
  const destroy = kind === "project" ? askToDestroyProject : askToDestroyGroup;
  const button = (verb: keyof typeof CHANGES) => {
    const change = { id, method: "POST", url: `${urls.project(id)}::${verb.toLowerCase()}` };
    const confirm = () =>
      ask({
        title: `${verb} ${id}?`,
        body: <p>{CHANGES[verb].effect}</p>,
        preview: verb === "Restart" ? () => consequencesOf(change) : undefined,
        verb,
        danger: verb === "Stop",
        done: `${CHANGES[verb].doing} ${id}`,
        forcible,
        run: (_, force) => deploy(change, force),
      });
    return (
      <Button key={verb} kind={verb === "Start" ? "primary" : ""} onClick={confirm}>
        {verb}
      </Button>
    );
  };
  return (
    <>
      {kind === "project" &&
        (status === "Stopped" ? button("Start") : [button("Restart"), button("Stop")])}
      <Button kind="danger" onClick={() => destroy(id, href(["projects"]))}>
        Destroy
      </Button>
    </>
  );
}

const noteOf = ({ reason, warnings = [] }: ServiceSummary) =>
  [reason, ...warnings].join(" ").trim();

function Services({ project: { id, services, serviceCount } }: { project: ProjectSummary }) {
  const mayChange = useMayChange("app", id);
  const columns: Column<ServiceSummary>[] = [
    {
      key: "name",
      title: "Service",
      value: (row) => baseName(row.id),
      cell: (row) => <Clipped text={baseName(row.id)} href={links.app(row.id)} />,
    },
    {
      key: "status",
      title: "Status",
      width: 8,
      value: (row) => stateOf(row).state,
      cell: (row) => <Status {...stateOf(row)} />,
    },
    {
      key: "available",
      title: "Ready",
      width: 5.5,
      cell: (row) =>
        row.job || row.status === "Completed" ? "–" : `${row.available} of ${row.instances}`,
    },
    {
      key: "image",
      title: "Image",
      minor: true,
      cell: ({ image }) => <code title={image}>{imageName(image ?? "–")}</code>,
    },
    ...(services.some(noteOf) ? [{ ...text("Notes", noteOf, true), prose: true }] : []),
    {
      ...actions(13, ({ id: app, kind = "app", instances, job }: ServiceSummary) => (
        <>
          <a class="button small" href={links.app(app, "logs")}>
            Logs
          </a>
          {job && (
            <a class="button small" href={jobLink(job)}>
              Runs
            </a>
          )}
          {mayChange && !job && (
            <Button kind="small" onClick={() => askToScale(kind, app, instances)}>
              Scale
            </Button>
          )}
          {mayChange && !job && kind === "app" && (
            <Button kind="small" onClick={() => askToRestart(app)}>
              Restart
            </Button>
          )}
        </>
      )),
      minor: true,
    },
  ];
  return (
    <>
      {serviceCount > services.length && (
        <Notice tone="idle" title={`These are ${services.length} of ${serviceCount} services`}>
          <a href={href(["apps"], { group: id })}>Show all</a>
        </Notice>
      )}
      <LocalTable
        title="Services"
        titled
        prefix="services."
        columns={columns}
        sort="name"
        loaded={{ data: services }}
        empty={null}
      />
    </>
  );
}

function Body({ project, source }: { project: ProjectSummary; source?: Source }) {
  const [tab, setTab] = useParam("tab", "overview");
  const { id } = project;
  const jobs = project.services.flatMap(({ job }) => job ?? []);
  const isAtRest = source?.state === "deployed" && !source.waitingCommit;
  const views = new Map([
    [
      "overview",
      <>
        {source && !isAtRest && <SourceCard source={source} />}
        <ProjectMap project={project} />
        <Services project={project} />
        {isAtRest && <SourceCard source={source} />}
      </>,
    ],
    ["logs", <Logs kind="group" id={id} jobs={jobs} />],
    ["events", <Events name={id} />],
    ["usage", <AppUsage kind="group" id={id} jobs={jobs} />],
  ]);
  if (project.kind === "project") {
    views.set("file", <ProjectFiles id={id} />).set("versions", <ProjectVersions id={id} />);
  }
  const tabs = [...views.keys()].map((value) => ({ value, label: format.sentence(value) }));
  return (
    <>
      <ProblemList problems={useProblemsOf(subjectsOf(project))} showsLog={tab === "overview"} />
      <div class="line">
        <Tabs label="View" tabs={tabs} value={tab} onChange={setTab} />
        <span class="actions muted">
          {project.status === "Deploying" && (
            <a href={href(["deployments"])}>Show the deployment</a>
          )}
          {project.version && `Version ${project.version} · `}
          {project.available} of {format.plural(project.instances, "instance")} ready
        </span>
      </div>
      {views.get(tab) ?? views.get("overview")}
    </>
  );
}

export function ProjectPage({ id }: { id: string }) {
  const loaded = useProjects(id);
  const project = loaded.data?.rows.find((row) => row.id === id && row.serviceCount > 0);
  const source = useSource(id).data;
  return (
    <Page
      title={id.slice(1)}
      crumbs={[{ label: "Projects", href: href(["projects"]) }]}
      status={project && <Status {...stateOfProject(project)} />}
      actions={project && <Actions project={project} />}
    >
      <When loaded={loaded}>
        {() =>
          project ? (
            <Body project={project} source={source} />
          ) : source && (source.repository || source.state !== "deployed") ? (
            <SourceCard source={source} />
          ) : (
            <Empty title={`No service is directly in ${id}`}>
              <a href={href(["apps"], { group: id })}>Show what is below it</a>.
            </Empty>
          )
        }
      </When>
    </Page>
  );
}
