/** What an agent's containers really use, as opposed to what is allocated to them. */

import { useMemo } from "preact/hooks";
import { taskName } from "../lib/format";
import { useLive } from "../lib/live";
import { href } from "../lib/route";
import { Statistics, Usage, USAGE_INTERVAL_MS } from "../ui/usage";
import { onAgent } from "./api";

interface Container {
  container_id: string;
  framework_id: string;
  executor_id: string;
  statistics?: Statistics;
}

export function LiveUsage({ agent }: { agent: string }) {
  const { data, error } = useLive<Container[]>(onAgent(agent, "containers"), {
    every: USAGE_INTERVAL_MS,
    gap: Infinity,
  });
  const readings = useMemo(
    () =>
      data?.map(({ container_id, framework_id, executor_id, statistics }) => ({
        id: container_id,
        name: taskName(executor_id),
        link: href(["agents", agent, "browse"], {
          path: `/frameworks/${framework_id}/executors/${executor_id}/runs/latest`,
        }),
        statistics,
      })),
    [agent, data],
  );
  return <Usage title="Containers" heading="Container" loaded={{ data: readings, error }} />;
}
