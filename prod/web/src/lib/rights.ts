/** What the servers let the user see and do. They enforce it, and the pages only follow. */

import { createContext } from "preact";
import { useContext, useMemo } from "preact/hooks";
import { Loaded, useLive } from "./live";

const RIGHTS = ["none", "monitor", "read", "deploy", "administer"] as const;
type Right = (typeof RIGHTS)[number];

/** For how many of its objects the user has a right. It is undefined while that is unknown. */
export type Extent = "all" | "some" | "none" | undefined;

interface OfFramework {
  right: Right;
  teams: { right: Right; groups: string[]; jobs: string[] }[];
}

interface OfMaster {
  principal: string | null;
  right: Right;
  teams: Record<string, Right>;
  /** By the action's name in the ACLs. */
  may: Record<string, Extent>;
}

interface Granted {
  master: Loaded<OfMaster>;
  marathon: Loaded<OfFramework>;
  chronos: Loaded<OfFramework>;
}

export type Need = (granted: Granted) => Extent;

export const Rights = createContext<Granted>({ master: {}, marathon: {}, chronos: {} });

/** Keeps reading the rights, since an administrator may change them at any time. */
export function useGranted(): Granted {
  const often = { every: 5000, gap: 3000 };
  const master = useLive<OfMaster>("ui/session?may=true", often);
  const marathon = useLive<OfFramework>("marathon/quorate/rights", often);
  const chronos = useLive<OfFramework>("chronos/quorate/rights", often);
  return useMemo(() => ({ master, marathon, chronos }), [master, marathon, chronos]);
}

/** For a change that needs no right. */
export const ANYONE: Need = () => "all";

export const useExtent = (need = ANYONE) => need(useContext(Rights));

export function useMay(need?: Need): boolean {
  const extent = useExtent(need);
  return extent === "all" || extent === "some";
}

/** A server that tells no rights, as to an anonymous user, decides on each request. */
function judge<T>({ data, error }: Loaded<T>, extentOf: (data: T) => Extent): Extent {
  return data ? extentOf(data) : error && !error.transient ? "all" : undefined;
}

const covers = (held: Right, wanted: Right) => RIGHTS.indexOf(held) >= RIGHTS.indexOf(wanted);

/** These stand for all that Marathon has, and for all jobs. */
export const APPS = "/";
export const JOBS = "";

function owns({ groups, jobs }: OfFramework["teams"][number], id: string): boolean {
  // The job "report@shop" is the service "/shop/report".
  const path = id.includes("@") ? `/${id.split("@").reverse().join("/")}/` : `${id}/`;
  const prefixes = groups.map((group) => (group.endsWith("*") ? group.slice(0, -1) : `${group}/`));
  return [...prefixes, ...jobs].some((prefix) => path.startsWith(prefix));
}

/** `id` is the path of an app, a pod, a project or a volume, or the name of a job. */
export function right(wanted: Right, id: string): Need {
  return (granted) =>
    judge(id.startsWith("/") ? granted.marathon : granted.chronos, (own) => {
      if (covers(own.right, wanted)) return "all";
      const teams = own.teams.filter((team) => covers(team.right, wanted));
      if (id === APPS || id === JOBS) return teams.length > 0 ? "some" : "none";
      return teams.some((team) => owns(team, id)) ? "all" : "none";
    });
}

/** The right in the whole cluster, or in some team, as the masters know it. */
export function clusterRight(wanted: Right): Need {
  return ({ master }) =>
    judge(master, (own) => {
      if (covers(own.right, wanted)) return "all";
      return Object.values(own.teams).some((held) => covers(held, wanted)) ? "some" : "none";
    });
}

/** An action of the masters' ACLs. An anonymous user may try, and is then asked to sign in. */
export function acl(action: string): Need {
  return ({ master }) =>
    judge(master, (own) => (own.principal ? (own.may[action] ?? "none") : "all"));
}

/** A right in some teams is not enough for this need. */
export function overAll(need: Need): Need {
  return (granted) => (need(granted) === "some" ? "none" : need(granted));
}
