/** The masters' list of problems. No page judges the cluster's health by itself. */

import { createContext } from "preact";
import { useContext, useEffect } from "preact/hooks";
import * as format from "../lib/format";
import { Loaded, useLive } from "../lib/live";
import { clusterRight, overAll, useExtent, useMay } from "../lib/rights";
import { href } from "../lib/route";
import { useStore } from "../lib/store";
import { isTrial } from "../lib/title";
import { Card, Empty, Notice, Page, Sight, Status, Time } from "../ui/parts";

export interface Problem {
  id: string;
  kind: string;
  /** "app:/ID", "job:NAME", "host:NAME" and so on, or "cluster". */
  subject: string;
  severity: "critical" | "warning";
  since: number;
  summary: string;
  remedy: string;
  /** The ID of the problem that explains this one. */
  cause?: string;
}

export interface ProblemReport {
  problems: Problem[];
  /** What the masters have not been able to check. */
  unknown: string[];
  /** Whether the list has only the problems of the user's teams. */
  partial?: boolean;
  /** Present if the cluster is from `mesos restore --trial`. */
  trial?: { pauses: string[] };
}

export const Problems = createContext<Loaded<ProblemReport>>({});

const MAX_ON_OWN_PAGE = 500;
const MAX_ELSEWHERE = 3;
const FOLLOWER_SUFFIX = "/source.follower";

const nameOf = ({ subject }: Problem) => subject.slice(subject.indexOf(":") + 1);

function linkOf(problem: Problem): string | undefined {
  const kind = problem.subject.split(":")[0] ?? "";
  // The project's page has the commit and its log.
  if (kind === "app" && problem.subject.endsWith(FOLLOWER_SUFFIX))
    return href(["projects", nameOf(problem).slice(1, -FOLLOWER_SUFFIX.length)]);
  if (kind === "app" || kind === "job") return href([`${kind}s`, nameOf(problem)]);
  if (["host", "volume", "certificate"].includes(kind))
    return href([`${kind}s`], { q: nameOf(problem) });
  return kind === "log" ? href(["masters"]) : undefined;
}

/** The problems of these hosts, certificates, apps or volumes, and of what is below them. */
export function useProblemsOf(names: string[]): Problem[] {
  return (useContext(Problems).data?.problems ?? []).filter((problem) =>
    names.some((name) => `${nameOf(problem)}/`.startsWith(`${name}/`)),
  );
}

/** An agent counts as active for a minute after its host has stopped answering. */
export function isDown(host: string, problems: Problem[]): boolean {
  return problems.some(({ kind, subject }) => kind === "host_down" && subject === `host:${host}`);
}

/**
 * Agents that have not joined may share a host name, so the problem of a silent one ends in its ID.
 * That problem also has the name, once the master has forgotten it.
 */
export function useProblemsOfAgent(agent: string, known: string): [string, Problem[]] {
  const all = useContext(Problems).data?.problems ?? [];
  const own = all.find(({ id }) => id.endsWith(`:${agent}`));
  const host = known || (own ? nameOf(own) : agent);
  const ofOther = ({ id, kind, subject }: Problem) =>
    /^host_(down|drained)$/.test(kind) && id !== `${kind}:${subject}` && !id.endsWith(`:${agent}`);
  return [host, all.filter((each) => each.subject === `host:${host}` && !ofOther(each))];
}

/** Sets the commands in a sentence apart. */
function Sentence({ text }: { text: string }) {
  return (
    <>
      {text.split(/[`'](mesos [^`']*)[`']/).map((part, i) => (i % 2 ? <code>{part}</code> : part))}
    </>
  );
}

