import * as format from "../lib/format";
import { useLive } from "../lib/live";
import { href, useRoute } from "../lib/route";
import { Download } from "../ui/download";
import { Icon } from "../ui/icons";
import { Empty, Page, Time } from "../ui/parts";
import { Clipped, Column, LocalTable } from "../ui/table";
import { fileUrls, links, onAgent } from "./api";
import { explain, FileViewer } from "../ui/file";

export interface Entry {
  path: string;
  mode: string;
  uid: string;
  size: number;
  mtime: number;
}

const nameOf = (entry: Entry) => entry.path.slice(entry.path.lastIndexOf("/") + 1);
const isDirectory = (entry: Entry) => entry.mode.startsWith("d");

function columnsFor(agent: string, linkTo: (entry: Entry) => string): Column<Entry>[] {
  return [
    {
      key: "name",
      title: "Name",
      value: (entry) => `${isDirectory(entry) ? "a" : "b"} ${nameOf(entry)}`,
      cell: (entry) => (
        <>
          <Icon name={isDirectory(entry) ? "folder" : "file"} />
          <Clipped text={nameOf(entry)} href={linkTo(entry)} />
        </>
      ),
    },
    { key: "mode", title: "Mode", width: 8, minor: true, cell: (e) => <code>{e.mode}</code> },
    { key: "uid", title: "Owner", width: 7, minor: true, cell: (entry) => entry.uid },
    {
      key: "size",
      title: "Size",
      width: 6,
      numeric: true,
      cell: (entry) => (isDirectory(entry) ? "" : format.bytes(entry.size)),
    },
    {
      key: "mtime",
      title: "Modified",
      width: 8,
      numeric: true,
      cell: (e) => <Time at={e.mtime} />,
    },
    {
      key: "download",
      title: "Actions",
      width: 7,
      numeric: true,
      minor: true,
      unsortable: true,
      cell: (entry) =>
        !isDirectory(entry) && (
          <Download target={onAgent(agent, "files/download", { path: entry.path })}>
            Download
          </Download>
        ),
    },
  ];
}

/** The files below `root`. The parameters `dir` and `file` say what is open. */
export function Browser({ agent, root }: { agent: string; root: string }) {
  const { path, params } = useRoute();
  const dir = (params.get("dir") ?? "").split("/").filter(Boolean);
  const directory = [root, ...dir].join("/");
  const listing = useLive<Entry[]>(onAgent(agent, "files/browse", { path: directory }), {
    every: 3000,
    gap: Infinity,
  });
  const hasOutput = listing.data?.some((entry) => nameOf(entry) === "stdout");
  const file = params.get("file") ?? (hasOutput ? "stdout" : undefined);
  const link = (parts: string[], name?: string) =>
    href(path, { path: params.get("path") ?? "", dir: parts.join("/"), file: name });
  const linkTo = (entry: Entry) =>
    isDirectory(entry) ? link([...dir, nameOf(entry)]) : link(dir, nameOf(entry));
  return (
    <>
      {dir.length > 0 && (
        <nav class="crumbs directory" aria-label="Directory">
          {["Sandbox", ...dir].map((name, depth) => (
            <a href={link(dir.slice(0, depth))}>{name}</a>
          ))}
        </nav>
      )}
      <LocalTable
        title="Files"
        titled
        columns={columnsFor(agent, linkTo)}
        sort="name"
        maxRows={file ? 5 : undefined}
        loaded={{ data: listing.data, error: explain(listing.error) }}
        empty={<Empty title="This directory is empty">New files appear here by themselves.</Empty>}
      />
      {file && (
        <FileViewer
          key={`${directory}/${file}`}
          {...fileUrls(agent, `${directory}/${file}`)}
          heading={<h2>{file}</h2>}
        />
      )}
    </>
  );
}

/** "#/agents/ID/browse?path=...", as in Mesos. It works for a task that the master has forgotten. */
export function AgentFilesPage({ agent }: { agent: string }) {
  const root = useRoute().params.get("path") ?? "";
  const crumbs = [
    { label: "Agents", href: href(["agents"]) },
    { label: "Agent", href: links.agent(agent) },
  ];
  return (
    <Page title="Sandbox" crumbs={crumbs}>
      <code class="muted path">{root}</code>
      <Browser agent={agent} root={root} />
    </Page>
  );
}
