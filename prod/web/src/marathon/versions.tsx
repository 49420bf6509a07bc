import { diffLines } from "diff";
import * as format from "../lib/format";
import { withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { right } from "../lib/rights";
import { useParam } from "../lib/route";
import { ask, Button } from "../ui/actions";
import { Blank, Card, Status, Tabs, When } from "../ui/parts";
import { Definition, forcible, Kind, urls, withoutVersion } from "./api";
import { consequencesOf, deploy } from "./changes";

const CONTEXT_LINES = 3;

export function Diff({ before, after }: { before?: Definition; after?: Definition }) {
  const text = (value?: Definition) => value && JSON.stringify(withoutVersion(value), null, 2);
  return <TextDiff before={text(before)} after={text(after)} />;
}

export function TextDiff({ before, after }: { before?: string; after?: string }) {
  const whole = (text?: string) => (text ? text.replace(/\n?$/, "\n") : "");
  const parts = diffLines(whole(before), whole(after));
  if (!parts.some((part) => part.added || part.removed)) {
    return <Blank title="No differences">A restart also creates a version.</Blank>;
  }
  return (
    <pre class="code diff" tabIndex={0} aria-label="Differences">
      {parts.map(({ added, removed, value }, index) => {
        const lines = value.slice(0, -1).split("\n");
        if (added) return lines.map((line) => <ins>+ {line}</ins>);
        if (removed) return lines.map((line) => <del>- {line}</del>);
        const head = index === 0 ? 0 : CONTEXT_LINES;
        const hidden = lines.length - head - (index === parts.length - 1 ? 0 : CONTEXT_LINES);
        if (hidden > 1) lines.splice(head, hidden, `⋯ ${hidden} unchanged lines`);
        return lines.map((line) => <span>{`  ${line}`}</span>);
      })}
    </pre>
  );
}

interface Props {
  kind: Kind;
  id: string;
  current: string;
}

function Changes({
  kind,
  id,
  current,
  version,
  previous,
}: Props & { version: string; previous?: string }) {
  const [mode, setMode] = useParam("diff", "change");
  const isRollback = mode === "rollback" && version !== current;
  const base = isRollback ? current : previous;
  const after = useLive<Definition>(urls.version(kind, id, version), { gap: Infinity });
  const before = useLive<Definition>(base && urls.version(kind, id, base), { gap: Infinity });
  const url = withQuery(urls.rollback(id), { version, keepInstances: false });
  const change = { id, method: "POST", url, version: current, outcome: `${id} is rolled back` };
  const rollBack = () =>
    ask({
      title: `Roll ${id} back?`,
      body: (
        <p>
          The definition of {format.date(version)} is deployed as a new version, including its
          number of instances.
        </p>
      ),
      preview: () => consequencesOf(change),
      verb: "Roll back",
      done: `Rolling ${id} back`,
      forcible,
      run: (_, anyway) => deploy(change, anyway),
    });
  const tabs = [
    { value: "change", label: "What it changed" },
    ...(version === current ? [] : [{ value: "rollback", label: "What a rollback changes" }]),
  ];
  const definition = after.data;
  const tools = (
    <>
      <Tabs
        label="Comparison"
        tabs={tabs}
        value={isRollback ? mode : "change"}
        onChange={setMode}
      />
      {definition && version !== current && (
        <div class="actions">
          <Button needs={right("deploy", id)} onClick={rollBack}>
            Roll back to this version
          </Button>
        </div>
      )}
    </>
  );
  const ready = !base || before.data;
  return (
    <Card tools={tools}>
      <When loaded={{ data: ready ? definition : undefined, error: after.error ?? before.error }}>
        {(data) => <Diff before={before.data} after={data} />}
      </When>
    </Card>
  );
}

export function Versions(props: Props) {
  const loaded = useLive<string[] | { versions: string[] }>(urls.versions(props.kind, props.id));
  const [selected, select] = useParam("version", props.current);
  return (
    <When loaded={loaded}>
      {(data) => {
        const versions = [...(Array.isArray(data) ? data : data.versions)].sort().reverse();
        const previous = versions.find((version) => version < selected);
        return (
          <div class="versions">
            <Card>
              <div role="group" aria-label="Version">
                {versions.map((version) => (
                  <button
                    key={version}
                    aria-pressed={version === selected}
                    onClick={() => select(version)}
                  >
                    {format.date(version)}
                    {version === props.current && <Status state="current" tone="good" />}
                  </button>
                ))}
              </div>
            </Card>
            <Changes {...props} version={selected} previous={previous} />
          </div>
        );
      }}
    </When>
  );
}
