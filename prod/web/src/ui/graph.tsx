/** The layout and the arrows of a directed graph. */

import dagre from "@dagrejs/dagre";
import { useMemo } from "preact/hooks";

export type Edge = [from: string, to: string];

export interface Shape {
  nodes: { name: string; width: number; height: number }[];
  edges: Edge[];
  /** Arrows point down instead of to the right. */
  down?: boolean;
}

const ARROW_PX = 6;

function layOut({ nodes, edges, down }: Shape) {
  const graph = new dagre.graphlib.Graph();
  graph.setGraph({
    rankdir: down ? "TB" : "LR",
    nodesep: 20,
    ranksep: down ? 36 : 56,
    marginx: 16,
    marginy: 16,
  });
  // The prefix keeps a name such as "constructor" from meeting dagre's plain objects.
  for (const { name, ...size } of nodes) graph.setNode(`:${name}`, size);
  for (const [from, to] of edges) graph.setEdge(`:${from}`, `:${to}`, {});
  dagre.layout(graph);
  const side = ({ x, y, width, height }: dagre.Node, sign: number, gap: number) =>
    down ? { x, y: y + sign * (height / 2 + gap) } : { x: x + sign * (width / 2 + gap), y };
  const paths = graph.edges().map((edge) => {
    const bends = graph.edge(edge).points.slice(2, -2);
    let last = side(graph.node(edge.v), 1, 0);
    let path = `M${last.x},${last.y}`;
    for (const next of [...bends, side(graph.node(edge.w), -1, ARROW_PX)]) {
      const [x, y] = [(last.x + next.x) / 2, (last.y + next.y) / 2];
      path += down ? `C${last.x},${y} ${next.x},${y}` : `C${x},${last.y} ${x},${next.y}`;
      path += ` ${next.x},${next.y}`;
      last = next;
    }
    return path;
  });
  const placed = graph.nodes().map((key) => ({ name: key.slice(1), at: graph.node(key) }));
  const { width = 0, height = 0 } = graph.graph();
  return { width, height, nodes: placed, paths };
}

/** Lays the graph out again only when its shape changes. */
export function useLayout(shape: Shape) {
  const text = JSON.stringify(shape);
  return useMemo(() => layOut(JSON.parse(text) as Shape), [text]);
}

export function Arrows({ paths }: { paths: string[] }) {
  return (
    <>
      <marker
        id="arrow"
        viewBox="0 0 8 8"
        refX="2"
        refY="4"
        markerWidth="5"
        markerHeight="5"
        orient="auto"
      >
        <path d="M0 0 8 4 0 8z" />
      </marker>
      {paths.map((path) => (
        <path class="edge" d={path} marker-end="url(#arrow)" />
      ))}
    </>
  );
}
