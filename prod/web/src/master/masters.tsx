import { useContext } from "preact/hooks";
import * as format from "../lib/format";
import { useLive } from "../lib/live";
import { Card, Facts, Notice, Page, Sight, Status, Time, Tone, When } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { Member, Quorum, Summary } from "./api";

function Problems({ quorum }: { quorum: Quorum }) {
  return (
    <>
      {quorum.problems.map((problem) => (
        <p>
          {problem.master && `Master ${problem.master} `}
          {problem.what}. <strong>What to do:</strong> {problem.remedy}.
        </p>
      ))}
    </>
  );
}

function Health({ quorum }: { quorum: Quorum }) {
  const { status, leader, tolerates } = quorum;
  const tone: Tone = status === "healthy" ? "good" : status === "degraded" ? "warn" : "bad";
  const up = quorum.masters.filter((master) => master.votes && master.state === "ok").length;
  return (
    <Notice
      tone={tone}
      title={tone === "good" ? "The masters are in sync" : `The cluster is ${status}`}
    >
      <p class="muted">
        {up} of {format.plural(quorum.voters, "master")} in sync
        {leader && `, led by ${leader.address}`}. {tolerates === 0 && "No master may fail."}
        {!!tolerates && `${format.plural(tolerates, "master")} may fail without an outage.`}
      </p>
      <Problems quorum={quorum} />
    </Notice>
  );
}

/** What the master that serves the page knows while there is no leader. */
export function OutageAdvice() {
  const { data, error } = useLive<Quorum>("quorum", { every: 2000 });
  // Without a leader, the report comes with status 503.
  const quorum = error ? (error.body as Quorum | undefined) : data;
  if (quorum?.problems) return <Problems quorum={quorum} />;
  return error ? <p>If this master stays down, open the address of another one.</p> : null;
}

const COLUMNS: Column<Member>[] = [
  { key: "address", title: "Address", cell: (row) => <Clipped text={row.address || "unknown"} /> },
  {
    key: "role",
    title: "Role",
    width: 7,
    value: (row) => (row.leads ? "leader" : row.votes ? "follower" : "learner"),
    cell: (row) => (row.leads ? <strong>Leader</strong> : row.votes ? "Follower" : "Learner"),
  },
  {
    key: "state",
    title: "State",
    width: 9,
    cell: ({ state }) =>
      state === "ok" ? (
        <Status state="in sync" tone="good" />
      ) : (
        <Status state={state} tone={state === "behind" || state === "learner" ? "warn" : "bad"} />
      ),
  },
  {
    key: "learned_upto",
    title: "Log position",
    width: 8,
    numeric: true,
    minor: true,
    cell: (row) => format.number(row.learned_upto),
  },
  {
    key: "silent_seconds",
    title: "Silent for",
    width: 7,
    numeric: true,
    minor: true,
    cell: ({ silent_seconds: silent = 0 }) => (silent >= 1 ? format.duration(silent) : "–"),
  },
  { key: "id", title: "Replica ID", width: 17, minor: true, cell: (row) => <code>{row.id}</code> },
];

export function MastersPage() {
  const quorum = useLive<Quorum>("ui/quorum", { every: 5000 });
  const summary = useLive<Summary>("ui/summary", { gap: 5000 }).data;
  // An old report would name a leader that has gone.
  const error = useContext(Sight).doubt ?? quorum.error;
  return (
    <Page title="Masters">
      <When loaded={error ? { error } : quorum}>
        {(data) => (
          <>
            <Health quorum={data} />
            <Card>
              <Facts
                items={[
                  ["Leader", data.leader?.address],
                  ["Elected", <Time at={summary?.elected} />],
                  ["Epoch", data.leader?.epoch],
                  ["Quorum", `${data.quorum} of ${data.voters}`],
                  ["Mesos API", data.leader?.version],
                  ["Cluster ID", <code>{data.cluster_id}</code>],
                ]}
              />
            </Card>
            <LocalTable
              title="Replicas of the log"
              titled
              columns={COLUMNS}
              sort="address"
              loaded={{ data: data.masters }}
              empty={null}
            />
          </>
        )}
      </When>
    </Page>
  );
}