export function ProblemList({
  problems,
  most = MAX_ELSEWHERE,
  showsLog,
}: {
  problems: Problem[];
  most?: number;
  /** The page has the log of a failed commit, to which its remedy would lead. */
  showsLog?: boolean;
}) {
  if (problems.length === 0) return null;
  const rank = ({ severity, cause }: Problem) =>
    (severity === "critical" ? 0 : 2) + (cause ? 1 : 0);
  const shown = [...problems].sort((a, b) => rank(a) - rank(b)).slice(0, most);
  return (
    <section class="card" aria-label="Problems">
      <ul class="list problems">
        {shown.map((problem) => {
          const tone = problem.severity === "critical" ? "bad" : "warn";
          return (
            <li key={problem.id} class={tone}>
              <div class="line">
                <Status state={problem.severity} tone={tone} />
                <a href={linkOf(problem)}>
                  <strong>{nameOf(problem).replace(FOLLOWER_SUFFIX, "")}</strong>
                </a>
                <span class="actions muted">
                  began <Time at={problem.since} />
                </span>
              </div>
              <p>
                <Sentence text={problem.summary} />
              </p>
              {!(showsLog && problem.kind === "source_failed") && (
                <p class="muted">
                  <Sentence text={problem.remedy} />
                </p>
              )}
            </li>
          );
        })}
        {problems.length > most && (
          <li>
            {most < MAX_ON_OWN_PAGE ? (
              <a href={href(["problems"])}>
                {format.plural(problems.length - most, "more problem")}
              </a>
            ) : (
              <p>
                <code>mesos status</code> lists the other {problems.length - most}.
              </p>
            )}
          </li>
        )}
      </ul>
    </section>
  );
}

/**
 * Says "healthy" only if the masters have just checked everything and found nothing.
 * They list a problem only once it has lasted, so a page that already shows one sets `doubted`.
 */
export function ClusterHealth({ most, doubted }: { most?: number; doubted?: boolean }) {
  const { doubt } = useContext(Sight);
  const { data, error = doubt } = useContext(Problems);
  const inTeams = useExtent(clusterRight("read")) === "some";
  if (data?.partial && !inTeams && !error && data.problems.length === 0) {
    return <Notice tone="idle" title="You are not allowed to see the cluster's health" />;
  }
  const title = data?.partial ? "Your teams have no problems" : "The cluster is healthy";
  const unknown = error ? [error.message] : (data?.unknown ?? []);
  return (
    <>
      {unknown.length > 0 ? (
        <Notice tone="warn" title={`The cluster's health is ${error ? "" : "partly "}unknown`}>
          {unknown.map((line) => (
            <p key={line}>{line}</p>
          ))}
        </Notice>
      ) : (
        data?.problems.length === 0 && !doubted && <Notice tone="good" title={title} />
      )}
      <ProblemList problems={data?.problems ?? []} most={most} />
    </>
  );
}

/** Stands above every page, because a trial has the names and the data of its original. */
export function TrialNotice({ marked }: { marked: boolean }) {
  // A trial never stops being one, so the mark outlasts a failed request.
  useEffect(() => isTrial.set(isTrial.value || marked), [marked]);
  if (!useStore(isTrial)) return null;
  return (
    <Notice tone="warn" title="This cluster is a trial">
      <p>It was restored from a backup, and changes here do not reach the original.</p>
    </Notice>
  );
}

function Receivers() {
  type Receiver = Record<"name" | "format" | "host", string> & { error?: string };
  const { data, error } = useLive<{ receivers: Receiver[] }>("ui/alerts", {
    every: 10_000,
    gap: 5000,
  });
  if (!data || error) return null;
  return (
    <Card title="Alerts">
      {data.receivers.length === 0 && (
        <Empty title="No webhook is told of problems">
          <code>mesos alerts add</code> sends them to Slack, ntfy or Alertmanager.
        </Empty>
      )}
      <ul class="list">
        {data.receivers.map((receiver) => (
          <li key={receiver.name}>
            <div class="line">
              <strong>{receiver.name}</strong>
              <span class="tag">{receiver.format}</span>
              <span class="muted">{receiver.host}</span>
            </div>
            {receiver.error && <p class="error">{receiver.error}</p>}
          </li>
        ))}
      </ul>
    </Card>
  );
}

export function ProblemsPage() {
  return (
    <Page title="Problems">
      <ClusterHealth most={MAX_ON_OWN_PAGE} />
      {useMay(overAll(clusterRight("administer"))) && <Receivers />}
    </Page>
  );
}
