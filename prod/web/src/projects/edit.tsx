/** The form of a new project, and of a pasted one. It stores a plan, which a click deploys. */

import { useEffect, useRef, useState } from "preact/hooks";
import { HttpError, open } from "../lib/http";
import { fieldError } from "../lib/refusal";
import { right } from "../lib/rights";
import { href, useUnsaved } from "../lib/route";
import { Source } from "../marathon/answers";
import { links } from "../marathon/api";
import { TextDiff } from "../marathon/versions";
import { toast } from "../ui/actions";
import { Input } from "../ui/fields";
import { Blank, Card, Dated, Filtered, Notice, Page, Pending, Tabs } from "../ui/parts";
import { FieldErrors, Refusal, useRequest } from "../ui/request";
import { Meanwhile, NOTHING } from "../ui/stale";
import { discard, plan, settingsOf, SourceCard, useSource } from "./source";
import { useVersions } from "./versions";

type Settings = Partial<Source>;

const PROJECTS = { label: "Projects", href: href(["projects"]) };
const ORIGINS = [
  { value: "git", label: "Git repository" },
  { value: "file", label: "Compose file" },
];

/** "My Blog" becomes "my-blog". A valid name stays as it is. */
const idSegment = (name: string) =>
  name
    .toLowerCase()
    .replace(/[^a-z0-9.]/g, "-")
    .replace(/[-.]*\.[-.]*/g, ".")
    .replace(/^[-.]+|[-.]+$/g, "");

const idOf = (name: string) => `/${name.split("/").map(idSegment).filter(Boolean).join("/")}`;
const isSame = (a: Settings, b: Settings = {}) =>
  JSON.stringify(settingsOf(a)) === JSON.stringify(settingsOf(b));
const textOf = ({ repository, branch, path, file, variables }: Settings = {}) =>
  [repository, branch, path, file, variables].filter(Boolean).join("\n");

/** The project's source, and what its form would begin with. */
function useProject(id: string, request?: number) {
  const { data: source, error } = useSource(id === "/" ? undefined : id, request);
  const versions = useVersions(id === "/" ? undefined : id, "embed=files");
  const { history } = versions;
  const files = history?.versions.find(({ version }) => version === history.version)?.files;
  // A rollback or `mesos deploy` may have replaced a file that was deployed.
  const deployed = files?.length === 1 ? files[0]?.content : undefined;
  const isPending = source && (source.repository || source.state !== "deployed");
  // The variables belong to the source's own version, and could undo what has replaced it.
  const isReplaced = !!source && !["deployed", "held"].includes(source.status);
  const latest: Settings = isPending
    ? source
    : isReplaced
      ? { file: deployed, status: "replaced" }
      : { file: deployed, variables: source?.variables };
  const isKnown = (source ?? (error && !error.transient)) && (versions.data ?? versions.error);
  return { source, error, history, latest, isPending, isKnown: !!isKnown };
}

/** `existing` is the source that the page has shown. Nothing is deployed yet. */
async function submit(id: string, form: FormData, existing?: Source): Promise<Source> {
  const text = (name: string) => (form.get(name) as string | null) || undefined;
  const line = (name: string) => text(name)?.trim() || undefined;
  if (id === "/") throw fieldError("name", "needs a letter from a to z, or a digit");
  if (existing?.repository && !existing.hold) {
    throw new Error(`${id} follows ${existing.repository}. Stop that first, or use another name.`);
  }
  const ifVersion = existing?.stamp ?? NOTHING;
  const settings = {
    repository: line("repository"),
    branch: line("branch"),
    path: line("path"),
    credentials: line("credentials") && `${id.slice(1)}/git`,
    file: text("file"),
    variables: text("variables"),
  };
  if (settings.credentials) {
    // A source that is refused must not replace the secret.
    await plan(id, settings, { ifVersion, dryRun: true });
    const headers = { "Content-Type": "application/octet-stream" };
    const target = `secrets/${encodeURIComponent(settings.credentials)}`;
    await open(target, { method: "PUT", headers, body: text("credentials") });
  }
  return plan(id, settings, { ifVersion });
}

