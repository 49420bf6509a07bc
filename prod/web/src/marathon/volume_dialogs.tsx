/** The changes of a named volume. Marathon guards each, and a dialog shows its refusal. */

import { useState } from "preact/hooks";
import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { open, Params, send, withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { AgentRow } from "../master/api";
import { ask } from "../ui/actions";
import { Checkbox, Input, Select } from "../ui/fields";
import { ifUnchanged, staleness } from "../ui/stale";
import { RemotePage } from "../ui/table";
import { Backups, Transfer, Volume, VolumeList } from "./answers";
import { parentOf } from "./api";

type Inputs = (name: string) => string;

const HOUR_SECONDS = 3600;
/** Marathon's own default. */
const DEFAULT_KEEP = 7;
const MAX_DESTINATIONS = 500;

const urlOf = (list: string, name: string) => `v2/quorate/${list}${encodeURI(name)}`;
const copiesUrl = (name: string, params: Params) => withQuery(urlOf("named-volumes", name), params);
const start = (name: string, request: object, ifVersion?: string) =>
  send("POST", withQuery(urlOf("transfers", name), { ifVersion }), request);

/** The version of a volume is the ID of its current copy. */
const replace = ({ name, copyId }: Volume, request: object, anyway: boolean) =>
  ifUnchanged(copyId, anyway, (ifVersion) => start(name, request, ifVersion));

export const AS_NEW = "Restore as a new volume instead";

/** Marathon keeps the settings that are left out. */
function repositoryOf(input: Inputs) {
  return {
    repository: input("repository").trim() || undefined,
    secret: input("secret").trim() || undefined,
    secretEnv: input("secretEnv").match(/\S+/g) ?? undefined,
  };
}

function RepositoryInputs({ known }: { known?: Backups }) {
  return (
    <>
      <Input
        name="repository"
        label="Repository"
        initial={known?.repository}
        hint="A restic location, or a directory that all hosts share."
        code
        required
      />
      <Input
        name="secret"
        label="Secret with its password"
        hint={
          known
            ? "Leave it empty to keep the present one."
            : "Keep a copy of the password outside the cluster."
        }
        code
        required={!known}
      />
      <Input
        name="secretEnv"
        label="Secrets with the store's keys"
        placeholder="AWS_ACCESS_KEY_ID=backups/id"
        hint={`VARIABLE=SECRET on each line.${known ? " Empty keeps the present ones." : ""}`}
        lines={2}
        code
      />
    </>
  );
}

export function askToBackUp(name: string, known?: Backups): void {
  ask({
    title: `Back up ${name}`,
    body: (
      <>
        <p>
          {known?.stopsUsers && known.lastSuccess
            ? "Its services may be stopped until the backup has ended."
            : "Its services may pause briefly. The backup also holds their other volumes."}
        </p>
        {!known && <RepositoryInputs />}
      </>
    ),
    verb: "Back up",
    done: "Started the backup",
    forcible: staleness,
    run: (input, anyway) => {
      if (known) return start(name, { kind: "backup" });
      // This repository would replace one that another user has chosen since.
      return ifUnchanged(stampOfSchedule(), anyway, (ifVersion) =>
        start(name, { kind: "backup", settings: repositoryOf(input) }, ifVersion),
      );
    },
  });
}

/** Marathon computes the same FNV-1a hash. The repository may hold a password. */
function stampOfSchedule(known?: Backups): string {
  const text = `${known?.everySeconds ?? 0} ${known?.keep ?? 0} ${known?.repository ?? ""}`;
  const add = (hash: number, byte: number) => Math.imul(hash ^ byte, 16777619) >>> 0;
  return String(new TextEncoder().encode(text).reduce(add, 2166136261));
}

export function askToSchedule(name: string, known?: Backups): void {
  const seconds = known?.everySeconds || 24 * HOUR_SECONDS;
  ask({
    title: `Schedule backups of ${name}`,
    body: (
      <>
        <p>The first backup starts now. Each one deletes those beyond the number to keep.</p>
        <RepositoryInputs known={known} />
        <div class="pair">
          <Input
            name="hours"
            field="everySeconds"
            label="Hours between backups"
            type="number"
            initial={seconds / HOUR_SECONDS}
            required
          />
          <Input
            name="keep"
            label="Backups to keep"
            type="number"
            step={1}
            initial={known?.keep || DEFAULT_KEEP}
            required
          />
        </div>
      </>
    ),
    verb: "Schedule",
    done: "Scheduled the backups",
    forcible: staleness,
    run: (input, anyway) => {
      const everySeconds = Math.round(Number(input("hours")) * HOUR_SECONDS);
      const { repository, ...secrets } = repositoryOf(input);
      const keep = Number(input("keep"));
      // What the user has left alone must not undo another user's change.
      const settings = {
        ...secrets,
        everySeconds,
        repository: repository === known?.repository ? undefined : repository,
        keep: keep === (known?.keep || DEFAULT_KEEP) ? undefined : keep,
      };
      return ifUnchanged(stampOfSchedule(known), anyway, (ifVersion) =>
        start(name, { kind: "backup", settings }, ifVersion),
      );
    },
  });
}

export function askToUnschedule(name: string, known: Backups): void {
  ask({
    title: `End the scheduled backups of ${name}?`,
    body: <p>The existing backups are kept.</p>,
    verb: "End schedule",
    danger: true,
    done: "Ended the schedule",
    forcible: staleness,
    run: (_, anyway) =>
      ifUnchanged(stampOfSchedule(known), anyway, (ifVersion) =>
        send("DELETE", withQuery(urlOf("backup-schedules", name), { ifVersion })),
      ),
  });
}

function Destination({ from }: { from: string }) {
  const [value, setValue] = useState("");
  const { data } = useLive<RemotePage<AgentRow>>(`ui/agents?limit=${MAX_DESTINATIONS}`, {
    gap: Infinity,
  });
  const others = (data?.rows ?? [])
    .filter(({ id, state }) => id !== from && state === "active")
    .map(({ id, hostname }): [string, string] => [id, hostName(hostname)]);
  return (
    <Select
      name="to"
      label="Destination"
      value={value}
      onChange={setValue}
      options={[["", "Any host that fits"], ...others]}
    />
  );
}

export function askToMove(volume: Volume): void {
  const { name, host, agentId } = volume;
  ask({
    title: `Move ${name}`,
    body: (
      <>
        <p>
          Its services run during the copy, stop for the last changes, and then start on the new
          host. The data on {hostName(host)} is kept for a time.
        </p>
        <Destination from={agentId} />
      </>
    ),
    verb: "Move",
    done: "Started the move",
    forcible: staleness,
    run: (input, anyway) => replace(volume, { kind: "move", to: input("to") || undefined }, anyway),
  });
}

/** A silent host may still write to the volume, so only the user can give it up. */
function HostIsOff({ name }: { name: string }) {
  const { data } = useLive<VolumeList>(urlOf("volumes", name));
  const lost = data?.volumes.find((each) => each.name === name && each.state === "unreachable");
  if (!lost) return null;
  return <Checkbox name="off" label={`${hostName(lost.host)} is switched off, and stays off`} />;
}

/** `source` names the backup or the copy for Marathon, and `label` for the user. */
export function askToRestore(volume: Volume, label: string, source: object): void {
  const { name } = volume;
  ask({
    title: `Restore ${name}?`,
    body: (
      <>
        <p>
          Its services stop, and start again with {label}. Their other volumes return to the same
          moment. The present data is kept for a time, as a copy.
        </p>
        <Input
          name="as"
          label={AS_NEW}
          placeholder={`${name}-restored`}
          hint={`With a name here, nothing is stopped or replaced. A name without a leading / is in ${parentOf(name) || "/"}.`}
          code
        />
        <HostIsOff name={name} />
      </>
    ),
    verb: "Restore",
    danger: true,
    done: "Started the restore",
    forcible: staleness,
    run: (input, anyway) => {
      const other = input("as").trim();
      if (!other) return replace(volume, { ...source, hostIsOff: !!input("off") }, anyway);
      return start(name, { ...source, as: other.replace(/^(?!\/)/, `${parentOf(name)}/`) });
    },
  });
}

export function askToCancel({ volume: name, id }: Transfer, kind: string): void {
  ask({
    title: `End the ${kind} of ${name}?`,
    body: <p>If it has already replaced the volume, that is not undone.</p>,
    verb: `End the ${kind}`,
    danger: true,
    done: `Ending the ${kind}`,
    run: () => send("DELETE", withQuery(urlOf("operations", name), { operation: id })),
  });
}

/** A second click is needed if Marathon would not keep all of the data. */
export function askToDelete({ name, copyId }: Volume): void {
  let told = "";
  ask({
    title: `Delete ${name}?`,
    body: <p>It can be undeleted until it expires. Its scheduled backups end.</p>,
    verb: "Delete",
    danger: true,
    done: `Deleted ${name}`,
    forcible: (error) => (error.message === told ? told : staleness(error)),
    run: (_, anyway) =>
      ifUnchanged(copyId, anyway, async (ifVersion) => {
        const url = copiesUrl(name, { keep: true, ifVersion });
        const trial = await open(withQuery(url, { dryRun: true }), { method: "DELETE" });
        const { volumes } = (await trial.json()) as VolumeList;
        const lost = volumes
          .filter(({ restorable }) => !restorable)
          .map(({ host }) => hostName(host));
        const loss = `The data on ${lost.join(", ")} is destroyed at once, and cannot be undeleted.`;
        if (lost.length > 0 && loss !== told) throw new Error((told = loss));
        await send("DELETE", url);
      }),
  });
}

export function askToUndelete(name: string): void {
  ask({
    title: `Undelete ${name}?`,
    body: <p>It returns with the data that it had when it was last deleted.</p>,
    verb: "Undelete",
    done: `Undeleted ${name}`,
    run: () => send("POST", `${urlOf("named-volumes", name)}::restore`),
  });
}

/** Several copies may be on one host. */
export const nameOfCopy = ({ host, replacedAt }: Volume) =>
  `the copy on ${hostName(host)}${replacedAt ? ` that was replaced on ${format.date(replacedAt)}` : ""}`;

export function askToDestroy(copy: Volume): void {
  const { name, copyId, state, usedBytes, laterWrites } = copy;
  ask({
    title: `Destroy ${nameOfCopy(copy)}?`,
    body: (
      <p>
        {state === "deleted" && <strong>It may hold the last data of {name}. </strong>}
        {laterWrites && <strong>It may have writes that the volume lacks. </strong>}
        This frees {usedBytes === undefined ? "its space" : format.bytes(usedBytes)}, and cannot be
        undone.
      </p>
    ),
    verb: "Destroy",
    danger: true,
    done: "Destroying the copy",
    run: async () => {
      // Without an ID, the request would destroy every copy.
      if (!copyId) throw new Error("Marathon has not named this copy; use 'mesos volume delete'.");
      await send("DELETE", copiesUrl(name, { copy: copyId }));
    },
  });
}
