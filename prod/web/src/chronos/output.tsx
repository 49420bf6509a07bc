/** The output of one attempt of a run. */

import { useLive } from "../lib/live";
import { href } from "../lib/route";
import { MergedOutput } from "../ui/merged_output";
import { Page, Status } from "../ui/parts";
import { jobLink, jobUrl, Run, useInfo } from "./api";

export function OutputPage({ name, task }: { name: string; task: string }) {
  const runs = useLive<{ runs: Run[] }>(`${jobUrl(name)}/runs`).data?.runs;
  const run = runs?.find(({ attempts }) => attempts.some(({ taskId }) => taskId === task));
  const attempt = run?.attempts.find(({ taskId }) => taskId === task);
  const masterUrl = useInfo()?.masterUrl;
  const sandbox =
    masterUrl &&
    attempt &&
    masterUrl + href(["agents", attempt.agentId, "browse"], { path: attempt.sandbox.path });
  return (
    <Page
      title={run ? `Run ${run.number}` : "Output"}
      crumbs={[
        { label: "Jobs", href: href(["jobs"]) },
        { label: name, href: jobLink(name) },
      ]}
      status={attempt && <Status state={attempt.state} />}
      actions={
        sandbox && (
          <a class="button" href={sandbox}>
            Sandbox
          </a>
        )
      }
    >
      <MergedOutput key={task} sources={[{ task, label: "" }]} />
    </Page>
  );
}
