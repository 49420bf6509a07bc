import { send } from "../lib/http";
import { useLive } from "../lib/live";
import { right } from "../lib/rights";
import { ask, Button } from "../ui/actions";
import { HostName } from "../ui/columns";
import { Status } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { Reservation, ReservationList } from "./answers";
import { urls } from "./api";

function askToWipe({ appId, taskId, host }: Reservation): void {
  ask({
    title: `Wipe the volumes on ${host}?`,
    body: (
      <p>
        The instance of task <code>{taskId}</code> is killed and its data is deleted. A replacement
        starts with empty volumes.
      </p>
    ),
    verb: "Wipe",
    danger: true,
    done: "Wiping the volumes",
    run: () =>
      send("DELETE", `${urls.spec("app", appId)}/tasks/${encodeURIComponent(taskId)}?wipe=true`),
  });
}

const pathsOf = (row: Reservation) =>
  (row.localVolumes ?? []).map((one) => one.containerPath).join(", ");
const stateOf = (row: Reservation) =>
  row.goal === "release" ? "releasing" : row.inUse ? "in use" : "unused";

const COLUMNS: Column<Reservation>[] = [
  { key: "taskId", title: "Last task", cell: (row) => <Clipped text={row.taskId} /> },
  { key: "host", title: "Agent", cell: (row) => <HostName address={row.host} /> },
  { key: "paths", title: "Paths", value: pathsOf, cell: (row) => <Clipped text={pathsOf(row)} /> },
  {
    key: "state",
    title: "State",
    width: 8,
    value: stateOf,
    cell: (row) => <Status state={stateOf(row)} tone={row.inUse ? "good" : "idle"} />,
  },
  {
    key: "actions",
    title: "Actions",
    width: 6,
    numeric: true,
    unsortable: true,
    cell: (row) =>
      row.goal !== "release" && (
        <Button
          kind="small danger"
          needs={right("administer", row.appId)}
          onClick={() => askToWipe(row)}
        >
          Wipe
        </Button>
      ),
  },
];

/** The persistent volumes of an app, if it has any. */
export function Volumes({ id }: { id: string }) {
  const { data, error } = useLive<ReservationList>("v2/quorate/reservations", {
    gap: 1000,
    every: 10_000,
  });
  const own = data?.reservations.filter((reservation) => reservation.appId === id);
  if (!own?.length) return null;
  return (
    <LocalTable
      title="Persistent volumes"
      titled
      prefix="volumes."
      columns={COLUMNS}
      sort="host"
      maxRows={6}
      loaded={{ data: own, error }}
      empty={null}
    />
  );
}
