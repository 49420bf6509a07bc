import { useState } from "preact/hooks";
import { get, HttpError, withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { right } from "../lib/rights";
import { navigate, useParam } from "../lib/route";
import { toast } from "../ui/actions";
import { Editor } from "../ui/editor";
import { Filtered, Notice, Page, Pending } from "../ui/parts";
import { Meanwhile, withEdits } from "../ui/stale";
import { AppSummary } from "./answers";
import {
  crumbsOf,
  crumbsOfApp,
  Definition,
  forcible,
  isService,
  Kind,
  links,
  urls,
  withoutVersion,
} from "./api";
import { useSummary } from "./app";
import { definitionOf, reviewAndDeploy } from "./changes";
import { App, AppForm, fitsForm, FORM_FIELDS } from "./form";
import { Diff } from "./versions";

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

/** If the user accepts a later version than the one that was `opened`, its other fields stay. */
async function replace(kind: Kind, id: string, opened: Definition, body: App, anyway: boolean) {
  checkSameId(body, id);
  const url = withQuery(urls.spec(kind, id), { partialUpdate: false });
  const version = opened.version as string;
  const bodyFor = async (accepted: string) => {
    if (accepted === version) return body;
    const current = await get<Definition>(urls.version(kind, id, accepted));
    return withEdits<object>(withoutVersion(current), withoutVersion(opened), body);
  };
  const editor = ["apps", id, "edit"];
  await reviewAndDeploy({ id, method: "PUT", url, body, bodyFor, version, editor }, anyway);
  navigate(links.app(id));
}

function useDefinition(id: string, { kind, version }: Partial<AppSummary> = {}) {
  return useLive<Definition>(kind && version && urls.version(kind, id, version), { gap: Infinity });
}

export function EditPage({ id }: { id: string }) {
  const summary = useSummary(id);
  const [from] = useParam("from");
  const { data: current, error } = useDefinition(id, summary.data);
  // The version that was current when the page opened: a later one must not replace the draft.
  const [opened, setOpened] = useState<Definition>();
  if (!opened && current) setOpened(current);
  const kind = opened && "containers" in opened ? "pod" : "app";
  const isGone = summary.error?.status === 404 || (summary.data && !summary.data.kind);
  const crumbs = [
    ...crumbsOfApp(id, isService(opened)),
    { label: id.slice(id.lastIndexOf("/") + 1), href: links.app(id) },
  ];
  return (
    <Page title="Edit" crumbs={crumbs}>
      <Filtered by={right("deploy", id)}>
        {opened && isGone && (
          <Meanwhile title={`${id} has been destroyed`} effect="Deploying creates it again." />
        )}
        {opened && current && current.version !== opened.version && (
          <Meanwhile
            title="The definition has changed since you opened this page"
            effect="Deploying keeps that change, except in the fields that you edit."
          >
            <Diff before={opened} after={current} />
          </Meanwhile>
        )}
        {isService(opened) && (
          <Notice tone="idle" title="The next deployment of the Compose file replaces this edit">
            <p>To keep a change, also make it in the file.</p>
          </Notice>
        )}
        {opened ? (
          <Editor<App>
            {...SHARED}
            key={from}
            initial={definitionOf(from) ?? withoutVersion(opened)}
            form={kind === "app" ? (draft) => <AppForm draft={draft} /> : undefined}
            verb="Deploy"
            cancel={links.app(id)}
            save={(definition, anyway) => replace(kind, id, opened, definition, anyway)}
          />
        ) : (
          <Pending error={summary.error ?? error} />
        )}
      </Filtered>
    </Page>
  );
}
