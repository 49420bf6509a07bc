/** What Marathon or Chronos lets the user do. The server enforces it; pages only hide buttons. */

import { useLive } from "./live";

interface Rights {
  right: string;
  teams: { right: string; groups?: string[]; jobs?: string[] }[];
}

/** Whether the user may change the settings of the whole of Marathon. */
export function useAdministers(): boolean {
  const { data, error } = useLive<Rights>("marathon/quorate/rights", { gap: 30_000 });
  return data ? data.right === "administer" : !!error;
}

/** `name` is the ID of an app or a pod, or the name of a volume or a job. */
export function useMayChange(kind: "app" | "job", name: string): boolean {
  const program = kind === "app" ? "marathon" : "chronos";
  const { data, error } = useLive<Rights>(`${program}/quorate/rights`, { gap: 30_000 });
  if (!data) return !!error;
  const owns = ({ groups = [], jobs = [] }: Rights["teams"][number]) =>
    kind === "app"
      ? groups.some((group) =>
          `${name}/`.startsWith(group.endsWith("*") ? group.slice(0, -1) : `${group}/`),
        )
      : jobs.some((prefix) => name.startsWith(prefix));
  return data.right === "administer" || data.teams.some((t) => t.right !== "read" && owns(t));
}
