import * as format from "../lib/format";
import { withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { ask, Button, perform } from "../ui/actions";
import { Checkbox, Input } from "../ui/fields";
import { Notice, Time } from "../ui/parts";
import { call } from "./api";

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

function askToDrain(id: string, hostname: string): void {
  ask({
    title: `Drain ${hostname}?`,
    body: (
      <>
        <p>
          The agent gets no new tasks, and all of its tasks are killed. Their frameworks may start
          them elsewhere.
        </p>
        <Input
          name="grace"
          type="number"
          step={1}
          label="Longest grace period, in seconds"
          hint="If empty, each task gets the time that its kill policy asks for."
        />
        <Checkbox name="gone" label="Then mark the agent as gone. This cannot be undone." />
      </>
    ),
    verb: "Drain",
    danger: true,
    done: `Draining ${hostname}`,
    run: (input) =>
      call("DRAIN_AGENT", {
        agent_id: { value: id },
        max_grace_period: input("grace") ? { seconds: Number(input("grace")) } : undefined,
        mark_gone: input("gone") !== "",
      }),
  });
}

export function AgentActions(props: {
  id: string;
  hostname: string;
  state: string;
  kind?: string;
}) {
  const { id, hostname, state, kind } = props;
  const send = (type: string, done: string) => () =>
    perform(call(type, { agent_id: { value: id } }), `${done} ${hostname}`);
  const inactive = state === "deactivated" || state === "drained";
  if (state === "draining") return null;
  return (
    <>
      {inactive ? (
        <Button kind={kind} onClick={send("REACTIVATE_AGENT", "Reactivated")}>
          Reactivate
        </Button>
      ) : (
        <Button kind={kind} onClick={send("DEACTIVATE_AGENT", "Deactivated")}>
          Deactivate
        </Button>
      )}
      {state !== "drained" && (
        <Button kind={`danger ${kind ?? ""}`} onClick={() => askToDrain(id, hostname)}>
          Drain
        </Button>
      )}
    </>
  );
}

export function DrainProgress({ agent }: { agent: string }) {
  const { data } = useLive<{ agents: Drain[] }>(
    withQuery("maintenance/drains", { agent_id: agent }),
  );
  const drain = data?.agents[0];
  if (drain?.state === "DRAINED") {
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
