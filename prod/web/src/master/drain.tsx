import { useState } from "preact/hooks";
import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { get, open, send, withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { inPageTerms } from "../lib/refusal";
import { acl } from "../lib/rights";
import { Operation, VolumeList } from "../marathon/answers";
import { appsOf, isCurrent } from "../marathon/volumes_page";
import { ask, Button, perform } from "../ui/actions";
import { Checkbox, Input } from "../ui/fields";
import { Notice, Time } from "../ui/parts";
import { RemotePage } from "../ui/table";
import { AgentRow, call } from "./api";

export interface Drain {
  agent_id: string;
  hostname: string;
  state: string;
  connected: boolean;
  mark_gone: boolean;
  start_time?: number;
  operations: number;
  task_count: number;
}

export interface DrainReport {
  agents: Drain[];
  /** Oldest first. */
  operations: Operation[];
}

export const DRAINS = "maintenance/drains";
/** What an operation waits for changes without an event. */
export const PROGRESS_MS = 1000;
const CHECK_MS = 200;

export const runs = ({ state }: Operation) => state === "running" || state === "cancelling";

/** Resolves once the masters' checks have passed, so that the dialog shows a refusal. */
async function startDrain(request: object): Promise<void> {
  const response = await open(DRAINS, {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(request),
  });
  let drain = (await response.json()) as Operation | undefined;
  while (drain && runs(drain) && drain.step.startsWith("checking")) {
    await new Promise((resolve) => setTimeout(resolve, CHECK_MS));
    const report: DrainReport = await get(withQuery(DRAINS, { operation: drain.id }));
    drain = report.operations[0];
  }
  if (drain?.error) throw new Error(drain.error.replace("'mesos drain --now'", "--now"));
}

/** Whether it is known that no other agent takes tasks. */
function useIsLast(agent: string): boolean {
  const { data } = useLive<RemotePage<AgentRow>>("ui/agents?state=active&limit=2");
  return !!data?.rows.every(({ id }) => id === agent);
}

function LastAgentWarning({ agent }: { agent: string }) {
  return useIsLast(agent) ? (
    <Notice tone="bad" title="No other agent is active">
      <p>All services will be down, and no job will run, until an agent is added or reactivated.</p>
    </Notice>
  ) : null;
}

function Retirement() {
  const [retires, setRetires] = useState(false);
  return (
    <>
      <Checkbox
        name="mark_gone"
        label="Then mark the agent as gone. This cannot be undone."
        onChange={setRetires}
      />
      {retires && <Checkbox name="leave_volumes" label="Give up its volumes" />}
    </>
  );
}

/** A service cannot run on another host than its volume, so a drain stops it. */
function VolumeWarning({ agent, hostname }: { agent: string; hostname: string }) {
  const { data, error } = useLive<VolumeList>("v2/quorate/volumes");
  const [moves, setMoves] = useState(false);
  const stopped = new Set(
    data?.volumes
      .filter((volume) => volume.agentId === agent && isCurrent(volume))
      .flatMap((volume) => volume.replica ?? appsOf(volume)),
  );
  const subject = data && !error ? [...stopped].join(", ") : "Any service with a volume here";
  return (
    <>
      {subject && (
        <Notice tone={moves ? "warn" : "bad"} title={`${subject} will be down`}>
          <p>
            {moves
              ? "The outage lasts while the last changes are copied and the service starts on another host."
              : `A service runs only where its volume is, so the outage lasts until you reactivate ${hostname}. Moving the volumes shortens it.`}
          </p>
        </Notice>
      )}
      <Checkbox name="move_volumes" label="First move its volumes" onChange={setMoves} />
    </>
  );
}

function askToDrain(id: string, hostname: string): void {
  ask({
    title: `Drain ${hostname}?`,
    body: (
      <>
        <p>
          The agent gets no new tasks. Its services move to other agents, and its jobs may finish.
          All other tasks are then killed.
        </p>
        <LastAgentWarning agent={id} />
        <VolumeWarning agent={id} hostname={hostname} />
        <Input
          name="grace"
          field="max_grace_period_seconds"
          type="number"
          step={1}
          label="Longest grace period, in seconds"
          hint="If empty, jobs run to their end, and each task gets the time of its kill policy."
        />
        <Checkbox name="now" label="Kill its services and jobs at once" />
        <Retirement />
      </>
    ),
    verb: "Drain",
    danger: true,
    done: `Draining ${hostname}`,
    run: (input) =>
      startDrain({
        agent: id,
        max_grace_period_seconds: input("grace") ? Number(input("grace")) : undefined,
        move_volumes: input("move_volumes") !== "",
        now: input("now") !== "",
        mark_gone: input("mark_gone") !== "",
        leave_volumes: input("leave_volumes") !== "",
        // The page would show a warning only after the kills.
        require_marathon: true,
      }),
  });
}

export function OperationNotice({ operation }: { operation: Operation }) {
  const { id, kind, subject, step, notes, waiting, error, cancellable } = operation;
  const noun = kind === "leave" ? "removal" : kind;
  const cancel = () =>
    perform(send("DELETE", withQuery(DRAINS, { operation: id })), `Cancelling the ${noun}`);
  const busy = runs(operation);
  return (
    <Notice
      tone={busy ? "busy" : "warn"}
      title={`The ${noun} of ${subject} ${busy ? "is" : "stopped while"} ${step}`}
    >
      {[...notes, ...(busy ? waiting : [error])].map((line) => (
        <p key={line}>{inPageTerms(line ?? "")}</p>
      ))}
      <p>
        It began <Time at={Date.parse(operation.started) / 1000} />.{" "}
        {cancellable && (
          <Button kind="small" needs={acl("drain_agents")} onClick={cancel}>
            Cancel the {noun}
          </Button>
        )}
      </p>
    </Notice>
  );
}

export function AgentActions(props: {
  id: string;
  hostname: string;
  state: string;
  kind?: string;
}) {
  const { id, state, kind } = props;
  const hostname = hostName(props.hostname);
  const change = (type: string, done: string) => () =>
    perform(call(type, { agent_id: { value: id } }), `${done} ${hostname}`);
  const inactive = state === "deactivated" || state === "drained";
  if (state === "draining") return null;
  return (
    <>
      {inactive ? (
        <Button
          kind={kind}
          needs={acl("reactivate_agents")}
          onClick={change("REACTIVATE_AGENT", "Reactivated")}
        >
          Reactivate
        </Button>
      ) : (
        <Button
          kind={kind}
          needs={acl("deactivate_agents")}
          onClick={change("DEACTIVATE_AGENT", "Deactivated")}
        >
          Deactivate
        </Button>
      )}
      {state !== "drained" && (
        <Button
          kind={`danger ${kind ?? ""}`}
          needs={acl("drain_agents")}
          onClick={() => askToDrain(id, hostname)}
        >
          Drain
        </Button>
      )}
    </>
  );
}

export function DrainProgress({ agent }: { agent: string }) {
  const { data } = useLive<DrainReport>(withQuery(DRAINS, { agent_id: agent }), {
    every: PROGRESS_MS,
  });
  const all = data?.operations ?? [];
  // The dialog has shown a refusal by the first checks, which change nothing.
  const stopped = ({ state, step }: Operation) =>
    state !== "succeeded" && state !== "cancelled" && !step.startsWith("checking");
  const shown = all.filter(
    (each, index) => runs(each) || (index === all.length - 1 && stopped(each)),
  );
  return (
    <>
      {shown.map((each) => (
        <OperationNotice key={each.id} operation={each} />
      ))}
      <KillProgress drain={data?.agents[0]} last={all[all.length - 1]} isLast={useIsLast(agent)} />
    </>
  );
}

function KillProgress({
  drain,
  last,
  isLast,
}: {
  drain?: Drain;
  last?: Operation;
  isLast: boolean;
}) {
  if (drain?.state === "DRAINED") {
    const down = last?.left_down ?? [];
    if (down.length > 0 || isLast) {
      return (
        <Notice
          tone="bad"
          title={
            down.length > 0
              ? "The drain has left a service down"
              : "No agent is left to run services and jobs"
          }
        >
          {down.map((note) => (
            <p key={note}>{note.replace(/^warning: /, "")}</p>
          ))}
          <p>The agent runs no tasks. Add a host, or reactivate this one.</p>
        </Notice>
      );
    }
    return (
      <Notice tone="good" title="This agent is drained">
        <p>It runs no tasks and can be shut down. Reactivate it to use it again.</p>
      </Notice>
    );
  }
  if (drain?.state !== "DRAINING") return null;
  return (
    <Notice tone="busy" title={`Draining: ${format.plural(drain.task_count, "task")} left`}>
      <p>
        The drain began <Time at={drain.start_time} />.
        {drain.operations > 0 && ` ${format.plural(drain.operations, "operation")} must also end.`}
        {!drain.connected && " The agent is disconnected; the drain continues when it returns."}
        {drain.mark_gone && " The agent is then marked as gone."}
      </p>
    </Notice>
  );
}
