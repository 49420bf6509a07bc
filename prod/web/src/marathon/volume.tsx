/** One named volume, with its backups and the copies that Marathon keeps. */

import { ProblemList, useProblemsOf } from "../cluster/problems";
import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { useLive } from "../lib/live";
import { inPageTerms } from "../lib/refusal";
import { APPS, overAll, right } from "../lib/rights";
import { href } from "../lib/route";
import { Button } from "../ui/actions";
import { Card, Dated, Empty, Facts, Notice, Page, Pending, Status, Time } from "../ui/parts";
import { Backups, Transfer, TransferList, Volume, VolumeList } from "./answers";
import { links } from "./api";
import * as dialogs from "./volume_dialogs";
import {
  isCurrent,
  LIVE,
  progressOf,
  scheduleOf,
  stateOf,
  usageOf,
  VolumeStatus,
} from "./volumes_page";

const MAX_BACKUPS = 100;
/** The tasks of a backup run as root, with any path and any secret. */
const NAMES_REPOSITORY = overAll(right("administer", APPS));

/** The ID of a backup begins with its time: "20260131T235900Z-7". */
function timeOfBackup(id: string): string {
  return id.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z.*/, "$1-$2-$3T$4:$5:$6Z");
}

function LatestTransfer({ transfer }: { transfer: Transfer }) {
  const { volume, state, finishedAt, warnings = [], newVolumes = [] } = transfer;
  const kind = transfer.kind === "revert" ? "restore" : transfer.kind;
  if (!finishedAt) {
    return (
      <Notice tone="busy" title={`The ${kind} is ${state}`}>
        <p>{progressOf(transfer)}</p>
        <p>
          <Button
            kind="small danger"
            needs={right("administer", volume)}
            onClick={() => dialogs.askToCancel(transfer, kind)}
          >
            End the {kind}
          </Button>
        </p>
      </Notice>
    );
  }
  const error = transfer.undoneBy ? `It was undone: ${transfer.error}` : transfer.error;
  const tone = error || state !== "succeeded" ? "bad" : warnings.length > 0 ? "warn" : "good";
  return (
    <Notice tone={tone} title={`The latest ${kind} has ${state}`}>
      {[error, ...warnings].filter(Boolean).map((line) => (
        <p key={line}>{inPageTerms(line, { as: dialogs.AS_NEW })}</p>
      ))}
      {!error &&
        newVolumes.map((name) => (
          <p key={name}>
            It has created <a href={links.volume(name)}>{name}</a>.
          </p>
        ))}
      <p class="muted">
        Ended <Time at={finishedAt} />
      </p>
    </Notice>
  );
}

function Details({ volume }: { volume: Volume }) {
  const apps = volume.apps?.map((id) => (
    <div key={id}>
      <a href={links.app(id)}>{id}</a>
    </div>
  ));
  return (
    <Card title="Details">
      <Facts
        items={[
          ["Host", hostName(volume.host)],
          ["Used", usageOf(volume)],
          ["Services", apps?.length ? apps : "None"],
          ["Reason", volume.reason],
        ]}
      />
    </Card>
  );
}

const nameOfBackup = (id: string) => `the backup of ${format.date(timeOfBackup(id))}`;

function BackupList({ volume, backups }: { volume: Volume; backups?: Backups }) {
  const { name } = volume;
  const ids = [...(backups?.ids ?? [])].sort().reverse().slice(0, MAX_BACKUPS);
  const tools = (
    <div class="actions">
      <Button
        kind="small"
        needs={NAMES_REPOSITORY}
        onClick={() => dialogs.askToSchedule(name, backups)}
      >
        Schedule
      </Button>
      {!!backups?.everySeconds && (
        <Button
          kind="small danger"
          needs={NAMES_REPOSITORY}
          onClick={() => dialogs.askToUnschedule(name, backups)}
        >
          End schedule
        </Button>
      )}
    </div>
  );
  const restore = (id: string) =>
    dialogs.askToRestore(volume, nameOfBackup(id), { kind: "restore", backup: id });
  return (
    <Card title="Backups" tools={tools}>
      {backups && (
        <Facts
          items={[
            ["Repository", backups.repository],
            ["Schedule", scheduleOf(backups)],
            ["Number to keep", backups.everySeconds > 0 && backups.keep],
          ]}
        />
      )}
      {ids.length === 0 && (
        <Empty title="It has no backup">If its host is lost, so is its data.</Empty>
      )}
      <ul class="list">
        {ids.map((id) => (
          <li key={id}>
            <div class="line">
              <span title={id}>{format.date(timeOfBackup(id))}</span>
              <span class="actions">
                <Button kind="small" needs={right("administer", name)} onClick={() => restore(id)}>
                  Restore
                </Button>
              </span>
            </div>
          </li>
        ))}
      </ul>
    </Card>
  );
}

