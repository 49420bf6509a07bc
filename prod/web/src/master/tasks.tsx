import { ComponentChildren } from "preact";
import { shortId, taskName } from "../lib/format";
import { Params } from "../lib/http";
import { acl } from "../lib/rights";
import { useParam } from "../lib/route";
import { Empty, Filtered, Page, Status, Time } from "../ui/parts";
import { Clipped, Column, RemoteTable } from "../ui/table";
import { links, TaskRow } from "./api";
import { agentColumn, amountColumn, frameworkColumn } from "./resources";

export function TaskStatus({ state, unhealthy }: { state: string; unhealthy: boolean }) {
  return <Status state={unhealthy && state === "TASK_RUNNING" ? "unhealthy" : state} />;
}

function columnsFor(ended: boolean, where: Params): Column<TaskRow>[] {
  const time = ended ? "updated" : "started";
  const message: Column<TaskRow> = {
    key: "message",
    title: "Message",
    minor: true,
    prose: true,
    cell: (row) => (
      <span class="muted" title={row.message}>
        {row.message}
      </span>
    ),
  };
  return [
    {
      key: "name",
      title: "Task",
      value: (row) =>
        `${row.name && taskName(row.id, row.name)} ${ended && row.name ? "" : shortId(row.id)}`,
      cell: (row) => (
        <span class="muted">
          <Clipped text={taskName(row.id, row.name)} href={links.task(row.framework_id, row.id)} />
          {row.name && row.name !== row.id && !ended && (
            <small class="id" title={row.id}>
              {shortId(row.id)}
            </small>
          )}
        </span>
      ),
    },
    {
      key: "state",
      title: "State",
      width: 8.5,
      cell: (row) => <TaskStatus state={row.state} unhealthy={row.health === "unhealthy"} />,
    },
    ...(ended ? [message] : []),
    ...(where.framework_id ? [] : [frameworkColumn]),
    ...(where.agent_id ? [] : [{ ...agentColumn, minor: true }]),
    ...(ended ? [] : [amountColumn("cpus"), amountColumn("mem")]),
    {
      key: time,
      title: ended ? "Ended" : "Started",
      width: 7,
      numeric: true,
      cell: (row) => <Time at={row[time]} />,
    },
    {
      key: "sandbox",
      title: "Files",
      width: 6,
      numeric: true,
      minor: true,
      unsortable: true,
      cell: (row) => <a href={links.sandbox(row.framework_id, row.id)}>Sandbox</a>,
    },
  ];
}

/** Without `phase`, tabs choose between active, unreachable and ended tasks. */
export function TaskTable(props: {
  title?: string;
  phase?: "active" | "ended";
  where?: Params;
  maxRows?: number;
  empty?: ComponentChildren;
}) {
  const { phase, where = {} } = props;
  const prefix = phase ? `${phase}.` : "";
  const [shown] = useParam(`${prefix}show`, phase);
  const ended = shown === "ended";
  return (
    <Filtered by={acl("view_tasks")}>
      <RemoteTable
        title={props.title ?? "Tasks"}
        titled={!!props.title}
        prefix={prefix}
        source="ui/tasks"
        where={{ ...where, phase }}
        facet={phase ? undefined : { key: "phase", initial: "active", always: ["active", "ended"] }}
        columns={columnsFor(ended, where)}
        sort={ended ? "-updated" : "-started"}
        maxRows={props.maxRows}
        empty={
          props.empty ?? (
            <Empty title="No tasks">
              Create an app in Marathon or a job in Chronos, or run <code>mesos-execute</code>.
            </Empty>
          )
        }
      />
    </Filtered>
  );
}

export function TasksPage() {
  return (
    <Page title="Tasks">
      <TaskTable />
    </Page>
  );
}
