/** Every address of the UI: its page, its program and its place in the menu. */

import { ComponentChildren } from "preact";
import { EditPage as EditJobPage, NewJobPage } from "../chronos/edit";
import { GraphPage } from "../chronos/graph";
import { JobPage } from "../chronos/job";
import { JobsPage } from "../chronos/jobs";
import { OutputPage } from "../chronos/output";
import { CertificatesPage } from "../cluster/certificates";
import { HostsPage } from "../cluster/hosts";
import { ProblemsPage } from "../cluster/problems";
import { SecretsPage } from "../cluster/secrets";
import { UsersPage } from "../cluster/users";
import { HOME, Program } from "../lib/programs";
import { acl, APPS, clusterRight, JOBS, Need, right } from "../lib/rights";
import { AppPage } from "../marathon/app";
import { AppsPage } from "../marathon/apps";
import { DeploymentsPage } from "../marathon/deployments";
import { EditPage, NewAppPage } from "../marathon/edit";
import { VolumePage } from "../marathon/volume";
import { VolumesPage } from "../marathon/volumes_page";
import { AgentPage } from "../master/agent";
import { AgentsPage } from "../master/agents";
import { FrameworkPage, FrameworksPage } from "../master/frameworks";
import { MaintenancePage } from "../master/maintenance";
import { MastersPage } from "../master/masters";
import { OffersPage } from "../master/offers";
import { OverviewPage } from "../master/overview";
import { RolesPage } from "../master/roles";
import { AgentFilesPage } from "../master/sandbox";
import { TaskPage, TaskSandboxPage } from "../master/task";
import { TasksPage } from "../master/tasks";
import { NewProjectPage } from "../projects/edit";
import { ProjectPage } from "../projects/project";
import { ProjectsPage } from "../projects/projects";
import { EventsPage } from "../ui/events";
import { IconName } from "../ui/icons";
import { WithLogin } from "./login";

export interface Section {
  /** The first segment of the section's addresses. */
  path: string;
  program: Program;
  /** Takes the other segments. */
  page: (rest: string[]) => ComponentChildren;
  /** A section without an entry of its own names the one that stands for it. */
  menu: [group: "Work" | "Cluster" | "Mesos", icon: IconName, label?: string] | string;
  /** The right by which the server filters the first page, or that a form needs. */
  needs?: Need;
}

const idOf = (segments: string[]) => segments.join("/").replace(/^\/?/, "/");

/** An ID is one encoded segment, as in "%2Fshop%2Fdb/edit", or is written out, as in "shop/db". */
function apps(rest: string[]) {
  if (rest.length === 0) return <AppsPage />;
  const edited = rest.length > 1 && rest.at(-1) === "edit" && idOf(rest.slice(0, -1));
  if (edited) return <EditPage key={edited} id={edited} />;
  return <AppPage id={idOf(rest)} />;
}

function projects(rest: string[]) {
  return rest.length === 0 ? <ProjectsPage /> : <ProjectPage id={idOf(rest)} />;
}

function volumes(rest: string[]) {
  return rest.length === 0 ? <VolumesPage /> : <VolumePage name={idOf(rest)} />;
}

function jobs([name, part, task]: string[]) {
  if (name === undefined) return <JobsPage />;
  if (part === "output" && task) return <OutputPage name={name} task={task} />;
  return part === "edit" ? <EditJobPage name={name} /> : <JobPage name={name} />;
}

function hosts([id]: string[]) {
  return id === undefined ? <HostsPage /> : <AgentPage id={id} section="hosts" />;
}

function agents([id, part]: string[]) {
  if (id === undefined) return <AgentsPage />;
  return part === "browse" ? <AgentFilesPage agent={id} /> : <AgentPage id={id} section="agents" />;
}

function tasks([framework, id, part]: string[]) {
  if (framework === undefined || id === undefined) return <TasksPage />;
  if (part === "sandbox") return <TaskSandboxPage framework={framework} id={id} />;
  return <TaskPage framework={framework} id={id} />;
}

function frameworks([id]: string[]) {
  return id === undefined ? <FrameworksPage /> : <FrameworkPage id={id} />;
}

/** By the section's path, or else by its program. */
const NEEDS: Record<string, Need> = {
  marathon: right("read", APPS),
  chronos: right("read", JOBS),
  "new-project": right("deploy", APPS),
  "new-job": right("deploy", JOBS),
  new: right("deploy", HOME === "chronos" ? JOBS : APPS),
  ...(HOME === "master" && { events: clusterRight("read") }),
  certificates: right("monitor", APPS),
  secrets: acl("manage_secrets"),
  frameworks: acl("view_frameworks"),
  offers: acl("view_roles"),
  roles: acl("view_roles"),
};

function section(
  path: string,
  program: Program,
  menu: Section["menu"],
  page: Section["page"],
): Section {
  return { path, program, menu, page, needs: NEEDS[path] ?? NEEDS[program] };
}

export const SECTIONS = [
  section("projects", "marathon", ["Work", "project"], projects),
  section("problems", "master", ["Work", "alert"], () => <ProblemsPage />),
  section("jobs", "chronos", ["Work", "clock"], jobs),
  section("deployments", "marathon", ["Work", "deployments"], () => <DeploymentsPage />),
  section("events", HOME, ["Work", "tasks"], ([task]) => <EventsPage task={task} />),
  section("hosts", "master", ["Cluster", "agents"], hosts),
  section("volumes", "marathon", ["Cluster", "volumes", "Volumes, backups"], volumes),
  section("secrets", "master", ["Cluster", "key"], () => <SecretsPage />),
  section("certificates", "marathon", ["Cluster", "lock"], () => <CertificatesPage />),
  section("users", "master", ["Cluster", "users"], () => (
    <WithLogin title="Users">
      <UsersPage />
    </WithLogin>
  )),
  section("apps", "marathon", ["Mesos", "apps"], apps),
  section("overview", "master", ["Mesos", "overview"], () => <OverviewPage />),
  section("tasks", "master", ["Mesos", "tasks"], tasks),
  section("frameworks", "master", ["Mesos", "frameworks"], frameworks),
  section("agents", "master", ["Mesos", "agents"], agents),
  section("masters", "master", ["Mesos", "masters"], () => <MastersPage />),
  section("roles", "master", ["Mesos", "roles"], () => <RolesPage />),
  section("offers", "master", ["Mesos", "offers"], () => <OffersPage />),
  section("maintenance", "master", ["Mesos", "maintenance"], () => <MaintenancePage />),
  section("new-project", "marathon", "projects", () => <NewProjectPage />),
  section("graph", "chronos", "jobs", () => <GraphPage />),
  section("new-job", "chronos", "jobs", () => <NewJobPage />),
  HOME === "chronos"
    ? section("new", "chronos", "jobs", () => <NewJobPage />)
    : section("new", "marathon", "apps", () => <NewAppPage />),
];
