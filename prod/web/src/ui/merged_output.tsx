/**
 * The stdout and stderr of several tasks in one searchable view. The files have no times, so what
 * they held when the view opened is grouped by task, and later lines follow as they arrive.
 */

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import * as format from "../lib/format";
import { withQuery } from "../lib/http";
import { useParam } from "../lib/route";
import { Tail } from "../lib/tail";
import { Button } from "./actions";
import { COLOR_CODES } from "./file";
import { taskUrl } from "./output";
import { Card, Children, Empty, Pending, Search, Tabs } from "./parts";

export interface Source {
  task: string;
  label: string;
}

interface File extends Source {
  stream: string;
  tail: Tail;
}

interface Line {
  file: File;
  text: string;
  arrived?: number;
}

const STREAMS = ["stdout", "stderr"];
const TABS = ["both", ...STREAMS].map((value) => ({ value, label: value }));
const PAGE_LINES = 2000;
/** The output of this many tasks stays in the view after they have ended. */
const MAX_ENDED = 5;
const POLL_MS_PER_TASK = 250;
/** Spreads the requests of a large app, because the server limits those that wait. */
const START_MS_PER_FILE = 20;
const RENDER_MS = 300;
const clock = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });

/** Returns a new array when the content of a file has changed. */
function useFiles(sources: Source[]): File[] {
  const open = useRef<File[]>([]);
  const [files, setFiles] = useState<File[]>([]);
  useEffect(() => {
    let started = 0;
    for (const source of sources) {
      if (open.current.some(({ task }) => task === source.task)) continue;
      for (const stream of STREAMS) {
        const tail = new Tail(withQuery(taskUrl(source.task, stream), { rotated: true }));
        const pollMs = Math.max(1000, POLL_MS_PER_TASK * sources.length);
        setTimeout(() => void tail.run(pollMs), START_MS_PER_FILE * started++);
        open.current.push({ ...source, stream, tail });
      }
    }
    const dropped = open.current
      .filter((file) => !sources.some(({ task }) => task === file.task))
      .slice(0, -MAX_ENDED * STREAMS.length);
    for (const { tail } of dropped) tail.stop();
    open.current = open.current.filter((file) => !dropped.includes(file));
  }, [sources]);
  useEffect(() => {
    let seen: unknown[] = [];
    const timer = setInterval(() => {
      const states = open.current.map(({ tail }) => tail.state.value);
      const now = states.flatMap(({ pieces, error }) => [pieces, error?.message]);
      if (now.some((part, i) => part !== seen[i])) setFiles([...open.current]);
      seen = now;
    }, RENDER_MS);
    return () => {
      clearInterval(timer);
      for (const { tail } of open.current) tail.stop();
    };
  }, []);
  return files;
}

function linesOf(file: File): Line[] {
  const lines: Line[] = [];
  for (const { text, arrived } of file.tail.state.value.pieces ?? []) {
    const continued = (lines.pop()?.text ?? "") + text;
    for (const line of continued.replace(COLOR_CODES, "").split("\n")) {
      lines.push({ file, text: line, arrived });
    }
  }
  return lines.at(-1)?.text ? lines : lines.slice(0, -1);
}

function hasEarlier({ tail }: File): boolean {
  const { pieces, first = 0 } = tail.state.value;
  return (pieces?.[0]?.begin ?? 0) > first;
}

/** The labels line up, and each app's have a colour of their own. */
function labelStyles(files: File[]): (file: File) => Record<string, string> {
  const apps = [...new Set(files.map(({ task }) => format.appOfTask(task)))];
  const minWidth = `${Math.max(0, ...files.map(({ label }) => label.length))}ch`;
  return ({ task }) => ({
    minWidth,
    color: `hsl(${200 + 137 * apps.indexOf(format.appOfTask(task))} 60% 72%)`,
  });
}

