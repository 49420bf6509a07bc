/** One named volume, with its backups and the copies that Marathon keeps. */

import { ProblemList, useProblemsOf } from "../cluster/problems";
import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { useLive } from "../lib/live";
import { useAdministers, useMayChange } from "../lib/rights";
import { href } from "../lib/route";
import { Button } from "../ui/actions";
import { Card, Empty, Facts, Notice, Page, Pending, Status, Time } from "../ui/parts";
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

/** The ID of a backup begins with its time: "20260131T235900Z-7". */
function timeOfBackup(id: string): string {
  return id.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z.*/, "$1-$2-$3T$4:$5:$6Z");
}

function LatestTransfer({ transfer, mayChange }: { transfer: Transfer; mayChange: boolean }) {
  const { volume, state, finishedAt, warnings = [], newVolumes = [] } = transfer;
  const kind = transfer.kind === "revert" ? "restore" : transfer.kind;
  if (!finishedAt) {
    return (
      <Notice tone="busy" title={`The ${kind} is ${state}`}>
        <p>{progressOf(transfer)}</p>
        {mayChange && (
          <p>
            <Button kind="small danger" onClick={() => dialogs.askToCancel(volume, kind)}>
              End the {kind}
            </Button>
          </p>
        )}
      </Notice>
    );
  }
  const error = transfer.undoneBy ? `It was undone: ${transfer.error}` : transfer.error;
  const tone = error || state !== "succeeded" ? "bad" : warnings.length > 0 ? "warn" : "good";
  return (
    <Notice tone={tone} title={`The latest ${kind} has ${state}`}>
      {[error, ...warnings].filter(Boolean).map((line) => (
        <p key={line}>{line}</p>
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

function BackupList(props: { name: string; backups?: Backups; mayChange: boolean }) {
  const { name, backups, mayChange } = props;
  const ids = [...(backups?.ids ?? [])].sort().reverse().slice(0, MAX_BACKUPS);
  const tools = useAdministers() && (
    <div class="actions">
      <Button kind="small" onClick={() => dialogs.askToSchedule(name, backups)}>
        Schedule
      </Button>
      {!!backups?.everySeconds && (
        <Button kind="small danger" onClick={() => dialogs.askToUnschedule(name)}>
          End schedule
        </Button>
      )}
    </div>
  );
  const restore = (id: string) =>
    dialogs.askToRestore(name, `the backup of ${format.date(timeOfBackup(id))}`, {
      kind: "restore",
      backup: id,
    });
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
              {mayChange && (
                <span class="actions">
                  <Button kind="small" onClick={() => restore(id)}>
                    Restore
                  </Button>
                </span>
              )}
            </div>
          </li>
        ))}
      </ul>
    </Card>
  );
}

function KeptCopy(props: { copy: Volume; mayChange: boolean; replaces: boolean }) {
  const { copy, mayChange, replaces } = props;
  const restore = () =>
    dialogs.askToRestore(copy.name, `the copy on ${hostName(copy.host)}`, {
      kind: "revert",
      copy: copy.copyId,
    });
  return (
    <li>
      <div class="line">
        <strong>{hostName(copy.host)}</strong>
        <VolumeStatus state={copy.state} />
        {copy.laterWrites && <Status state="may have later writes" tone="warn" />}
        {mayChange && (
          <span class="actions">
            {replaces && copy.state !== "incomplete" && (
              <Button kind="small" onClick={restore}>
                Restore
              </Button>
            )}
            <Button kind="small danger" onClick={() => dialogs.askToDestroy(copy)}>
              Destroy
            </Button>
          </span>
        )}
      </div>
      <p class="muted">
        Created <Time at={copy.createdAt} />
        {copy.expiresAt && (
          <>
            , expires <Time at={copy.expiresAt} />
          </>
        )}
      </p>
    </li>
  );
}

function Actions({ volume, backups }: { volume: Volume; backups?: Backups }) {
  return (
    <>
      <Button kind="primary" onClick={() => dialogs.askToBackUp(volume.name, backups)}>
        Back up
      </Button>
      <Button onClick={() => dialogs.askToMove(volume)}>Move</Button>
      <Button kind="danger" onClick={() => dialogs.askToDelete(volume.name)}>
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
  const mayChange = useMayChange("app", name);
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
  const kept = copies.filter((copy) => copy !== current);
  const backups = work.data.backups.find(({ instanceId }) => !instanceId);
  const { transfers } = work.data;
  const latest = transfers.find(({ finishedAt }) => !finishedAt) ?? transfers.at(-1);
  const actions = current ? (
    <Actions volume={current} backups={backups} />
  ) : (
    <Button kind="primary" onClick={() => dialogs.askToUndelete(name)}>
      Undelete
    </Button>
  );
  return (
    <Page
      title={name}
      crumbs={crumbs}
      status={<VolumeStatus state={current ? stateOf(current) : "deleted"} />}
      actions={mayChange && actions}
    >
      <ProblemList problems={problems} />
      {current && latest && <LatestTransfer transfer={latest} mayChange={mayChange} />}
      {current && <Details volume={current} />}
      {current && <BackupList name={name} backups={backups} mayChange={mayChange} />}
      {kept.length > 0 && (
        <Card title="Kept copies">
          <ul class="list">
            {kept.map((copy) => (
              <KeptCopy key={copy.copyId} copy={copy} mayChange={mayChange} replaces={!!current} />
            ))}
          </ul>
        </Card>
      )}
    </Page>
  );
}