function originOf({ replacedAt, replacedBy, replacedByBackup, createdAt }: Volume): string {
  if (!replacedAt) return `Created on ${format.date(createdAt)}`;
  const causes: Record<string, string | undefined> = {
    restore: ` by ${replacedByBackup ? nameOfBackup(replacedByBackup) : "a backup"}`,
    revert: " by another kept copy",
    move: " by a move",
    import: " by an import",
  };
  return `Replaced on ${format.date(replacedAt)}${causes[replacedBy ?? ""] ?? ""}`;
}

function KeptCopy({ copy, current }: { copy: Volume; current?: Volume }) {
  const needs = right("administer", copy.name);
  const source = { kind: "revert", copy: copy.copyId };
  return (
    <li>
      <div class="line">
        <strong>{hostName(copy.host)}</strong>
        {copy.usedBytes !== undefined && format.bytes(copy.usedBytes)}
        <VolumeStatus state={copy.state} />
        {copy.laterWrites && <Status state="may have later writes" tone="warn" />}
        <span class="actions">
          {current && copy.state !== "incomplete" && (
            <Button
              kind="small"
              needs={needs}
              onClick={() => dialogs.askToRestore(current, dialogs.nameOfCopy(copy), source)}
            >
              Restore
            </Button>
          )}
          <Button kind="small danger" needs={needs} onClick={() => dialogs.askToDestroy(copy)}>
            Destroy
          </Button>
        </span>
      </div>
      <p class="muted">
        {originOf(copy)}
        {copy.expiresAt && (
          <>
            ; expires <Time at={copy.expiresAt} />
          </>
        )}
      </p>
    </li>
  );
}

function Actions({ volume, backups }: { volume: Volume; backups?: Backups }) {
  const needs = right("administer", volume.name);
  return (
    <>
      <Button
        kind="primary"
        needs={backups ? needs : NAMES_REPOSITORY}
        onClick={() => dialogs.askToBackUp(volume.name, backups)}
      >
        Back up
      </Button>
      <Button needs={needs} onClick={() => dialogs.askToMove(volume)}>
        Move
      </Button>
      <Button kind="danger" needs={needs} onClick={() => dialogs.askToDelete(volume)}>
        Delete
      </Button>
    </>
  );
}

export function VolumePage({ name }: { name: string }) {
  const path = encodeURI(name);
  const { data, error } = useLive<VolumeList>(
    `v2/quorate/volumes${path}?usage=true&deleted=true`,
    LIVE,
  );
  const work = useLive<TransferList>(`v2/quorate/transfers${path}`, LIVE);
  const problems = useProblemsOf([name]).filter(({ subject }) => subject === `volume:${name}`);
  const copies = data?.volumes.filter((one) => one.kind === "named" && one.name === name);
  const crumbs = [{ label: "Volumes and backups", href: href(["volumes"]) }];
  if (!copies?.length || !work.data) {
    return (
      <Page title={name} crumbs={crumbs}>
        <Card>
          {copies?.length === 0 ? (
            <Empty title="There is no such volume" />
          ) : (
            <Pending error={error ?? work.error} />
          )}
        </Card>
      </Page>
    );
  }
  const current = copies.find(isCurrent);
  const kept = copies
    .filter((copy) => copy !== current)
    .sort((a, b) => (b.replacedAt ?? "").localeCompare(a.replacedAt ?? ""));
  const backups = work.data.backups.find(({ instanceId }) => !instanceId);
  const { transfers } = work.data;
  const latest = transfers.find(({ finishedAt }) => !finishedAt) ?? transfers.at(-1);
  const actions = current ? (
    <Actions volume={current} backups={backups} />
  ) : (
    <Button
      kind="primary"
      needs={right("deploy", name)}
      onClick={() => dialogs.askToUndelete(name)}
    >
      Undelete
    </Button>
  );
  return (
    <Page
      title={name}
      crumbs={crumbs}
      status={<VolumeStatus state={current ? stateOf(current) : "deleted"} />}
      actions={actions}
    >
      <Dated error={error ?? work.error}>
        <ProblemList problems={problems} />
        {current && latest && <LatestTransfer transfer={latest} />}
        {current && <Details volume={current} />}
        {current && <BackupList volume={current} backups={backups} />}
        {kept.length > 0 && (
          <Card title="Kept copies">
            <ul class="list">
              {kept.map((copy) => (
                <KeptCopy key={copy.copyId} copy={copy} current={current} />
              ))}
            </ul>
          </Card>
        )}
      </Dated>{" "}
    </Page>
  );
}