function Row({
  line,
  pattern,
  style,
}: {
  line: Line;
  pattern?: RegExp;
  style: Record<string, string>;
}) {
  const { file, text, arrived } = line;
  const parts = pattern ? text.split(pattern) : [text];
  return (
    <div class={file.stream}>
      {file.label && (
        <span class="origin" style={style}>
          {file.label}
        </span>
      )}
      <span>{parts.map((part, i) => (i % 2 ? <mark>{part}</mark> : part))}</span>
      {arrived && <time title="When this page received the line">{clock.format(arrived)}</time>}
    </div>
  );
}

function Errors({ files }: { files: File[] }) {
  const messages = files.flatMap(({ label, tail }) => {
    const { error } = tail.state.value;
    return error ? [label ? `${label}: ${error.message}` : error.message] : [];
  });
  return [...new Set(messages)].map((message) => <p class="padded error">{message}</p>);
}

export function MergedOutput({ sources, children }: Children & { sources: Source[] }) {
  const [stream, setStream] = useParam("output", "both");
  const [search, setSearch] = useParam("q");
  const [following, setFollowing] = useState(true);
  const [limit, setLimit] = useState(PAGE_LINES);
  const files = useFiles(sources);
  for (const { tail } of files) tail.following = following;
  const pattern = useMemo(
    () => (search ? new RegExp(`(${search.replace(/[^\w\s]/g, "\\$&")})`, "i") : undefined),
    [search],
  );
  const [lines, total] = useMemo(() => {
    const lists = files
      .filter((file) => stream === "both" || file.stream === stream)
      .map((file) => linesOf(file).filter(({ text }) => !pattern || pattern.test(text)))
      .filter((list) => list.length > 0);
    // Each file has a share, so a busy one hides no other.
    const kept = lists.flatMap((list) => list.slice(-Math.ceil(limit / lists.length)));
    return [kept.sort((a, b) => (a.arrived ?? 0) - (b.arrived ?? 0)), lists.flat().length];
  }, [files, stream, pattern, limit]);
  const view = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (following) view.current?.scrollTo(0, view.current.scrollHeight);
  }, [lines, following]);
  const onScroll = ({ currentTarget: element }: { currentTarget: HTMLElement }) => {
    if (element.scrollHeight - element.scrollTop > element.clientHeight + 8) setFollowing(false);
  };
  const styleOf = labelStyles(files);
  const partial = files.filter(hasEarlier);
  const unread = files.filter(({ tail }) => !tail.state.value.pieces && !tail.state.value.error);
  const loadEarlier = () => {
    setFollowing(false);
    setLimit(limit + PAGE_LINES);
    for (const { tail } of partial) void tail.loadEarlier();
  };
  const tools = (
    <>
      {children}
      <Tabs label="Output" tabs={TABS} value={stream} onChange={setStream} />
      <span class="count">{format.plural(total, "line")}</span>
      {(partial.length > 0 || lines.length < total) && (
        <Button kind="small" onClick={loadEarlier}>
          Load earlier
        </Button>
      )}
      <Search label="Search the output" value={search} onChange={setSearch} />
      <label class="checkbox">
        <input type="checkbox" checked={following} onChange={() => setFollowing(!following)} />
        Follow
      </label>
    </>
  );
  return (
    <Card tools={tools}>
      <Errors files={files} />
      {search && unread.length > 0 && (
        <p class="padded muted">Still reading {format.plural(unread.length, "file")}.</p>
      )}
      {search && partial.length > 0 && (
        <p class="padded muted">Earlier output is not searched until you load it.</p>
      )}
      {lines.length > 0 ? (
        <div ref={view} class="output merged" tabIndex={0} aria-label="Content" onScroll={onScroll}>
          {lines.map((line) => (
            <Row line={line} pattern={pattern} style={styleOf(line.file)} />
          ))}
        </div>
      ) : (files.length === 0 || unread.length > 0) && sources.length > 0 ? (
        <Pending />
      ) : (
        <Empty title={search ? "No line matches" : "No output"}>
          New output appears here as it is written.
        </Empty>
      )}
    </Card>
  );
}
