import { jobLink } from "../chronos/api";
import { ProblemList, useProblemsOf } from "../cluster/problems";
import * as format from "../lib/format";
import { inPageTerms } from "../lib/refusal";
import { right } from "../lib/rights";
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
import { Empty, Notice, Page, Seen, Status, Tabs, When } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { baseName, imageName, stateOf, stateOfProject, subjectsOf, useProjects } from "./api";
import { EditProjectPage } from "./edit";
import { ProjectMap } from "./map";
import { SourceCard, useSource } from "./source";
import { ProjectFiles, ProjectVersions } from "./versions";

const CHANGES = {
  Start: {
    doing: "Starting",
    done: "started",
    effect: "Each stopped service gets the instances that it had when the project was stopped.",
  },
  Restart: {
    doing: "Restarting",
    done: "restarted",
    effect: "The instances of each service restart one after another.",
  },
  Stop: {
    doing: "Stopping",
    done: "stopped",
    effect: "All services stop, and their routes no longer answer. Volumes and versions stay.",
  },
};

function Actions({ project, source }: { project: ProjectSummary; source?: Source }) {
  const { id, kind, status, startable, stamp: version } = project;
  const needs = right("deploy", id);
  const destroy = kind === "project" ? askToDestroyProject : askToDestroyGroup;
  const button = (verb: keyof typeof CHANGES) => {
    const url = `${urls.project(id)}::${verb.toLowerCase()}`;
    const change = { id, version, method: "POST", url, outcome: `${id} is ${CHANGES[verb].done}` };
    const confirm = () =>
      ask({
        title: `${verb} ${id}?`,
        body: <p>{CHANGES[verb].effect}</p>,
        preview: verb === "Restart" ? () => consequencesOf(change) : undefined,
        verb,
        danger: verb === "Stop",
        done: `${CHANGES[verb].doing} ${id}`,
        forcible,
        run: (_, anyway) => deploy(change, anyway),
      });
    return (
      <Button key={verb} kind={verb === "Start" ? "primary" : ""} needs={needs} onClick={confirm}>
        {verb}
      </Button>
    );
  };
  return (
    <>
      {kind === "project" && (status === "Stopped" || startable) && button("Start")}
      {source?.file && (
        <Button needs={needs} href={links.editProject(id)}>
          Edit
        </Button>
      )}
      {kind === "project" && status !== "Stopped" && [button("Restart"), button("Stop")]}
      <Button
        kind="danger"
        needs={needs}
        onClick={() => destroy({ id, version }, href(["projects"]))}
      >
        Destroy
      </Button>
    </>
  );
}

const noteOf = ({ reason, warnings = [] }: ServiceSummary) =>
  inPageTerms([reason, ...warnings].join(" ").trim());

function Services({ project: { id, services, serviceCount } }: { project: ProjectSummary }) {
  const needs = right("deploy", id);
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
      ...actions(13, (row: ServiceSummary) => (
        <>
          <Button kind="small" href={links.app(row.id, "logs")}>
            Logs
          </Button>
          {row.job ? (
            <Button kind="small" href={jobLink(row.job)}>
              Runs
            </Button>
          ) : (
            <Button kind="small" needs={needs} onClick={() => askToScale(row)}>
              Scale
            </Button>
          )}
          {!row.job && row.kind === "app" && (
            <Button kind="small" needs={needs} onClick={() => askToRestart(row)}>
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
  if (useParam("edit")[0]) return <EditProjectPage key={id} id={id} />;
  return (
    <Page
      title={id.slice(1)}
      crumbs={[{ label: "Projects", href: href(["projects"]) }]}
      status={
        project && (
          <Seen doubt={loaded.error}>
            <Status {...stateOfProject(project)} />
          </Seen>
        )
      }
      actions={project && <Actions project={project} source={source} />}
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
