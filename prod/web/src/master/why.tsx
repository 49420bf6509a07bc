import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { Card, Status, Time, Tone, When } from "../ui/parts";
import { links } from "./api";

interface Reason {
  reason: string;
  agents: number;
  message: string;
  until?: number;
  frameworks?: { id: string; name: string }[];
  examples?: { agent_id: string; hostname: string }[];
}

interface Explanation {
  summary: string;
  roles: { role: string; reasons: Reason[] }[];
}

const TONES: Record<string, Tone> = { offered: "good", eligible: "good", suppressed: "idle" };

function ReasonItem({ role, reason }: { role: string; reason: Reason }) {
  return (
    <li>
      <div class="line">
        <Status state={reason.reason} tone={TONES[reason.reason] ?? "warn"} />
        <span class="muted">
          Role {role}
          {reason.agents > 0 && `, ${format.plural(reason.agents, "agent")}`}
        </span>
        {reason.until && (
          <span class="muted">
            Ends <Time at={reason.until} />
          </span>
        )}
      </div>
      <p>{reason.message}</p>
      {(reason.frameworks ?? reason.examples) && (
        <div class="line">
          {reason.frameworks?.map(({ id, name }) => (
            <a href={links.framework(id)}>{name}</a>
          ))}
          {reason.examples?.map((one) => (
            <a href={links.agent(one.agent_id)}>{hostName(one.hostname)}</a>
          ))}
        </div>
      )}
    </li>
  );
}

/** Why a framework gets offers or does not. Filters expire without an event. */
export function Why({ framework }: { framework: string }) {
  const loaded = useLive<Explanation>(withQuery("why", { framework }), { every: 5000, gap: 2000 });
  return (
    <Card title="Why it gets offers, or does not">
      <When loaded={loaded}>
        {({ summary, roles }) => (
          <ul class="list">
            {!roles.some(({ reasons }) => reasons.some(({ message }) => message === summary)) && (
              <li>
                <strong>{summary}</strong>
              </li>
            )}
            {roles.map(({ role, reasons }) =>
              reasons.map((reason) => <ReasonItem role={role} reason={reason} />),
            )}
          </ul>
        )}
      </When>
    </Card>
  );
}
