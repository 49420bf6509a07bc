/** Chooses the page, and reads what all pages share. */

import { useEffect, useRef } from "preact/hooks";
import { API, Info as ChronosInfo } from "../chronos/api";
import { Problems, ProblemReport, TrialNotice } from "../cluster/problems";
import { connection, follow } from "../lib/events";
import * as format from "../lib/format";
import { byHand, Host, hostNames, setHosts } from "../lib/hosts";
import { HttpError, webUrl } from "../lib/http";
import { Loaded, useLive } from "../lib/live";
import { HOME, Program, reaches } from "../lib/programs";
import { Rights, useGranted } from "../lib/rights";
import { href, useRoute } from "../lib/route";
import { session } from "../lib/session";
import { useStore } from "../lib/store";
import { Info } from "../marathon/api";
import { Outcomes } from "../marathon/changes";
import { Summary } from "../master/api";
import { OutageAdvice } from "../master/masters";
import { Blank, Dated, Filtered, NotFound, Notice, Pending, Seen } from "../ui/parts";
import { MenuEntry, Shell } from "../ui/shell";
import { Account } from "./login";
import { Section, SECTIONS } from "./sections";

const MARATHON_EVENTS = [
  "app_terminated_event",
  "deployment_failed",
  "deployment_step_success",
  "deployment_success",
  "group_change_success",
  "health_status_changed_event",
  "instance_changed_event",
  "quorate_app_suspended_event",
  "scheduler_disconnected_event",
  "scheduler_registered_event",
  "scheduler_reregistered_event",
].map((type) => `event_type=${type}`);

const STREAMS: Record<Program, [target: string, silenceMs: number]> = {
  master: ["ui/events", 12_000],
  marathon: [`v2/events?${MARATHON_EVENTS.join("&")}`, 25_000],
  chronos: [`${API}/events`, 12_000],
};
const SHARED = { every: 5000, gap: 3000 };

/** A framework that has answered once still counts while it registers with a new leader. */
function useIsAbsent({ data, error }: Loaded<unknown>): boolean {
  const seen = useRef(false);
  seen.current ||= !!data;
  return !seen.current && !!error?.absent;
}

function usePrograms() {
  const marathon = useLive<Info>("v2/info", SHARED);
  const chronos = useLive<ChronosInfo>(`${API}/info`, SHARED);
  const summary = useLive<Summary>("ui/summary", { gap: 60_000 });
  const leader = marathon.data?.marathon_config.mesos_leader_ui_url;
  const absent = { master: false, marathon: useIsAbsent(marathon), chronos: useIsAbsent(chronos) };
  const start = {
    master: absent.marathon ? "overview" : "projects",
    marathon: "apps",
    chronos: "jobs",
  };
  const ownName = marathon.data?.name === "marathon" ? undefined : marathon.data?.name;
  return {
    absent,
    trial: !!marathon.data?.trial || !!chronos.data?.trial,
    start: start[HOME],
    cluster: summary.data?.cluster ?? chronos.data?.cluster ?? ownName,
    masterUrl: webUrl(leader ?? chronos.data?.masterUrl),
    errors: { marathon: marathon.error, chronos: chronos.error },
    detached: {
      master: false,
      marathon: marathon.data && !leader,
      chronos: chronos.data?.subscribed === false,
    },
  };
}

function useHostNames(): void {
  const signedIn = useStore(session).principal;
  const { data, error } = useLive<{ hosts: Host[] }>(signedIn ? "hosts" : undefined, {
    gap: 15_000,
  });
  const hosts = data?.hosts;
  const isByHand =
    HOME !== "master" ||
    !signedIn ||
    hosts?.length === 0 ||
    (!!error && !error.transient && error.status > 403);
  useEffect(() => setHosts(hosts), [hosts]);
  useEffect(() => byHand.set(isByHand), [isByHand]);
  useStore(hostNames);
}

function Elsewhere({ masterUrl }: { masterUrl?: string }) {
  return (
    <Blank title="The masters serve this page">
      {masterUrl ? <a href={masterUrl + location.hash}>Open it there</a> : "No master is known."}
    </Blank>
  );
}

/** Tells all views of a page whether its program answers, and how much the user may see. */
function Content(props: { section: Section; rest: string[]; error?: HttpError }) {
  const { section, rest, error } = props;
  const stream = useStore(connection);
  return (
    <Seen doubt={stream.state === "lost" ? stream.error : undefined}>
      <Dated error={error?.transient ? error : undefined}>
        <Filtered
          by={rest.length === 0 ? section.needs : undefined}
          title={format.sentence(section.path.replace("-", " "))}
        >
          {section.page(rest)}
        </Filtered>
      </Dated>
    </Seen>
  );
}

export function App() {
  return (
    <Rights.Provider value={useGranted()}>
      <Frame />
    </Rights.Provider>
  );
}

function Frame() {
  const { absent, trial, start, cluster, masterUrl, errors, detached } = usePrograms();
  const problems = useLive<ProblemReport>("ui/problems", SHARED);
  useHostNames();
  const [first = start, ...rest] = useRoute().path;
  const section = SECTIONS.find(({ path }) => path === first);
  const program = section?.program ?? HOME;
  const followed = reaches(program) && !absent[program] ? program : HOME;
  useEffect(() => follow(...STREAMS[followed]), [followed]);
  // The pages of a service belong to its project.
  const inProject = first === "apps" && rest.length > 0 && HOME === "master";
  const entry = inProject ? "projects" : typeof section?.menu === "string" ? section.menu : first;
  const entries = SECTIONS.flatMap(({ path, program: owner, menu }): MenuEntry[] => {
    const base = reaches(owner) ? "" : masterUrl;
    if (typeof menu === "string" || absent[owner] || base === undefined) return [];
    const [group, icon, label = format.sentence(path)] = menu;
    const count = path === "problems" ? problems.data?.problems.length : undefined;
    const current = path === entry;
    return [{ group, icon, label, count, current, href: base + href([path]) }];
  });
  const content = () => {
    if (!section) return <NotFound />;
    if (!reaches(program)) return <Elsewhere masterUrl={masterUrl} />;
    const error = { ...errors, master: problems.error }[program];
    if (absent[program]) return <Pending error={error} />;
    return <Content section={section} rest={rest} error={error} />;
  };
  return (
    <Problems.Provider value={problems}>
      <Shell cluster={cluster} entries={entries} account={<Account />} advice={<OutageAdvice />}>
        <TrialNotice marked={trial || !!problems.data?.trial} />
        {detached[program] && (
          <Notice tone="warn" title={`${format.sentence(program)} is not connected to a master`}>
            <p>
              Tasks are shown as they were last known, and none starts. If this lasts, check the
              masters.
            </p>
          </Notice>
        )}
        <Outcomes />
        {content()}
      </Shell>
    </Problems.Provider>
  );
}
