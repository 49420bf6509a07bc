/** Projects that the cluster deploys itself, from a Git repository or from a pasted file. */

import { open, Params, send, withQuery } from "../lib/http";
import { Loaded, useLive } from "../lib/live";
import { urlOf } from "../lib/programs";
import { inPageTerms } from "../lib/refusal";
import { right } from "../lib/rights";
import { navigate } from "../lib/route";
import { Source } from "../marathon/answers";
import { followerOf, links, urls } from "../marathon/api";
import { useSummary } from "../marathon/app";
import { askToEnd } from "../marathon/deployments";
import { useTasks } from "../marathon/tasks";
import { ask, Button, perform } from "../ui/actions";
import { taskUrl } from "../ui/merged_output";
import { Card, Facts, Status, Tone } from "../ui/parts";

const TONES: Record<string, Tone> = {
  deployed: "good",
  failed: "bad",
  cancelled: "warn",
  "rolled back": "warn",
  replaced: "warn",
};
const STEPS: Record<string, string> = {
  Start: "create",
  Scale: "scale",
  Restart: "upgrade",
  Stop: "remove",
};
const REPLACE_VOLUMES = "Use new volumes";

/** Another `request` reads it afresh. */
export function useSource(id: string | undefined, request?: number): Loaded<Source> {
  return useLive<Source>(id && withQuery(urls.source(id), { request }), { every: 2000, gap: 500 });
}

export const settingsOf = ({
  repository,
  branch,
  path,
  credentials,
  file,
  variables,
}: Partial<Source>) => ({ repository, branch, path, credentials, file, variables });

/** Stores a source that is only planned. */
export async function plan(id: string, source: Partial<Source>, params: Params): Promise<Source> {
  const response = await open(withQuery(urls.source(id), params), {
    method: "PUT",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ ...settingsOf(source), hold: true }),
  });
  return (await response.json()) as Source;
}

export const discard = ({ id, stamp }: Source) =>
  send("DELETE", withQuery(urls.source(id), { ifVersion: stamp }));

async function deploy({ id, hold, commit, stamp }: Source, replaceVolumes?: boolean) {
  // If the branch has moved since the plan, the cluster plans again.
  const params = { ifVersion: stamp, commit: hold ? commit : undefined, replaceVolumes };
  await send("POST", withQuery(`${urls.source(id)}::deploy`, params));
  navigate(links.project(id));
}

function askToForget(source: Source): void {
  const { id, repository, hold, deploymentId } = source;
  const follows = repository && !hold;
  ask({
    title: follows ? `Stop following ${repository}?` : `Discard this ${hold ? "plan" : "file"}?`,
    body: (
      <p>
        {follows && deploymentId
          ? "The deployment that has begun goes on, but no further commit is deployed."
          : `The services of ${id} stay as they are. A deployment that has begun by then goes on.`}
      </p>
    ),
    verb: follows ? "Stop following" : "Discard",
    danger: true,
    done: follows ? `${id} is no longer followed` : `Discarded the ${hold ? "plan" : "file"}`,
    run: () => discard(source),
  });
}

function askToReplaceVolumes(source: Source): void {
  const { id, hold, stamp } = source;
  ask({
    title: `${REPLACE_VOLUMES} in ${id}?`,
    body: <p>The services that the output names then start without their present data.</p>,
    verb: hold ? "Show the plan" : "Deploy",
    danger: true,
    done: `${hold ? "Planning" : "Deploying"} ${id}`,
    run: async () => {
      await (hold
        ? plan(id, source, { ifVersion: stamp, replaceVolumes: true })
        : deploy(source, true));
    },
  });
}