/** Discards the user's own plan when its form is left, or is used for another project. */
function useDiscarding(own: Source | undefined, current: Source | undefined): void {
  const latest = useRef(own);
  if (own && current?.id === own.id && isSame(own, current)) latest.current = current;
  const id = own?.id;
  useEffect(
    () => () => {
      const left = latest.current;
      if (!left?.hold || left.id !== id) return;
      discard(left).catch(({ status, message }: HttpError) => {
        // These two mean that it has been deployed, replaced or discarded.
        if (status !== 404 && status !== 409) toast(`The plan of ${id} stays. ${message}`, "warn");
      });
    },
    [id],
  );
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

/** Says what a plan would replace, unless that is what the form was `opened` with or has sent. */
function Others(props: {
  id: string;
  project: ReturnType<typeof useProject>;
  opened?: Settings;
  own?: Source;
}) {
  const { id, opened, own } = props;
  const { source, history, latest, isPending } = props.project;
  const base = own ?? opened;
  const who = source?.user ?? "Somebody";
  const isOthers = !(own && isSame(latest, own)) && !(opened && isSame(latest, opened));
  return (
    <>
      {history && !opened && (
        <Notice tone="warn" title={`${id} exists`}>
          <p>
            Deploying replaces its services, and removes those that this file lacks.{" "}
            <a href={links.editProject(id)}>Edit its present file instead</a>.
          </p>
        </Notice>
      )}
      {isOthers && (isPending || opened) && (
        <Meanwhile
          title={
            source?.hold
              ? `${who} has another plan for ${id}`
              : isPending
                ? `${who} deploys ${id} from another source`
                : `Another file of ${id} has been deployed`
          }
          effect="Your plan replaces it, and lacks these changes unless you add them."
        >
          {base && <TextDiff before={textOf(base)} after={textOf(latest)} />}
        </Meanwhile>
      )}
    </>
  );
}

function SourceForm({ edited, opened }: { edited?: string; opened?: Settings }) {
  const [origin, setOrigin] = useState(edited ? "file" : "git");
  const [name, setName] = useState(edited ?? "");
  const id = idOf(name);
  const [sent, setSent] = useState<Source>();
  const own = sent?.id === id ? sent : undefined;
  // Any edit withdraws the plan, so that nobody deploys another file than the form shows.
  const [showsPlan, setShowsPlan] = useState(false);
  const [isChanged, setChanged] = useState(false);
  const project = useProject(id, own?.request);
  const { source } = project;
  const request = useRequest();
  useUnsaved(isChanged);
  useDiscarding(sent, source);
  const shown = showsPlan && own && source && isSame(own, source) ? source : undefined;
  // The plan is below the form, where a small window hides it.
  useEffect(() => {
    if (shown?.state) scrollTo(0, document.body.scrollHeight);
  }, [shown?.state]);
  const choose = (next: string) => {
    setOrigin(next);
    setShowsPlan(false);
  };
  return (
    <>
      <Card
        tools={!edited && <Tabs label="From" tabs={ORIGINS} value={origin} onChange={choose} />}
      >
        <form
          ref={request.form}
          class="form"
          onInput={({ currentTarget }) => {
            setShowsPlan(false);
            const inputs = [...currentTarget.querySelectorAll<HTMLInputElement>("[name]")];
            setChanged(
              inputs.some(({ name, value }) => value !== (opened?.[name as "file"] ?? "")),
            );
          }}
          onSubmit={(event) => {
            event.preventDefault();
            const form = new FormData(event.currentTarget);
            setShowsPlan(false);
            void request.send(async () => {
              setSent(await submit(id, form, source));
              setShowsPlan(true);
            });
          }}
        >
          <FieldErrors.Provider value={request.fieldErrors}>
            {!edited && (
              <Input name="name" label="Name" placeholder="shop" onChange={setName} required wide />
            )}
            <fieldset class="tab" disabled={origin !== "git"}>
              <GitFields />
            </fieldset>
            <fieldset class="tab" disabled={origin !== "file"}>
              <Input
                name="file"
                label="Compose file"
                hint="It cannot mount other files of yours. Write their text as the content of configs."
                initial={opened?.file}
                lines={12}
                required
                wide
                code
              />
            </fieldset>
            <Input
              name="variables"
              label="Variables"
              hint="They replace ${NAME} in the file. Write NAME=VALUE on each line, as in a .env file. The project's readers see each value that a service's definition gets, so keep passwords in secrets."
              initial={opened?.variables}
              lines={2}
              wide
              code
            />
          </FieldErrors.Provider>
          {project.isKnown && !request.busy && <Others {...{ id, project, opened, own }} />}
          <Refusal error={request.error} form={request.form.current} />
          <footer>
            <button
              class={`button ${shown ? "" : "primary"}`}
              disabled={request.busy || (id !== "/" && !project.isKnown)}
            >
              Show the plan
            </button>
          </footer>
        </form>
      </Card>
      <Dated error={project.error?.transient ? project.error : undefined}>
        {shown && <SourceCard source={shown} isInForm />}
      </Dated>
    </>
  );
}

export function NewProjectPage() {
  return (
    <Page title="New project" crumbs={[PROJECTS]}>
      <SourceForm />
    </Page>
  );
}

export function EditProjectPage({ id }: { id: string }) {
  const { source, error, latest, isPending, isKnown } = useProject(id);
  const [opened, setOpened] = useState<Settings>();
  if (!opened && isKnown) setOpened(latest);
  const isReplaced = !opened?.state && opened?.status === "replaced";
  return (
    <Page title="Edit" crumbs={[PROJECTS, { label: id.slice(1), href: links.project(id) }]}>
      <Filtered by={right("deploy", id)}>
        {opened?.state && opened.file && isPending && (
          <Notice
            tone="warn"
            title={`This is the file that ${opened.user ?? "somebody"} has last ${opened.hold ? "planned" : "tried"}`}
          >
            <p>The project does not run it. The tab File has the one that is deployed.</p>
          </Notice>
        )}
        {opened?.file && (isReplaced || (!source && !error?.transient)) && (
          <Notice tone="warn" title="The variables of this file are not stored">
            {isReplaced && (
              <p>
                A rollback or another change has replaced the last pasted version, so its variables
                are left out.
              </p>
            )}
            <p>Enter those that it needs, and check the plan.</p>
          </Notice>
        )}
        {!opened ? (
          <Pending error={error?.transient ? error : undefined} />
        ) : opened.file ? (
          <SourceForm edited={id} opened={opened} />
        ) : (
          <Blank title="Only a project from one stored file can be edited here">
            {opened.repository ? `Push a commit to ${opened.repository}.` : "Use mesos deploy."}
          </Blank>
        )}
      </Filtered>
    </Page>
  );
}
