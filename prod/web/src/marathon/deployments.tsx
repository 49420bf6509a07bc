import * as format from "../lib/format";
import { send, withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { inPageTerms } from "../lib/refusal";
import { right } from "../lib/rights";
import { href } from "../lib/route";
import { ask, Button } from "../ui/actions";
import { Card, Empty, Meter, Page, Status, Time, When } from "../ui/parts";
import { DeploymentProgress } from "./answers";
import { Deployment, forcible, isFollower, links, urls } from "./api";
import { deploy } from "./changes";
import { askToPromote } from "./dialogs";
import { HealthBar } from "./health";

/** Each deployment that is shown makes a request of its own. */
const MAX_SHOWN = 20;

export function askToEnd(id: string, subject: string, rollBack: boolean): void {
  const url = withQuery(urls.rollback(subject), { deployment: id });
  ask({
    title: rollBack ? "Roll this deployment back?" : "Stop this deployment?",
    body: rollBack ? (
      <p>
        A new deployment restores the definitions as they were before this one. Services that this
        one created are deleted. Their named volumes stay, and their persistent volumes are kept for
        a limited time.
      </p>
    ) : (
      <p>
        The new definitions stay, but instances that have not been replaced keep running. Those
        definitions that still wait for a one-shot service, such as a migration, are withdrawn.
      </p>
    ),
    verb: rollBack ? "Roll back" : "Stop",
    danger: true,
    done: rollBack ? "Rolling back" : "Stopped the deployment",
    forcible,
    run: (_, anyway) =>
      rollBack
        ? deploy({ id: subject, method: "POST", url, outcome: `${subject} is rolled back` }, anyway)
        : send("DELETE", withQuery(`v2/deployments/${id}`, { force: true })),
  });
}

function DeploymentCard({ deployment }: { deployment: Deployment }) {
  const { id } = deployment;
  const progress = useLive<DeploymentProgress>(`v2/quorate/deployments/${id}`, {
    every: 3000,
  }).data;
  const { currentStep = 0, totalSteps = 0, actions = [] } = progress ?? {};
  const [first = "", ...others] = [...deployment.affectedApps, ...deployment.affectedPods];
  const needs = right("deploy", first);
  const done = [
    { kind: "good", value: Math.max(0, currentStep - 1) },
    { kind: "busy", value: Math.min(1, currentStep) },
  ];
  const step = `Step ${currentStep} of ${totalSteps}`;
  const tools = (
    <>
      {progress?.rollbackOf && <Status state="rollback" tone="warn" />}
      <span class="muted">
        Started <Time at={deployment.version} />
      </span>
      <div class="actions">
        <span class="gauge steps">
          <Meter total={totalSteps} segments={done} label={step} />
          {totalSteps > 0 && step}
        </span>
        {!progress?.rollbackOf && (
          <Button kind="small" needs={needs} onClick={() => askToEnd(id, first, true)}>
            Roll back
          </Button>
        )}
        <Button kind="small danger" needs={needs} onClick={() => askToEnd(id, first, false)}>
          Stop
        </Button>
      </div>
    </>
  );
  return (
    <Card title={others.length ? `${first} and ${others.length} more` : first} tools={tools}>
      <ul class="list">
        {actions.map((action) => (
          <li key={action.id}>
            <div class="line">
              {format.sentence(action.action.replace(/Application|Pod/, ""))}
              <a href={links.app(action.id)}>{action.id}</a>
              <Status state={action.status} />
              {action.canary?.state === "held" && (
                <Button kind="small primary" needs={needs} onClick={() => askToPromote(action, id)}>
                  Promote
                </Button>
              )}
              <span class="actions muted">
                {action.running} of {action.instances} running
                {action.outdated > 0 && `, ${action.outdated} to replace`}
              </span>
            </div>
            <HealthBar counts={action} />
            {action.reason && <p class="muted">{inPageTerms(action.reason)}.</p>}
          </li>
        ))}
      </ul>
    </Card>
  );
}

export function DeploymentsPage() {
  const { data, error } = useLive<Deployment[]>("v2/deployments");
  const ofUsers = data?.filter(
    ({ affectedApps, affectedPods }) => ![...affectedApps, ...affectedPods].every(isFollower),
  );
  return (
    <Page title="Deployments">
      <When loaded={{ data: ofUsers, error }}>
        {(all) => (
          <>
            {all.slice(0, MAX_SHOWN).map((one) => (
              <DeploymentCard key={one.id} deployment={one} />
            ))}
            {all.length > MAX_SHOWN && (
              <p class="muted">
                These are the oldest {MAX_SHOWN} of {all.length} deployments. The list of{" "}
                <a href={links.group("/")}>apps</a> shows the status of all.
              </p>
            )}
            {all.length === 0 && (
              <Card>
                <Empty title="Nothing is being deployed">
                  Deploy, scale or edit a <a href={href(["projects"])}>project</a> to start a
                  deployment.
                </Empty>
              </Card>
            )}
          </>
        )}
      </When>
    </Page>
  );
}
