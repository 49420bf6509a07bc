import * as format from "../lib/format";
import { href, useParam } from "../lib/route";
import { Arrows, Edge, useLayout } from "../ui/graph";
import { Blank, Card, Empty, Page, Search, When } from "../ui/parts";
import { widthOf } from "../ui/widths";
import { jobLink, statusOf, Summary, useSummaries } from "./api";
import { runTone } from "./status";

const NODE_HEIGHT = 48;
const MIN_NODE_WIDTH = 120;
const MAX_LABEL = 48;
/** The layout of more would block the page for seconds. */
const MAX_EDGES = 400;

/** The edges of the graphs in which a job's name contains `text`. */
function edgesAround(jobs: Summary[], text: string): Edge[] {
  const edges = jobs.flatMap((job) => job.parents.map((parent): Edge => [parent, job.name]));
  const neighbours = new Map(jobs.map((job) => [job.name, [...job.parents]]));
  for (const [parent, child] of edges) neighbours.get(parent)?.push(child);
  const found = new Set([...neighbours.keys()].filter((name) => name.toLowerCase().includes(text)));
  // A set's iterator also visits what is added meanwhile.
  for (const name of found) neighbours.get(name)?.forEach((other) => found.add(other));
  return edges.filter(([parent]) => found.has(parent));
}

const labelOf = (name: string) =>
  name.length > MAX_LABEL ? `${name.slice(0, MAX_LABEL - 1)}…` : name;

function sizeOf(name: string): { width: number; height: number } {
  // The label is bold, and so a tenth wider than the text of a table.
  return { width: Math.max(MIN_NODE_WIDTH, 1.1 * widthOf(labelOf(name))), height: NODE_HEIGHT };
}

function Picture({ jobs, edges }: { jobs: Summary[]; edges: Edge[] }) {
  const sizes = [...new Set(edges.flat())].map((name) => ({ name, ...sizeOf(name) }));
  const { width, height, nodes, paths } = useLayout({ nodes: sizes, edges });
  const statuses = new Map(jobs.map((job) => [job.name, statusOf(job)]));
  return (
    <div class="graph" tabIndex={0}>
      <svg width={width} height={height} role="group" aria-label="Dependency graph">
        <Arrows paths={paths} />
        {nodes.map(({ name, at }) => {
          const status = statuses.get(name) ?? "";
          return (
            <a
              key={name}
              href={jobLink(name)}
              class={runTone(status)}
              aria-label={`${name}: ${status}`}
            >
              <title>{name}</title>
              <g transform={`translate(${at.x - at.width / 2},${at.y - at.height / 2})`}>
                <rect width={at.width} height={at.height} rx="8" />
                <text x="14" y="21">
                  {labelOf(name)}
                </text>
                <text x="14" y="38" class="state">
                  {format.sentence(status)}
                </text>
              </g>
            </a>
          );
        })}
      </svg>
    </div>
  );
}

function Graph({ jobs, search }: { jobs: Summary[]; search: string }) {
  const edges = edgesAround(jobs, search.toLowerCase());
  if (edges.length > MAX_EDGES) {
    return (
      <Blank title={`${format.number(edges.length)} dependencies are too many to draw`}>
        Filter by a job's name to see the jobs that are connected to it.
      </Blank>
    );
  }
  if (edges.length > 0) return <Picture jobs={jobs} edges={edges} />;
  return (
    <Empty title={search ? "No such job has dependencies" : "No job depends on another"}>
      A job can run after other jobs, instead of on a schedule.
    </Empty>
  );
}

export function GraphPage() {
  const [search, setSearch] = useParam("q");
  const tools = (
    <>
      <span class="muted">A job runs when all jobs that point to it have succeeded.</span>
      <Search label="Filter by job" value={search} onChange={setSearch} />
    </>
  );
  return (
    <Page title="Dependencies" crumbs={[{ label: "Jobs", href: href(["jobs"]) }]}>
      <Card tools={tools}>
        <When loaded={useSummaries()}>{(jobs) => <Graph jobs={jobs} search={search} />}</When>
      </Card>
    </Page>
  );
}
