/** The common fields of a job. All others are edited as JSON. */

import { useRef, useState } from "preact/hooks";
import * as format from "../lib/format";
import { withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { problemsOf } from "../lib/refusal";
import { Draft, DraftInput, Group } from "../ui/editor";
import { Checkbox, Input } from "../ui/fields";
import { Tabs, Time } from "../ui/parts";
import { Cell, replaceAt, Rows, Tuples } from "../ui/rows";
import { API, Job } from "./api";

export const FORM_FIELDS: (keyof Job)[] = [
  "name",
  "command",
  "description",
  "schedule",
  "cron",
  "scheduleTimeZone",
  "parents",
  "cpus",
  "mem",
  "disk",
  "container",
  "retries",
  "maxCompletionTime",
  "epsilon",
  "owner",
  "environmentVariables",
  "constraints",
];

export function fitsForm({ parents, environmentVariables, constraints }: Job): boolean {
  const lists = [parents, environmentVariables, constraints].every((list) =>
    Array.isArray(list ?? []),
  );
  return (
    lists && (constraints ?? []).every(Array.isArray) && (environmentVariables ?? []).every(Boolean)
  );
}

interface Props {
  draft: Draft<Job>;
}

function Preview({ job: { schedule, cron, scheduleTimeZone } }: { job: Job }) {
  const query = withQuery(`${API}/preview`, { schedule, cron, scheduleTimeZone, limit: 5 });
  const { data, error } = useLive<{ next: string[] }>(schedule || cron ? query : undefined, {
    every: 10_000,
    gap: Infinity,
    keep: true,
  });
  return (
    <section class="wide preview" aria-label="Next runs">
      <h3>Next runs, in your time zone</h3>
      {error && <p class="error">{problemsOf(error)[0]?.message ?? error.message}</p>}
      {data?.next.length === 0 && <p class="muted">This schedule has no further runs.</p>}
      <ol>
        {data?.next.map((time) => (
          <li key={time}>
            {format.date(time)} <Time at={time} />
          </li>
        ))}
      </ol>
    </section>
  );
}

const TRIGGERS = [
  { value: "cron", label: "Cron" },
  { value: "schedule", label: "Interval" },
  { value: "parents", label: "After other jobs" },
];

function Trigger({ draft }: Props) {
  const job = draft.value;
  const [kind, setKind] = useState(
    job.parents?.length ? "parents" : job.cron ? "cron" : "schedule",
  );
  // Looking at another kind of trigger must not lose this one.
  const known = useRef({ cron: "0 * * * *", schedule: "R//PT1H", parents: [] as string[] }).current;
  // Each kind has its own time zone, since that of a cron job would move an interval's start.
  const zones = useRef<Record<string, string | undefined>>({ cron: job.scheduleTimeZone }).current;
  const choose = (next: string) => {
    if (next === kind) return;
    setKind(next);
    zones[kind] = job.scheduleTimeZone;
    if (job.cron) known.cron = job.cron;
    if (job.schedule) known.schedule = job.schedule;
    if (job.parents) known.parents = job.parents;
    draft.change({
      cron: next === "cron" ? known.cron : undefined,
      schedule: next === "schedule" ? known.schedule : undefined,
      parents: next === "parents" ? known.parents : undefined,
      scheduleTimeZone: zones[next],
    });
  };
  const schedule =
    kind === "cron"
      ? ({
          field: "cron",
          label: "Cron expression",
          hint: "Minute, hour, day, month, weekday.",
        } as const)
      : ({
          field: "schedule",
          label: "ISO 8601 interval",
          hint: "R[count]/[start]/period.",
        } as const);
  return (
    <>
      <div class="wide">
        <Tabs label="Trigger" tabs={TRIGGERS} value={kind} onChange={choose} />
      </div>
      {kind === "parents" ? (
        <Input
          label="Parents"
          hint="Names of jobs, separated by commas. The job runs when all of them have succeeded."
          initial={job.parents?.join(", ")}
          error={draft.error("parents")}
          onChange={(text) => draft.change({ parents: text.split(/[\s,]+/).filter(Boolean) })}
          required
          wide
        />
      ) : (
        <>
          <div key={kind} class="wide schedule">
            <DraftInput draft={draft} {...schedule} code required />
            <DraftInput
              draft={draft}
              field="scheduleTimeZone"
              label="Time zone"
              placeholder={kind === "cron" ? "UTC" : "That of the start"}
              hint={kind === "cron" ? undefined : "It replaces the start's offset."}
            />
          </div>
          <Preview job={job} />
        </>
      )}
    </>
  );
}

function Environment({ draft }: Props) {
  const job = draft.value;
  const variables = job.environmentVariables ?? [];
  const change = (environmentVariables: typeof variables) => draft.change({ environmentVariables });
  const cells = (variable: (typeof variables)[number], index: number): Cell[] =>
    (["name", variable.secret === undefined ? "value" : "secret"] as const).map((key) => ({
      name: format.sentence(key),
      value: variable[key],
      onChange: (text) => change(replaceAt(variables, index, { [key]: text })),
    }));
  return (
    <>
      <Input
        label="Image"
        initial={job.container?.image}
        error={draft.error("container")}
        onChange={(image) => draft.change({ container: { ...job.container, image } })}
        wide
        code
      />
      <Rows
        label="Environment variables"
        hint="For a secret, give its name, such as shop/db, and not its value."
        rows={variables.map(cells)}
        otherNames={[]}
        error={draft.error("environmentVariables")}
        add={{
          Variable: () => change([...variables, { name: "", value: "" }]),
          "Secret variable": () => change([...variables, { name: "", secret: "" }]),
        }}
        onRemove={(index) => change(variables.filter((_, i) => i !== index))}
      />
      <Tuples
        label="Constraints"
        parts={["Attribute", "Operator", "Value"]}
        hint="The operators are EQUALS, LIKE and UNLIKE."
        initial={job.constraints ?? []}
        error={draft.error("constraints")}
        onChange={(rows) =>
          draft.change({ constraints: rows.map(([a = "", b = "", c = ""]) => [a, b, c]) })
        }
      />
    </>
  );
}

export function JobForm({ draft, isNew }: Props & { isNew?: boolean }) {
  const job = draft.value;
  const invalid = (...fields: (keyof Job)[]) => fields.some((field) => draft.error(field));
  const number = { draft, type: "number" } as const;
  const customized =
    job.container?.image || job.environmentVariables?.length || job.constraints?.length;
  return (
    <>
      <DraftInput draft={draft} field="name" label="Name" readOnly={!isNew} required wide />
      <DraftInput draft={draft} field="command" label="Command" lines={3} wide code />
      <Trigger draft={draft} />
      <div class="wide">
        <Checkbox
          label="Disabled: the trigger starts no runs"
          initial={job.disabled}
          onChange={(disabled) => draft.change({ disabled })}
        />
      </div>
      <Group
        title="Resources and retries"
        open={invalid("cpus", "mem", "disk", "retries", "maxCompletionTime", "epsilon")}
      >
        <DraftInput {...number} field="cpus" label="CPUs" placeholder="Default" />
        <DraftInput {...number} field="mem" label="Memory (MiB)" placeholder="Default" />
        <DraftInput {...number} field="disk" label="Disk (MiB)" placeholder="Default" />
        <DraftInput {...number} field="retries" label="Retries" step={1} placeholder="2" />
        <DraftInput
          {...number}
          field="maxCompletionTime"
          label="Time limit (seconds)"
          step={1}
          hint="0 means none."
        />
        <DraftInput
          draft={draft}
          field="epsilon"
          label="Skip if late by"
          placeholder="PT30M"
          code
        />
        <div class="wide">
          <Checkbox
            label="Start a run even if the previous one has not ended"
            initial={job.concurrent}
            onChange={(concurrent) => draft.change({ concurrent })}
          />
        </div>
      </Group>
      <Group
        title="Image, environment and placement"
        open={!!customized || invalid("container", "environmentVariables", "constraints")}
      >
        <Environment draft={draft} />
      </Group>
      <Group title="Description and owner" open={invalid("description", "owner")}>
        <DraftInput draft={draft} field="description" label="Description" wide />
        <DraftInput draft={draft} field="owner" label="Owner" wide />
      </Group>
    </>
  );
}
