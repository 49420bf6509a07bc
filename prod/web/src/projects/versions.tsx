import * as format from "../lib/format";
import { withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { right } from "../lib/rights";
import { useParam } from "../lib/route";
import { Project, ProjectList, ProjectVersion } from "../marathon/answers";
import { Definition, forcible, urls, withoutVersion } from "../marathon/api";
import { reviewAndDeploy } from "../marathon/changes";
import { Diff, TextDiff } from "../marathon/versions";
import { ask, Button } from "../ui/actions";
import { Blank, Card, Empty, Facts, Notice, Pending, Status, Tabs, Time } from "../ui/parts";
import { baseName } from "./api";
import { describeChange } from "./changes";

function differences(from: ProjectVersion | undefined, to: ProjectVersion) {
  const ids = new Set(
    [to, from].flatMap((one) => one?.definitions ?? []).map(({ id }) => id as string),
  );
  const text = (definition?: Definition) =>
    definition && JSON.stringify(withoutVersion(definition));
  return [...ids].flatMap((id) => {
    const [before, after] = [from, to].map((one) =>
      one?.definitions?.find((each) => each.id === id),
    );
    const effect = !before ? "added" : after ? describeChange(before, after) : "removed";
    return text(before) === text(after) ? [] : [{ id, before, after, effect }];
  });
}

function changedFiles(from: ProjectVersion | undefined, to: ProjectVersion) {
  if (!to.files.length || (from && !from.files.length)) return [];
  const paths = new Set([...to.files, ...(from?.files ?? [])].map(({ path }) => path));
  return [...paths].flatMap((path) => {
    const [before, after] = [from, to].map(
      (one) => one?.files.find((file) => file.path === path)?.content,
    );
    return before === after ? [] : [{ path, before, after }];
  });
}

const EDITED = "A service was edited or rolled back alone, so it differs from the file.";

function askToRollBack(
  { id, stamp: version }: Project,
  current: ProjectVersion | undefined,
  wanted: ProjectVersion,
): void {
  const url = withQuery(urls.rollback(id), { version: wanted.version });
  const outcome = `${id} is rolled back to version ${wanted.version}`;
  ask({
    title: `Roll ${id} back to version ${wanted.version}?`,
    body: (
      <>
        <div>
          {differences(current, wanted).map((each) => (
            <p key={each.id}>
              <strong>{baseName(each.id)}</strong>: {each.effect}
            </p>
          ))}
        </div>
        <p>The data in volumes stays as it is now.</p>
      </>
    ),
    verb: "Roll back",
    done: `Rolling ${id} back`,
    forcible,
    run: (_, anyway) => reviewAndDeploy({ id, method: "POST", url, version, outcome }, anyway),
  });
}

function Changes({ history, chosen }: { history: Project; chosen: ProjectVersion }) {
  const [mode, setMode] = useParam("diff", "change");
  const needs = right("deploy", history.id);
  const find = (number?: number) => history.versions.find(({ version }) => version === number);
  const current = find(history.version);
  const isRollback = mode === "rollback" && chosen !== current;
  const base = isRollback ? current : find(chosen.previous);
  const changes = differences(base, chosen);
  const files = changedFiles(base, chosen);
  const tabs = [
    { value: "change", label: chosen.previous ? "What it changed" : "What it contains" },
    ...(chosen === current ? [] : [{ value: "rollback", label: "What a rollback changes" }]),
  ];
  const tools = (
    <>
      <Tabs
        label="Comparison"
        tabs={tabs}
        value={isRollback ? mode : "change"}
        onChange={setMode}
      />
      {chosen !== current && (
        <div class="actions">
          <Button needs={needs} onClick={() => askToRollBack(history, current, chosen)}>
            Roll back to this version
          </Button>
        </div>
      )}
    </>
  );
  return (
    <Card tools={tools}>
      <Facts
        items={[
          ["Deployed", format.date(chosen.time)],
          ["By", chosen.user?.startsWith("follower/") ? "the Git follower" : chosen.user],
          ["Commit", chosen.commit && <code>{chosen.commit.slice(0, 12)}</code>],
          ["Subject", chosen.subject],
          ["Note", chosen.differsFromFiles && EDITED],
        ]}
      />
      {changes.length + files.length === 0 && <Blank title="No differences" />}
      {files.map(({ path, before, after }) => (
        <details key={path} class="change" open>
          <summary>
            <strong>{path}</strong>
          </summary>
          <TextDiff before={before} after={after} />
        </details>
      ))}
      {changes.map(({ id, before, after, effect }) => (
        <details key={id} class="change">
          <summary>
            <strong>{baseName(id)}</strong> <span class="muted">{effect}</span>
          </summary>
          <Diff before={before} after={after} />
        </details>
      ))}
    </Card>
  );
}

export function useVersions(id: string | undefined, embed: string) {
  const { data, error } = useLive<ProjectList>(id && `${urls.project(id)}?${embed}`, {
    gap: 2000,
  });
  return { data, error, history: data?.projects.find((project) => project.id === id) };
}

/** The Compose files of the current version. */
export function ProjectFiles({ id }: { id: string }) {
  const { data, error, history } = useVersions(id, "embed=files");
  if (!data) return <Pending error={error} />;
  const current = history?.versions.find(({ version }) => version === history.version);
  if (!current?.files?.length) {
    return <Empty title="No file is stored">The next deployment of the project stores it.</Empty>;
  }
  return (
    <>
      {current.differsFromFiles && <Notice tone="idle" title={EDITED} />}
      {current.files.map(({ path, content }) => (
        <Card key={path} title={path}>
          <pre class="code" tabIndex={0}>
            {content}
          </pre>
        </Card>
      ))}
    </>
  );
}

export function ProjectVersions({ id }: { id: string }) {
  const { data, error, history } = useVersions(id, "embed=definitions&embed=files");
  const [asked, select] = useParam("version");
  if (!data) return <Pending error={error} />;
  const chosen =
    history?.versions.find(({ version }) => version === Number(asked || history.version)) ??
    history?.versions[0];
  if (!history || !chosen)
    return <Empty title="No version yet">The first one is stored when its deployment ends.</Empty>;
  return (
    <div class="versions">
      <Card>
        <div role="group" aria-label="Version">
          {history.versions.map(({ version, time, interrupted, commit, subject }) => (
            <button
              key={version}
              aria-pressed={version === chosen.version}
              onClick={() => select(String(version))}
            >
              <span>
                <strong>Version {version}</strong>{" "}
                {commit && <code title={subject}>{commit.slice(0, 7)}</code>}{" "}
                <span class="muted">
                  <Time at={time} />
                </span>
              </span>
              {interrupted ? (
                <Status state="interrupted" />
              ) : (
                version === history.version && <Status state="current" tone="good" />
              )}
            </button>
          ))}
        </div>
      </Card>
      <Changes history={history} chosen={chosen} />
    </div>
  );
}
