/** The start page. Marathon pages the list, so its cost does not grow with the cluster. */

import { useContext } from "preact/hooks";
import { ClusterHealth, useProblemsOf } from "../cluster/problems";
import * as format from "../lib/format";
import { byHand } from "../lib/hosts";
import { useLive } from "../lib/live";
import { APPS, right, useMay } from "../lib/rights";
import { href, useParam } from "../lib/route";
import { useStore } from "../lib/store";
import { ProjectSummary, SourceList } from "../marathon/answers";
import { links, urls } from "../marathon/api";
import { Button } from "../ui/actions";
import { Icon } from "../ui/icons";
import { Blank, Card, Empty, Page, Search, Sight, Status, Time, When } from "../ui/parts";
import {
  baseName,
  imageName,
  routesOf,
  stateOf,
  stateOfProject,
  subjectsOf,
  useProjects,
} from "./api";

const PAGE_SIZE = 24;

function Tile({ project }: { project: ProjectSummary }) {
  const { id, kind, services, serviceCount, version, commit, subject } = project;
  const problems = useProblemsOf(subjectsOf(project));
  const routes = services.flatMap(routesOf);
  const route = routes.find(({ url }) => url) ?? routes[0];
  return (
    <section class="card project" aria-label={id}>
      <header>
        <Icon name={kind === "app" ? "apps" : "project"} />
        <h2>
          <a href={kind === "app" ? links.app(id) : links.project(id)}>{id.slice(1)}</a>
        </h2>
        {problems.length > 0 && (
          <Status state={format.plural(problems.length, "problem")} tone="bad" />
        )}
        <Status {...(serviceCount > 0 ? stateOfProject(project) : { state: "Not deployed" })} />
      </header>
      <ul>
        {services.map((service) => {
          const { state, tone } = stateOf(service);
          return (
            <li key={service.id} class={tone}>
              <span class="dot" role="img" aria-label={state} title={state} />
              <a href={links.app(service.id)}>{baseName(service.id)}</a>
              <code class="muted" title={service.image}>
                {imageName(service.image ?? "")}
              </code>
              <span class="count">
                {service.instances > 0 ? `${service.available}/${service.instances}` : state}
              </span>
            </li>
          );
        })}
        {serviceCount > services.length && (
          <li class="muted">{format.plural(serviceCount - services.length, "more service")}</li>
        )}
      </ul>
      <footer class="line muted">
        {route && (
          <span>
            <Icon name="globe" />{" "}
            {route.url ? (
              <a href={route.url} target="_blank" rel="noreferrer">
                {route.label}
              </a>
            ) : (
              route.label
            )}
          </span>
        )}
        <span class="actions">
          {commit && <code title={subject}>{commit.slice(0, 7)}</code>}{" "}
          {version && `Version ${version} ·`} <Time at={project.changed} />
        </span>
      </footer>
    </section>
  );
}

const CREATES = right("deploy", APPS);

function Welcome() {
  const { doubt, partial } = useContext(Sight);
  if (!useMay(CREATES) || doubt || partial) return <Empty title="No projects yet" />;
  return (
    <Card>
      <div class="empty welcome">
        <Icon name="project" />
        <strong>Deploy your first project</strong>
        <p>
          Choose <em>New project</em>, or run this beside your Compose file. The project appears
          here as it starts.
        </p>
        <pre class="code">mesos deploy</pre>
      </div>
    </Card>
  );
}

export function ProjectsPage() {
  const [search, setSearch] = useParam("q");
  const [from, setFrom] = useParam("from", "0");
  const offset = Math.max(0, parseInt(from) || 0);
  const loaded = useProjects("/", { q: search.trim(), offset, limit: PAGE_SIZE });
  const isByHand = useStore(byHand);
  const sources = useLive<SourceList>(urls.source("/"), { gap: 10_000 });
  const filter = (text: string) => {
    setFrom("0");
    setSearch(text);
  };
  const actions = (
    <>
      <Search label="Filter projects" value={search} onChange={filter} />
      {isByHand && (
        <Button needs={CREATES} href={href(["new"])}>
          New App
        </Button>
      )}
      {sources.data && (
        <Button kind="primary" needs={CREATES} href={href(["new-project"])}>
          <Icon name="plus" /> New project
        </Button>
      )}
    </>
  );
  return (
    <Page title="Projects" actions={actions}>
      <ClusterHealth doubted={loaded.data?.rows.some(({ status }) => status === "Degraded")} />
      <When loaded={loaded}>
        {({ total, rows }) =>
          total === 0 ? (
            search ? (
              <Blank title="Nothing matches">
                The filter searches the names of projects and services.
              </Blank>
            ) : (
              <Welcome />
            )
          ) : (
            <>
              <div class="projects">
                {rows.map((project) => (
                  <Tile key={project.id} project={project} />
                ))}
              </div>
              {total > rows.length && (
                <nav class="actions" aria-label="Pages">
                  {rows.length > 0 && (
                    <span class="muted">
                      {offset + 1} to {offset + rows.length} of {format.number(total)}
                    </span>
                  )}
                  {offset > 0 && (
                    <Button onClick={() => setFrom(String(Math.max(0, offset - PAGE_SIZE)))}>
                      Previous
                    </Button>
                  )}
                  {offset + PAGE_SIZE < total && (
                    <Button onClick={() => setFrom(String(offset + PAGE_SIZE))}>Next</Button>
                  )}
                </nav>
              )}
            </>
          )
        }
      </When>
    </Page>
  );
}
