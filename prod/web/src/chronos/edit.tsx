import { useState } from "preact/hooks";
import { get, HttpError } from "../lib/http";
import { useLive } from "../lib/live";
import { fieldError, inPageTerms } from "../lib/refusal";
import { right } from "../lib/rights";
import { href, navigate } from "../lib/route";
import { Diff } from "../marathon/versions";
import { toast } from "../ui/actions";
import { Editor } from "../ui/editor";
import { Filtered, Page, Pending } from "../ui/parts";
import { ifUnchanged, Meanwhile, NOTHING, staleness, withEdits } from "../ui/stale";
import { Job, jobLink, saveJob, stampedJobUrl } from "./api";
import { fitsForm, FORM_FIELDS, JobForm } from "./form";

const SHARED = { formFields: FORM_FIELDS, fitsForm };
const JOBS = { label: "Jobs", href: href(["jobs"]) };
const STATE = /^(successCount|errorCount|errorsSinceLastSuccess|lastSuccess|lastError|stamp)$/;
const definitionOf = (job: Job) =>
  Object.fromEntries(Object.entries(job).filter(([key]) => !STATE.test(key)));

async function save(job: Job, ifVersion: string | undefined): Promise<void> {
  // Chronos would take a job without any trigger as one to run once, now.
  if (job.parents?.length === 0 && !job.schedule && !job.cron) {
    throw fieldError("parents", "name at least one job");
  }
  const warnings = await saveJob(job, ifVersion);
  if (warnings.length === 0) toast(`Saved ${job.name}`);
  for (const text of warnings) toast(inPageTerms(text.replace(/^job/, "The job")), "warn");
  navigate(jobLink(job.name ?? ""));
}

const create = (job: Job) =>
  save(job, NOTHING).catch((error: HttpError) => {
    if (!staleness(error)) throw error;
    throw fieldError("name", "a job with this name exists; choose another", 409);
  });

/** Each run advances an interval without making a version, so only the edits are applied. */
async function update(opened: Job, edited: Job, anyway: boolean): Promise<void> {
  if (edited.name !== opened.name) {
    throw fieldError("name", "a job cannot be renamed; create another and delete this one");
  }
  const current = await get<Job>(stampedJobUrl(opened.name ?? "")).catch((error: HttpError) => {
    if (!error.hasCode("unknown-job")) throw error;
    return opened;
  });
  const job = withEdits<Job>(definitionOf(current), definitionOf(opened), edited);
  await ifUnchanged(opened.stamp, anyway, (ifVersion) => save(job, ifVersion));
}

export function NewJobPage() {
  const scheduleTimeZone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  return (
    <Page title="New Job" crumbs={[JOBS]}>
      <Editor<Job>
        {...SHARED}
        initial={{ name: "", command: "", cron: "0 * * * *", scheduleTimeZone }}
        form={(draft) => <JobForm draft={draft} isNew />}
        verb="Create"
        cancel={JOBS.href}
        save={create}
      />
    </Page>
  );
}

export function EditPage({ name }: { name: string }) {
  const { data: current, error } = useLive<Job>(stampedJobUrl(name), { gap: 1000 });
  const [opened, setOpened] = useState(current);
  if (!opened && current) setOpened(current);
  // The differences are above the form, which may hide them from its button.
  const forcible = (refusal: HttpError) => {
    const [before, after] = [definitionOf(opened ?? {}), definitionOf(current ?? opened ?? {})];
    const keys = Object.keys({ ...before, ...after }).filter(
      (key) => JSON.stringify(before[key]) !== JSON.stringify(after[key]),
    );
    return staleness(refusal)?.replace(/\.$/, keys.length ? `: ${keys.join(", ")}.` : ".");
  };
  const changes = opened && current && current.stamp !== opened.stamp && (
    <Meanwhile
      title="The job has changed since you opened this page"
      effect="Saving keeps that change, except in the fields that you edit."
    >
      <Diff before={definitionOf(opened)} after={definitionOf(current)} />
    </Meanwhile>
  );
  return (
    <Page title="Edit" crumbs={[JOBS, { label: name, href: jobLink(name) }]}>
      <Filtered by={right("deploy", name)}>
        {changes}
        {opened && error?.hasCode("unknown-job") && (
          <Meanwhile title="The job has been deleted" effect="Saving creates it again." />
        )}
        {opened ? (
          <Editor<Job>
            {...SHARED}
            initial={definitionOf(opened)}
            form={(draft) => <JobForm draft={draft} />}
            verb="Save"
            cancel={jobLink(name)}
            forcible={forcible}
            save={(edited, anyway) => update(opened, edited, anyway)}
          />
        ) : (
          <Pending error={error} />
        )}
      </Filtered>
    </Page>
  );
}
