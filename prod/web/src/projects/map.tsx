/** Draws a project: routes lead to services, and services to what they depend on and mount. */

import { useEffect, useState } from "preact/hooks";
import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { href } from "../lib/route";
import { ProjectSummary, ServiceSummary, Volume } from "../marathon/answers";
import { links } from "../marathon/api";
import { appsOf, isCurrent, useVolumes } from "../marathon/volumes_page";
import { Arrows, Edge, useLayout } from "../ui/graph";
import { Icon, IconName } from "../ui/icons";
import { Tone } from "../ui/parts";
import { baseName, imageName, routesOf, stateOf } from "./api";

interface Node {
  icon: IconName;
  title: string;
  detail?: string;
  tone: Tone;
  link?: string;
  service?: ServiceSummary;
}

const MAX_DOTS = 6;
/** The layout of more would block the page. */
const MAX_EDGES = 400;
/** A drawing shrinks to this part of its size before it scrolls. */
const MIN_SCALE = 0.7;
const phone = matchMedia("(max-width: 700px)");

function useIsPhone(): boolean {
  const [matches, setMatches] = useState(phone.matches);
  useEffect(() => {
    const update = () => setMatches(phone.matches);
    phone.addEventListener("change", update);
    return () => phone.removeEventListener("change", update);
  }, []);
  return matches;
}

function volumeNode({ kind, name, host, usedBytes, state, hostSilent }: Volume): Node {
  return {
    icon: "volumes",
    title: baseName(name),
    detail: `${usedBytes === undefined ? "Volume" : format.bytes(usedBytes)} on ${hostName(host)}`,
    tone: hostSilent || state === "failed" || state === "unreachable" ? "bad" : "idle",
    link: kind === "named" ? links.volume(name) : href(["volumes"], { q: name }),
  };
}

function graphOf(services: ServiceSummary[], volumes: Volume[]) {
  const nodes = new Map<string, Node>();
  const edges: Edge[] = [];
  for (const service of services) {
    const { id, image, dependencies = [] } = service;
    const detail = image ? imageName(image) : service.kind === "pod" ? "Pod" : "Command";
    nodes.set(id, {
      icon: "apps",
      title: baseName(id),
      detail,
      tone: stateOf(service).tone,
      link: links.app(id),
      service,
    });
    for (const { label, kind, url } of routesOf(service)) {
      nodes.set(`route ${label}`, {
        icon: "globe",
        title: label,
        detail: kind,
        tone: "busy",
        link: url,
      });
      edges.push([`route ${label}`, id]);
    }
    for (const other of dependencies) edges.push([id, other]);
  }
  for (const volume of volumes.filter(isCurrent)) {
    const key = `volume ${volume.name} ${volume.instanceId}`;
    const users = appsOf(volume).filter((app) => nodes.has(app));
    if (users.length > 0 && !nodes.has(key)) nodes.set(key, volumeNode(volume));
    for (const app of users) edges.push([app, key]);
  }
  return { nodes, edges: edges.filter(([, to]) => nodes.has(to)) };
}

function Box({ node: { icon, title, detail, tone, link, service } }: { node: Node }) {
  return (
    <a
      class={`node ${tone} ${service ? "service" : ""}`}
      href={link}
      title={title}
      rel="noreferrer"
    >
      <Icon name={icon} />
      <strong>{title}</strong>
      <small>{detail}</small>
      {service && (
        <span class="replicas">
          {Array.from({ length: Math.min(service.instances, MAX_DOTS) }, (_, index) => (
            <span class={`dot ${index < service.available ? "good" : "hollow"}`} />
          ))}
          <span>
            {stateOf(service).state}{" "}
            {service.instances > 0 && `${service.available}/${service.instances}`}
          </span>
        </span>
      )}
    </a>
  );
}

function Drawing({ nodes, edges }: ReturnType<typeof graphOf>) {
  const down = useIsPhone();
  const sizes = [...nodes].map(([name, { service }]) => ({
    name,
    width: down ? 164 : 184,
    height: service ? 88 : 58,
  }));
  const { width, height, paths, nodes: placed } = useLayout({ nodes: sizes, edges, down });
  return (
    <section class="card graph map" aria-label="Map" tabIndex={0}>
      <svg
        viewBox={`0 0 ${width} ${height}`}
        style={{ maxWidth: width, minWidth: MIN_SCALE * width }}
      >
        <Arrows paths={paths} />
        {placed.map(({ name, at }) => {
          const node = nodes.get(name);
          return (
            <foreignObject
              key={name}
              x={at.x - at.width / 2}
              y={at.y - at.height / 2}
              width={at.width}
              height={at.height}
            >
              {node && <Box node={node} />}
            </foreignObject>
          );
        })}
      </svg>
    </section>
  );
}

export function ProjectMap({ project }: { project: ProjectSummary }) {
  const graph = graphOf(project.services, useVolumes(project.id) ?? []);
  if (graph.edges.length <= MAX_EDGES) return <Drawing {...graph} />;
  return <p class="muted">The project has too many connections to draw.</p>;
}
