/** A job's history, as a timeline and as a table. */

import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { Loaded } from "../lib/live";
import { href } from "../lib/route";
import { Card, Empty, Time, useNow } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { Attempt, Run } from "./api";
import { RunStatus, runTone } from "./status";

type OutputLink = (attempt: Attempt | undefined) => string | undefined;

/** From the first launch to the end. A run that was never launched has no length. */
function spanOf(run: Run, now: number): { start: number; length: number } {
  const launched = format.seconds(run.attempts[0]?.launched);
  const length = launched ? Math.max(0, (format.seconds(run.ended) ?? now) - launched) : 0;
  return { start: launched ?? format.seconds(run.due) ?? now, length };
}

/** Each run is a bar at its start time, as high as it took long. */
function Timeline({ runs, output }: { runs: Run[]; output: OutputLink }) {
  const now = useNow();
  const bars = runs.map((run) => ({ run, ...spanOf(run, now) })).reverse();
  const first = Math.min(now - 60, ...bars.map((bar) => bar.start));
  const last = Math.max(now, ...bars.map((bar) => bar.start + bar.length));
  const longest = Math.max(1, ...bars.map((bar) => bar.length));
  const share = (seconds: number) => `${(100 * seconds) / (last - first)}%`;
  return (
    <Card
      title="Timeline"
      tools={<span class="count">Longest run: {format.duration(longest)}</span>}
    >
      <div class="timeline">
        <div class="bars">
          {bars.map(({ run, start, length }) => {
            const label = `Run ${run.number}: ${run.outcome}, ${format.date(start)}, ${format.duration(length)}`;
            const style = {
              left: share(start - first),
              width: share(length),
              height: `${(100 * length) / longest}%`,
            };
            const link = output(run.attempts.at(-1));
            return (
              <a
                key={run.number}
                class={runTone(run.outcome)}
                style={style}
                href={link}
                title={label}
              />
            );
          })}
        </div>
        <div class="axis">
          <span>{format.date(first)}</span>
          <span>Now</span>
        </div>
      </div>
    </Card>
  );
}

function Length({ run }: { run: Run }) {
  const { length } = spanOf(run, useNow());
  return <>{run.attempts.length > 0 ? format.duration(length) : "–"}</>;
}

function noteOf(run: Run): string {
  const note = run.reason || (run.attempts.at(-1)?.message ?? "");
  return run.count ? `${run.count} runs: ${note}` : note;
}

function columnsFor(output: OutputLink): Column<Run>[] {
  const host = (run: Run) => hostName(run.attempts.at(-1)?.host ?? "");
  return [
    { key: "number", title: "Run", width: 5, cell: (run) => run.number },
    {
      key: "outcome",
      title: "Outcome",
      width: 8.5,
      cell: (run) => <RunStatus outcome={run.outcome} />,
    },
    {
      key: "note",
      title: "Message",
      prose: true,
      minor: true,
      value: noteOf,
      cell: (run) => <Clipped text={noteOf(run)} />,
    },
    {
      key: "trigger",
      title: "Trigger",
      width: 6,
      minor: true,
      cell: (run) => format.sentence(run.trigger),
    },
    {
      key: "host",
      title: "Agent",
      minor: true,
      value: host,
      cell: (run) => <Clipped text={host(run)} />,
    },
    { key: "due", title: "Due", width: 7, cell: (run) => <Time at={run.due} /> },
    {
      key: "length",
      title: "Took",
      width: 5,
      numeric: true,
      minor: true,
      value: (run) => spanOf(run, Date.now() / 1000).length,
      cell: (run) => <Length run={run} />,
    },
    {
      key: "output",
      title: "Output",
      width: 8,
      numeric: true,
      unsortable: true,
      cell: ({ attempts }) =>
        attempts.map((attempt, index) => (
          <a
            class="attempt"
            href={output(attempt)}
            title={`Attempt ${index + 1}: ${attempt.state}`}
          >
            {index === 0 ? "Output" : index + 1}
          </a>
        )),
    },
  ];
}

export function RunHistory({ name, loaded }: { name: string; loaded: Loaded<Run[]> }) {
  const output: OutputLink = (attempt) => attempt && href(["jobs", name, "output", attempt.taskId]);
  return (
    <>
      {!!loaded.data?.length && <Timeline runs={loaded.data} output={output} />}
      <LocalTable
        title="Runs"
        titled
        columns={columnsFor(output)}
        sort="-number"
        maxRows={12}
        loaded={loaded}
        empty={<Empty title="The job has not run yet" />}
      />
    </>
  );
}
