import { get, toError } from "../lib/http";
import { useLive } from "../lib/live";
import { href, navigate } from "../lib/route";
import { fieldError } from "../lib/refusal";
import { toast } from "../ui/actions";
import { Editor } from "../ui/editor";
import { Page, When } from "../ui/parts";
import { Job, jobLink, jobUrl, saveJob } from "./api";
import { fitsForm, FORM_FIELDS, JobForm } from "./form";

const SHARED = { formFields: FORM_FIELDS, fitsForm };
const JOBS = { label: "Jobs", href: href(["jobs"]) };
const COUNTERS = /^(successCount|errorCount|errorsSinceLastSuccess|lastSuccess|lastError)$/;
const definitionOf = (job: Job): Job =>
  Object.fromEntries(Object.entries(job).filter(([key]) => !COUNTERS.test(key)));

async function save(job: Job): Promise<void> {
  // Chronos would take a job without any trigger as one to run once, now.
  if (job.parents?.length === 0 && !job.schedule && !job.cron) {
    throw fieldError("parents", "name at least one job");
  }
  await saveJob(job);
  toast(`Saved ${job.name}`);
  navigate(jobLink(job.name ?? ""));
}

/** Posting a job replaces one of the same name, so this looks first. */
async function create(job: Job): Promise<void> {
  const exists = await get(jobUrl(job.name ?? "")).then(
    () => true,
    (thrown) => {
      if (toError(thrown).transient) throw thrown;
      return false;
    },
  );
  if (exists) throw fieldError("name", "a job with this name exists; choose another", 409);
  await save(job);
}

/** The job may have run or been changed since it was `opened`, so only the edits are applied. */
async function update(opened: Job, edited: Job): Promise<void> {
  if (edited.name !== opened.name) {
    throw fieldError("name", "a job cannot be renamed; create another and delete this one");
  }
  const keys = Object.keys({ ...opened, ...edited }) as (keyof Job)[];
  const edits = keys
    .filter((key) => JSON.stringify(edited[key]) !== JSON.stringify(opened[key]))
    .map((key) => [key, edited[key]] as const);
  const current = definitionOf(await get<Job>(jobUrl(opened.name ?? "")));
  await save({ ...current, ...Object.fromEntries(edits) });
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
  const loaded = useLive<Job>(jobUrl(name), { gap: Infinity });
  return (
    <Page title="Edit" crumbs={[JOBS, { label: name, href: jobLink(name) }]}>
      <When loaded={loaded}>
        {(job) => (
          <Editor<Job>
            {...SHARED}
            initial={definitionOf(job)}
            form={(draft) => <JobForm draft={draft} />}
            verb="Save"
            cancel={jobLink(name)}
            save={(edited) => update(definitionOf(job), edited)}
          />
        )}
      </When>
    </Page>
  );
}
