import { right } from "../lib/rights";
import { href } from "../lib/route";
import { Button } from "../ui/actions";
import { text } from "../ui/columns";
import { Empty, Status, Time } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { Kind, links, useInfo } from "./api";
import { askToKill } from "./dialogs";
import { TaskRow, useTasks } from "./tasks";

/** Links to a task's page on the master, or to a part of it. */
export function useSandboxLink(): (task: string, ...part: string[]) => string | undefined {
  const { info, masterUrl } = useInfo();
  const framework = info?.frameworkId;
  return (task, ...part) =>
    masterUrl && framework && masterUrl + href(["tasks", framework, task, ...part]);
}

/** The last reports of the `silent` tasks may still say that they run and are healthy. */
export function Instances(props: { kind: Kind; id: string; silent: string[]; service: boolean }) {
  const { kind, id, silent, service } = props;
  const { data, error } = useTasks(kind, id);
  const rows = data?.map((row) =>
    silent.includes(row.task) ? { ...row, state: "unreachable", health: "" } : row,
  );
  const link = useSandboxLink();
  const columns: Column<TaskRow>[] = [
    {
      key: "name",
      title: "Instance",
      cell: (row) => (
        <a href={service ? links.logs(id, row.task) : link(row.task)} title={row.task}>
          {row.name}
        </a>
      ),
    },
    { key: "state", title: "State", width: 7.25, cell: (row) => <Status state={row.state} /> },
    {
      key: "health",
      title: "Health",
      width: 7.5,
      minor: true,
      cell: (row) => (
        <span title={row.cause}>{row.health ? <Status state={row.health} /> : "–"}</span>
      ),
    },
    ...(rows?.some(({ cause }) => cause)
      ? [{ ...text("Failed check", (row: TaskRow) => row.cause ?? "", true), prose: true }]
      : []),
    {
      key: "address",
      title: "Address",
      minor: true,
      cell: (row) => <Clipped text={row.address} />,
    },
    {
      key: "version",
      title: "Version",
      width: 7,
      minor: true,
      cell: (row) => <Time at={row.version} />,
    },
    { key: "since", title: "Since", width: 7, minor: true, cell: (row) => <Time at={row.since} /> },
    {
      key: "actions",
      title: "Actions",
      width: 13,
      numeric: true,
      unsortable: true,
      cell: (row) => (
        <>
          <a class="button small" href={links.logs(id, row.task)}>
            Logs
          </a>{" "}
          <a class="button small" href={link(row.task, "sandbox")}>
            {service ? "Files" : "Sandbox"}
          </a>{" "}
          <Button
            kind="small danger"
            needs={right("deploy", id)}
            onClick={() => askToKill(kind, id, row.instance)}
          >
            Kill
          </Button>
        </>
      ),
    },
  ];
  return (
    <LocalTable
      title="Instances"
      titled
      columns={columns}
      sort="-since"
      maxRows={12}
      loaded={{ data: rows, error }}
      empty={<Empty title="No instances">They appear here as soon as they are placed.</Empty>}
    />
  );
}
