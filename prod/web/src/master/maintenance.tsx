import * as format from "../lib/format";
import { hostAddress, hostName } from "../lib/hosts";
import { get, send, withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { fieldError } from "../lib/refusal";
import { acl } from "../lib/rights";
import { href } from "../lib/route";
import { ask, Button, perform } from "../ui/actions";
import { HostName } from "../ui/columns";
import { Input } from "../ui/fields";
import { Icon } from "../ui/icons";
import { Empty, Page, Status, Time } from "../ui/parts";
import { ifUnchanged, staleness } from "../ui/stale";
import { Clipped, Column, LocalTable, RemotePage } from "../ui/table";
import { AgentRow, links, Unavailability } from "./api";
import {
  AgentActions,
  Drain,
  DrainReport,
  DRAINS,
  OperationNotice,
  PROGRESS_MS,
  runs,
} from "./drain";

interface Machine {
  hostname?: string;
  ip?: string;
}

interface Window {
  machine_ids?: Machine[];
  unavailability: Unavailability;
}

interface Schedule {
  windows?: Window[];
  stamp: string;
}

interface Row {
  schedule: Schedule;
  machine: Machine;
  name: string;
  state: "scheduled" | "down";
  start: number;
  seconds?: number;
}

const SCHEDULE = "maintenance/schedule";
const STAMPED_SCHEDULE = `${SCHEDULE}?embed=stamp`;
const SCHEDULES = acl("update_maintenance_schedules");
const nameOf = ({ hostname = "", ip }: Machine) =>
  [...new Set([hostName(hostname.toLowerCase()), ip])].filter(Boolean).join(" ");

/** The API replaces the whole schedule. */
function changeSchedule({ windows = [], stamp }: Schedule, change: (all: Window[]) => Window[]) {
  const kept = change(windows).filter((window) => window.machine_ids?.length);
  return send("POST", withQuery(SCHEDULE, { ifVersion: stamp }), { windows: kept });
}

/** A schedule that names no agent's machine would do nothing. */
async function findMachine(line: string): Promise<Machine> {
  const words = line.trim().toLowerCase().split(/\s+/).map(hostAddress);
  const { rows } = await get<RemotePage<AgentRow>>(
    withQuery("ui/agents", { q: words[0], limit: 1000 }),
  );
  const ipOf = ({ address }: AgentRow) => address.replace(/:\d+$/, "");
  const namesOf = (row: AgentRow) => [row.hostname.toLowerCase(), row.address, ipOf(row)];
  const found = rows.find(
    (row) => row.address && words.every((word) => namesOf(row).includes(word)),
  );
  if (!found) throw fieldError("machines", `No registered agent is at “${line.trim()}”.`);
  return { hostname: found.hostname, ip: ipOf(found) };
}

function withWindow(
  windows: Window[],
  machines: Machine[],
  unavailability: Unavailability,
): Window[] {
  const added = new Map(machines.map((machine) => [nameOf(machine), machine]));
  const taken = windows
    .flatMap((each) => each.machine_ids ?? [])
    .find((each) => added.has(nameOf(each)));
  if (taken)
    throw fieldError("machines", `${nameOf(taken)} is scheduled already. Unschedule it first.`);
  return [...windows, { machine_ids: [...added.values()], unavailability }];
}

function askToSchedule(): void {
  ask({
    title: "Schedule maintenance",
    body: (
      <>
        <Input
          name="machines"
          label="Machines"
          hint="One on each line: the name or the address, as on the agent's page."
          placeholder="node1.example.com"
          lines={3}
          code
          required
        />
        <Input name="start" type="datetime-local" label="Start" required />
        <Input name="hours" type="number" label="Hours" placeholder="Indefinitely" />
      </>
    ),
    verb: "Schedule",
    done: "Scheduled the maintenance",
    run: async (input) => {
      const start = new Date(input("start")).getTime();
      // The input has no seconds, so the present minute is allowed.
      if (start < Date.now() - 60_000) throw fieldError("start", "This is in the past.");
      const lines = input("machines")
        .split("\n")
        .filter((line) => line.trim());
      const machines = await Promise.all(lines.map(findMachine));
      const hours = input("hours");
      if ((start + Number(hours) * 3.6e6) * 1e6 >= 2 ** 63)
        throw fieldError("start", "It must end before 2262.");
      const unavailability = {
        start: { nanoseconds: start * 1e6 },
        duration: hours ? { nanoseconds: Math.round(Number(hours) * 3600) * 1e9 } : undefined,
      };
      const schedule = await get<Schedule>(STAMPED_SCHEDULE);
      await changeSchedule(schedule, (windows) => withWindow(windows, machines, unavailability));
    },
  });
}

function MachineActions({ row: { schedule, machine, name, state } }: { row: Row }) {
  const without = (window: Window) => ({
    ...window,
    machine_ids: window.machine_ids?.filter((other) => nameOf(other) !== name),
  });
  const cancel = () =>
    perform(
      changeSchedule(schedule, (all) => all.map(without)),
      `Unscheduled ${name}`,
    );
  const bringUp = () => perform(send("POST", "machine/up", [machine]), `${name} is up`);
  const takeDown = () =>
    ask({
      title: `Take ${name} down?`,
      body: (
        <p>Its agents shut down, their tasks are lost, and none can register until it is up.</p>
      ),
      verb: "Take down",
      danger: true,
      done: `${name} is down`,
      forcible: staleness,
      run: (_, anyway) =>
        ifUnchanged(schedule.stamp, anyway, (ifVersion) =>
          send("POST", withQuery("machine/down", { ifVersion }), [machine]),
        ),
    });
  return state === "down" ? (
    <Button kind="small" needs={acl("stop_maintenances")} onClick={bringUp}>
      Bring up
    </Button>
  ) : (
    <>
      <Button kind="small" needs={SCHEDULES} onClick={cancel}>
        Unschedule
      </Button>{" "}
      <Button kind="small danger" needs={acl("start_maintenances")} onClick={takeDown}>
        Take down
      </Button>
    </>
  );
}

const ACTIONS = { key: "actions", title: "Actions", width: 13.5, numeric: true, unsortable: true };

const MACHINE_COLUMNS: Column<Row>[] = [
  { key: "name", title: "Machine", cell: (row) => <Clipped text={row.name} /> },
  {
    key: "state",
    title: "State",
    width: 8.5,
    cell: (row) => <Status state={row.state} tone={row.state === "down" ? "bad" : "busy"} />,
  },
  { key: "start", title: "Start", width: 14, minor: true, cell: (row) => format.date(row.start) },
  {
    key: "seconds",
    title: "Duration",
    width: 7,
    minor: true,
    cell: (row) => (row.seconds === undefined ? "Indefinite" : format.duration(row.seconds)),
  },
  { ...ACTIONS, cell: (row) => <MachineActions row={row} /> },
];

const DRAIN_COLUMNS: Column<Drain>[] = [
  {
    key: "hostname",
    title: "Agent",
    cell: (row) => (
      <HostName address={row.hostname || row.agent_id} href={links.agent(row.agent_id)} />
    ),
  },
  { key: "state", title: "State", width: 8.5, cell: (row) => <Status state={row.state} /> },
  {
    key: "start_time",
    title: "Began",
    width: 14,
    minor: true,
    cell: (r) => <Time at={r.start_time} />,
  },
  { key: "task_count", title: "Tasks left", width: 7, minor: true, cell: (row) => row.task_count },
  {
    ...ACTIONS,
    cell: ({ agent_id, hostname, state }) => (
      <span class="actions">
        <AgentActions id={agent_id} hostname={hostname} state={state.toLowerCase()} kind="small" />
      </span>
    ),
  },
];

function rowsOf(schedule: Schedule, down: Machine[]): Row[] {
  const downNames = new Set(down.map(nameOf));
  return (schedule.windows ?? []).flatMap(
    ({ machine_ids = [], unavailability: { start, duration } }) =>
      machine_ids.map((machine) => ({
        schedule,
        machine,
        name: nameOf(machine),
        state: downNames.has(nameOf(machine)) ? "down" : "scheduled",
        start: start.nanoseconds / 1e9,
        seconds: duration && duration.nanoseconds / 1e9,
      })),
  );
}

export function MaintenancePage() {
  const drains = useLive<DrainReport>(DRAINS, { gap: 500, every: PROGRESS_MS });
  const schedule = useLive<Schedule>(STAMPED_SCHEDULE, { gap: 500 });
  const status = useLive<{ down_machines?: Machine[] }>("maintenance/status", { gap: 500 });
  const rows =
    schedule.data && status.data && rowsOf(schedule.data, status.data.down_machines ?? []);
  const create = (
    <Button kind="primary" needs={SCHEDULES} onClick={askToSchedule}>
      <Icon name="plus" /> Schedule maintenance
    </Button>
  );
  return (
    <Page title="Maintenance" actions={create}>
      {drains.data?.operations.filter(runs).map((each) => (
        <OperationNotice key={each.id} operation={each} />
      ))}
      <LocalTable
        title="Drained and deactivated agents"
        titled
        prefix="drains."
        columns={DRAIN_COLUMNS}
        sort="hostname"
        maxRows={10}
        loaded={{ data: drains.data?.agents, error: drains.error }}
        empty={
          <Empty title="No agent is drained or deactivated">
            To move the tasks off a machine, open it under <a href={href(["agents"])}>Agents</a> and
            choose Drain.
          </Empty>
        }
      />
      <LocalTable
        title="Schedule"
        titled
        columns={MACHINE_COLUMNS}
        sort="start"
        maxRows={10}
        loaded={{ data: rows, error: schedule.error ?? status.error }}
        empty={
          <Empty title="No maintenance is scheduled">
            A schedule gives frameworks notice before a machine goes down.
          </Empty>
        }
      />
    </Page>
  );
}
