import { useState } from "preact/hooks";
import { HttpError } from "../lib/http";
import { useLive } from "../lib/live";
import { navigate, useParam } from "../lib/route";
import { toast } from "../ui/actions";
import { Editor } from "../ui/editor";
import { Notice, Page, Pending } from "../ui/parts";
import {
  crumbsOf,
  crumbsOfApp,
  Definition,
  forcible,
  isService,
  links,
  urls,
  withoutVersion,
} from "./api";
import { useSummary } from "./app";
import { definitionOf, reviewAndDeploy } from "./changes";
import { replace } from "./dialogs";
import { App, AppForm, fitsForm, FORM_FIELDS } from "./form";

const SHARED = { formFields: FORM_FIELDS, fitsForm, forcible };

const absolute = (id = "") => `/${id.split("/").filter(Boolean).join("/")}`;

/** Marathon takes the ID of an update from the URL, and would ignore another one. */
function checkSameId(definition: App, id: string): void {
  if (definition.id === undefined || absolute(definition.id) === id) return;
  const errors = [`must stay ${id}; use New App to make a copy`];
  throw new HttpError("The ID cannot change", 422, { details: [{ path: "/id", errors }] });
}

async function create(app: App, anyway: boolean): Promise<void> {
  const id = absolute(typeof app.id === "string" ? app.id : "");
  const url = "containers" in app ? "v2/pods" : "v2/apps";
  await reviewAndDeploy({ id, method: "POST", url, body: app, editor: ["new"] }, anyway);
  toast(`Creating ${id}`);
  navigate(links.app(id));
}

export function NewAppPage() {
  const [group] = useParam("group");
  const [from] = useParam("from");
  const failed = definitionOf(from);
  return (
    <Page title="New App" crumbs={crumbsOf(`${group}/`)}>
      <Editor<App>
        {...SHARED}
        key={from}
        initial={failed ?? { id: group && `${group}/`, cpus: 0.1, mem: 128, instances: 1 }}
        form={failed && !fitsForm(failed) ? undefined : (draft) => <AppForm draft={draft} isNew />}
        verb="Create"
        cancel={links.group(group)}
        save={create}
      />
    </Page>
  );
}

export function EditPage({ id }: { id: string }) {
  const summary = useSummary(id);
  const [from] = useParam("from");
  // The version that was current when the page opened: a later one must not replace the draft.
  const [opened, setOpened] = useState(summary.data);
  if (!opened && summary.data) setOpened(summary.data);
  const { kind, version } = opened ?? {};
  const stored = useLive<Definition>(kind && version && urls.version(kind, id, version), {
    gap: Infinity,
  });
  const crumbs = [
    ...crumbsOfApp(id, isService(stored.data)),
    { label: id.slice(id.lastIndexOf("/") + 1), href: links.app(id) },
  ];
  return (
    <Page title="Edit" crumbs={crumbs}>
      {summary.data && summary.data.version !== version && (
        <Notice tone="warn" title="The definition has changed since you opened this page">
          <p>Deploying replaces that change. Reload the page to start from it.</p>
        </Notice>
      )}
      {isService(stored.data) && (
        <Notice tone="idle" title="The next deployment of the Compose file replaces this edit">
          <p>To keep a change, also make it in the file.</p>
        </Notice>
      )}
      {kind && stored.data ? (
        <Editor<App>
          {...SHARED}
          key={from}
          initial={definitionOf(from) ?? withoutVersion(stored.data)}
          form={kind === "app" ? (draft) => <AppForm draft={draft} /> : undefined}
          verb="Deploy"
          cancel={links.app(id)}
          save={async (definition, anyway) => {
            checkSameId(definition, id);
            await replace(kind, id, definition, anyway);
            navigate(links.app(id));
          }}
        />
      ) : (
        <Pending error={summary.error ?? stored.error} />
      )}
    </Page>
  );
}
