import { withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { useMayChange } from "../lib/rights";
import { useParam } from "../lib/route";
import { Definition, forcible, urls, withoutVersion } from "../marathon/api";
import { reviewAndDeploy } from "../marathon/changes";
import { Diff } from "../marathon/versions";
import { ask, Button } from "../ui/actions";
import { Card, Empty, Pending, Status, Tabs, Time } from "../ui/parts";
import { baseName } from "./api";

interface Version {
  version: number;
  time: string;
  interrupted: boolean;
  previous?: number;
  definitions: (Definition & { id: string })[];
}

interface History {
  id: string;
  version?: number;
  /** Newest first. */
  versions: Version[];
}

function differences(from: Version | undefined, to: Version) {
  const ids = new Set([...to.definitions, ...(from?.definitions ?? [])].map(({ id }) => id));
  const text = (definition?: Definition) =>
    definition && JSON.stringify(withoutVersion(definition));
  return [...ids].flatMap((id) => {
    const [before, after] = [from, to].map((one) =>
      one?.definitions.find((each) => each.id === id),
    );
    const effect = !before ? "added" : after ? "changed" : "removed";
    return text(before) === text(after) ? [] : [{ id, before, after, effect }];
  });
}

function askToRollBack(id: string, current: Version | undefined, wanted: Version): void {
  const url = withQuery(urls.rollback(id), { version: wanted.version });
  ask({
    title: `Roll ${id} back to version ${wanted.version}?`,
    body: (
      <>
        <div>
          {differences(current, wanted).map((each) => (
            <p key={each.id}>
              <strong>{baseName(each.id)}</strong> is {each.effect}.
            </p>
          ))}
        </div>
        <p>
          The data in volumes stays as it is now. A changed service with a volume is down while it
          restarts.
        </p>
      </>
    ),
    verb: "Roll back",
    done: `Rolling ${id} back`,
    forcible,
    run: (_, anyway) => reviewAndDeploy({ id, method: "POST", url }, anyway),
  });
}

function Changes({ history, chosen }: { history: History; chosen: Version }) {
  const [mode, setMode] = useParam("diff", "change");
  const mayChange = useMayChange("app", history.id);
  const find = (number?: number) => history.versions.find(({ version }) => version === number);
  const current = find(history.version);
  const isRollback = mode === "rollback" && chosen !== current;
  const changes = differences(isRollback ? current : find(chosen.previous), chosen);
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
      {mayChange && chosen !== current && (
        <div class="actions">
          <Button onClick={() => askToRollBack(history.id, current, chosen)}>
            Roll back to this version
          </Button>
        </div>
      )}
    </>
  );
  return (
    <Card tools={tools}>
      {changes.length === 0 && <Empty title="No differences" />}
      {changes.map(({ id, before, after, effect }) => (
        <details key={id} class="change" open={effect === "changed"}>
          <summary>
            <strong>{baseName(id)}</strong> <span class="muted">{effect}</span>
          </summary>
          <Diff before={before} after={after} />
        </details>
      ))}
    </Card>
  );
}

export function ProjectVersions({ id }: { id: string }) {
  const { data, error } = useLive<{ projects: History[] }>(
    `${urls.project(id)}?embed=definitions`,
    { gap: 1000 },
  );
  const [asked, select] = useParam("version");
  if (!data) return <Pending error={error} />;
  const history = data.projects.find((project) => project.id === id);
  const chosen =
    history?.versions.find(({ version }) => version === Number(asked || history.version)) ??
    history?.versions[0];
  if (!history || !chosen)
    return <Empty title="No version yet">The first one is stored when its deployment ends.</Empty>;
  return (
    <div class="versions">
      <Card>
        <div role="group" aria-label="Version">
          {history.versions.map(({ version, time, interrupted }) => (
            <button
              key={version}
              aria-pressed={version === chosen.version}
              onClick={() => select(String(version))}
            >
              <span>
                <strong>Version {version}</strong>{" "}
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