/** The command's dry run names its steps as Marathon does, as in "step 1: StartApplication /a". */
const inComposeWords = (log: string) =>
  log
    .replace(/^step \d+: .*/gm, (line) =>
      line.replace(
        /\b(Start|Scale|Restart|Stop)Application\b/g,
        (_, verb: string) => STEPS[verb] ?? verb,
      ),
    )
    .replace(/^(\w+) group \//gm, "$1 project /")
    // The other lines may quote a service's command or a build's, whose flags must stay.
    .replace(/^(mesos[\w ]*|warning|error|\S+\.ya?ml[:\d]*): .*/gm, (line) =>
      inPageTerms(line, { "replace-volumes": REPLACE_VOLUMES }),
    );

/** A follower that cannot start, or cannot reach Marathon, says why only in its own output. */
function FollowerErrors({ id }: { id: string }) {
  const failed = useSummary(id).data?.lastTaskFailure?.taskId;
  const task = useTasks("app", id).data?.[0]?.task ?? failed;
  const url = task && withQuery(taskUrl(task, "stderr"), { lines: true, tail: 3, length: 4096 });
  const { data } = useLive<{ lines?: { data: string }[] }>(url, { every: 2000, keep: true });
  const text = data?.lines?.map((line) => line.data).join("");
  return text ? <p class="padded error">{text}</p> : null;
}

function SourceActions({ source, isInForm }: { source: Source; isInForm?: boolean }) {
  const { id, repository, hold, state, deploymentId, log } = source;
  const needs = right("deploy", id);
  const hasFailed = state === "failed";
  const start = () => perform(deploy(source, hold && source.replaceVolumes), `Deploying ${id}`);
  return (
    <div class="actions">
      {(hold ? state === "planned" : hasFailed) && (
        <Button kind="primary" needs={needs} onClick={start}>
          {hold ? "Deploy" : "Try again"}
        </Button>
      )}
      {source.restored && source.waitingCommit && !hasFailed && (
        <Button needs={needs} onClick={start}>
          Deploy the waiting commit
        </Button>
      )}
      {hasFailed && log.includes("--replace-volumes") && (
        <Button needs={needs} onClick={() => askToReplaceVolumes(source)}>
          {REPLACE_VOLUMES}
        </Button>
      )}
      {hasFailed && !repository && !isInForm && (
        <Button needs={needs} href={links.editProject(id)}>
          Correct it
        </Button>
      )}
      {deploymentId && !repository ? (
        <Button needs={needs} onClick={() => askToEnd(deploymentId, id, true)}>
          Roll back
        </Button>
      ) : (
        <Button needs={needs} onClick={() => askToForget(source)}>
          {repository && !hold ? "Stop following" : "Discard"}
        </Button>
      )}
    </div>
  );
}

/** A pasted file that has been deployed needs no more attention. */
export function SourceCard(props: { source: Source; isInForm?: boolean }) {
  const { source } = props;
  const { id, repository, hold, state, log, hook, commit, runningCommit } = source;
  const status = source.status ?? (source.heldServices ? "held" : state);
  if (!repository && state === "deployed") return null;
  const hookUrl = source.hookUrl ?? (hook && urlOf(hook.slice(1)).href);
  const tools = (
    <>
      <Status state={status} tone={TONES[status] ?? "busy"} />
      {source.user && (hold || !repository) && <span class="muted">by {source.user}</span>}
      <SourceActions {...props} />
    </>
  );
  return (
    <Card title={hold ? "Plan" : "Source"} tools={tools}>
      {repository && (
        <Facts
          items={[
            ["Repository", repository],
            ["Branch", source.branch],
            ["Path", source.path],
            ["Commit", commit && <code>{commit.slice(0, 12)}</code>],
            ["Running commit", runningCommit !== commit && runningCommit?.slice(0, 12)],
            ["Waiting commit", source.waitingCommit?.slice(0, 12)],
            ["Attempt", source.attempt && String(source.attempt)],
            ["Commits", source.paused && "are held until the project starts"],
            ["Held at canaries", source.heldServices?.join(", ")],
            ["Webhook", !hold && hookUrl && <code>{hookUrl}</code>],
          ]}
        />
      )}
      {source.error && !log?.includes(source.error) && (
        <p class="padded error">{inPageTerms(source.error)}</p>
      )}
      {source.fetchError && <p class="padded error">{source.fetchError}</p>}
      {source.waitReason && <p class="padded muted">{source.waitReason}</p>}
      {state === "waiting" && <FollowerErrors id={followerOf(id)} />}
      {log && (
        <details class="change" open={state !== "deployed"}>
          <summary>{hold && state !== "failed" ? "What the deployment will do" : "Output"}</summary>
          <pre class="output code" tabIndex={0}>
            {inComposeWords(log)}
          </pre>
        </details>
      )}
    </Card>
  );
}
