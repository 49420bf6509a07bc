/** Projects that the cluster deploys itself, from a Git repository or from a pasted file. */

import { useEffect, useState } from "preact/hooks";
import { refresh } from "../lib/events";
import { get, HttpError, open, send, toError, withQuery } from "../lib/http";
import { Loaded, useLive } from "../lib/live";
import { urlOf } from "../lib/programs";
import { useMayChange } from "../lib/rights";
import { href, navigate, useUnsaved } from "../lib/route";
import { problemsOf } from "../lib/refusal";
import { Source } from "../marathon/answers";
import { links, urls } from "../marathon/api";
import { useSummary } from "../marathon/app";
import { useTasks } from "../marathon/tasks";
import { ask, Button, perform } from "../ui/actions";
import { Input } from "../ui/fields";
import { taskUrl } from "../ui/merged_output";
import { Card, Facts, Notice, Page, Status, Tabs, Tone } from "../ui/parts";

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
const ORIGINS = [
  { value: "git", label: "Git repository" },
  { value: "file", label: "Compose file" },
];

export function useSource(id: string | undefined): Loaded<Source> {
  return useLive<Source>(id && urls.source(id), { every: 2000, gap: 500 });
}

function askToForget({ id, repository, hold }: Source): void {
  const follows = repository && !hold;
  ask({
    title: follows ? `Stop following ${repository}?` : "Discard this deployment?",
    body: <p>The services of {id} keep running as they are.</p>,
    verb: follows ? "Stop following" : "Discard",
    danger: true,
    done: `${id} has no source any more`,
    run: () => send("DELETE", urls.source(id)),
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
    .replace(/^(\w+) group \//gm, "$1 project /");

/** A follower that cannot start, or cannot reach Marathon, says why only in its own output. */
function FollowerErrors({ id }: { id: string }) {
  const failed = useSummary(id).data?.lastTaskFailure?.taskId;
  const task = useTasks("app", id).data?.[0]?.task ?? failed;
  const url = task && withQuery(taskUrl(task, "stderr"), { lines: true, tail: 3, length: 4096 });
  const { data } = useLive<{ lines?: { data: string }[] }>(url, { every: 2000, keep: true });
  const text = data?.lines?.map((line) => line.data).join("");
  return text ? <p class="padded error">{text}</p> : null;
}

/** A pasted file that has been deployed needs no more attention. */
export function SourceCard({ source }: { source: Source }) {
  const { id, repository, hold, state, log, hook, commit, runningCommit } = source;
  const status = source.status ?? (source.heldServices ? "held" : state);
  const mayChange = useMayChange("app", id);
  if (!repository && state === "deployed") return null;
  // If the branch has moved since the plan, the cluster plans again.
  const planned = hold && commit ? `?commit=${encodeURIComponent(commit)}` : "";
  const hookUrl = source.hookUrl ?? (hook && urlOf(hook.slice(1)).href);
  const deploy = () =>
    perform(
      send("POST", `${urls.source(id)}::deploy${planned}`).then(() => navigate(links.project(id))),
      `Deploying ${id}`,
    );
  const tools = (
    <>
      <Status state={status} tone={TONES[status] ?? "busy"} />
      {mayChange && (
        <div class="actions">
          {(hold ? state === "planned" : state === "failed") && (
            <Button kind="primary" onClick={deploy}>
              {hold ? "Deploy" : "Try again"}
            </Button>
          )}
          {source.restored && source.waitingCommit && state !== "failed" && (
            <Button onClick={deploy}>Deploy the waiting commit</Button>
          )}
          <Button onClick={() => askToForget(source)}>
            {repository && !hold ? "Stop following" : "Discard"}
          </Button>
        </div>
      )}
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
      {source.error && !log?.includes(source.error) && <p class="padded error">{source.error}</p>}
      {source.fetchError && <p class="padded error">{source.fetchError}</p>}
      {source.waitReason && <p class="padded muted">{source.waitReason}</p>}
      {state === "waiting" && <FollowerErrors id={`${id}/source.follower`} />}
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

/** "My Blog" becomes "my-blog". A valid name stays as it is. */
const idSegment = (name: string) =>
  name
    .toLowerCase()
    .replace(/[^a-z0-9.]/g, "-")
    .replace(/[-.]*\.[-.]*/g, ".")
    .replace(/^[-.]+|[-.]+$/g, "");

/** Stores the source, and returns the project's ID. Nothing is deployed yet. */
async function plan(form: FormData): Promise<string> {
  const text = (name: string) => (form.get(name) as string | null) ?? "";
  const line = (name: string) => text(name).trim() || undefined;
  const id = `/${text("name").split("/").map(idSegment).filter(Boolean).join("/")}`;
  if (id === "/") throw new Error("The name needs a letter from a to z, or a digit.");
  const existing = await get<Source>(urls.source(id)).catch((error: HttpError) => {
    if (error.status !== 404) throw error;
  });
  if (existing?.repository && !existing.hold) {
    throw new Error(`${id} follows ${existing.repository}. Stop that first, or use another name.`);
  }
  const credentials = line("credentials") && `${id.slice(1)}/git`;
  if (credentials) {
    const headers = { "Content-Type": "application/octet-stream" };
    const body = text("credentials");
    await open(`secrets/${encodeURIComponent(credentials)}`, { method: "PUT", headers, body });
  }
  await send("PUT", urls.source(id), {
    repository: line("repository"),
    branch: line("branch"),
    path: line("path"),
    credentials,
    file: text("file") || undefined,
    variables: text("variables") || undefined,
    hold: true,
  });
  return id;
}

function Plan({ id }: { id: string }) {
  const { data, error } = useSource(id);
  // The plan is below the form, where a small window hides it.
  useEffect(() => {
    scrollTo(0, document.body.scrollHeight);
  }, [data?.state]);
  if (error && error.status !== 404) return <Notice tone="warn" title={error.message} />;
  return data ? <SourceCard source={data} /> : null;
}

function GitFields() {
  return (
    <>
      <Input
        name="repository"
        label="Repository"
        placeholder="https://git.example.com/team/shop.git"
        hint="The cluster builds and deploys each new commit."
        required
        wide
        code
      />
      <Input name="branch" label="Branch" placeholder="The default branch" code />
      <Input name="path" label="Path" placeholder="compose.yaml" code />
      <Input
        name="credentials"
        label="Credentials"
        hint="For a private repository: USER:TOKEN, a token, or a private SSH key. They become the secret NAME/git, and replace its value."
        autocomplete="off"
        lines={2}
        wide
        code
      />
    </>
  );
}

export function NewProjectPage() {
  const [origin, setOrigin] = useState("git");
  // Any edit withdraws the plan, so that nobody deploys another file than the form shows.
  const [planned, setPlanned] = useState<string>();
  const [error, setError] = useState<HttpError>();
  const [busy, setBusy] = useState(false);
  const [isFilled, setFilled] = useState(false);
  useUnsaved(isFilled);
  const submit = async (form: FormData) => {
    setPlanned(undefined);
    setError(undefined);
    setBusy(true);
    await plan(form).then(setPlanned, (thrown) => setError(toError(thrown)));
    setBusy(false);
    refresh();
  };
  const choose = (next: string) => {
    setOrigin(next);
    setPlanned(undefined);
  };
  return (
    <Page title="New project" crumbs={[{ label: "Projects", href: href(["projects"]) }]}>
      <Card tools={<Tabs label="From" tabs={ORIGINS} value={origin} onChange={choose} />}>
        <form
          class="form"
          onInput={({ currentTarget }) => {
            setPlanned(undefined);
            setFilled(
              [...currentTarget.querySelectorAll<HTMLInputElement>("[name]")].some(
                ({ value }) => value,
              ),
            );
          }}
          onSubmit={(event) => {
            event.preventDefault();
            void submit(new FormData(event.currentTarget));
          }}
        >
          <Input name="name" label="Name" placeholder="shop" required wide />
          <fieldset class="tab" disabled={origin !== "git"}>
            <GitFields />
          </fieldset>
          <fieldset class="tab" disabled={origin !== "file"}>
            <Input
              name="file"
              label="Compose file"
              hint="It cannot mount other files of yours. Write their text as the content of configs."
              lines={12}
              required
              wide
              code
            />
          </fieldset>
          <Input
            name="variables"
            label="Variables"
            hint="They replace ${NAME} in the file. Write NAME=VALUE on each line, as in a .env file."
            lines={2}
            wide
            code
          />
          {error && (
            <Notice tone="bad" title={error.message}>
              {problemsOf(error).map(({ path, message }) => (
                <p>
                  {path.replace(/^\/$/, "The source")} {message}
                </p>
              ))}
            </Notice>
          )}
          <footer>
            <button class={`button ${planned ? "" : "primary"}`} disabled={busy}>
              Show the plan
            </button>
          </footer>
        </form>
      </Card>
      {planned && <Plan id={planned} />}
    </Page>
  );
}
