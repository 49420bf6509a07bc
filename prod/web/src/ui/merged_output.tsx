/** The stdout and stderr of several tasks in one view, merged by the times of their lines. */

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { LogLine, LogQuery, LogStream } from "../lib/log_stream";
import { useParam } from "../lib/route";
import { Button } from "./actions";
import { COLOR_CODES } from "./file";
import { Card, Children, Empty, Pending, Search, Seen, Tabs } from "./parts";

export interface Source {
  task: string;
  label: string;
  host?: string;
  ended?: boolean;
}

interface File extends Source {
  stream: string;
  log: LogStream;
}

interface Line extends LogLine {
  file: File;
}

const STREAMS = ["stdout", "stderr"];
const TABS = ["both", ...STREAMS].map((value) => ({ value, label: value }));
const PAGE_LINES = 1000;
/** The output of this many tasks stays in the view after they have left its sources. */
const MAX_DROPPED = 5;
const MAX_LABEL_CHARACTERS = 24;
const POLL_MS_PER_TASK = 250;
/** Spreads the requests of a large app, because the server limits those that wait. */
const START_MS_PER_FILE = 20;
const RENDER_MS = 300;
const TYPING_MS = 300;
const day = new Intl.DateTimeFormat(undefined, { dateStyle: "full" });
const clock = new Intl.DateTimeFormat(undefined, { timeStyle: "medium", hourCycle: "h23" });

export function taskUrl(task: string, part: string): string {
  const program = task.startsWith("ct:") ? "chronos" : "marathon";
  return `${program}/quorate/tasks/${encodeURIComponent(task)}/${part}`;
}

/** The URL's "since" or "until", in Unix milliseconds. */
export function useMoment(name: "since" | "until"): number | undefined {
  const time = Number(useParam(name)[0]);
  return time > 0 && format.seconds(time / 1000) ? Math.floor(time) : undefined;
}

function MomentInput({ name }: { name: "since" | "until" }) {
  const [, set] = useParam(name);
  const time = useMoment(name);
  const [initial] = useState(
    time && new Date(time - new Date(time).getTimezoneOffset() * 60_000).toISOString().slice(0, 16),
  );
  return (
    <label class="moment">
      {format.sentence(name)}
      <input
        type="datetime-local"
        defaultValue={initial || ""}
        onInput={(event) => set(String(Date.parse(event.currentTarget.value) || ""))}
      />
    </label>
  );
}

function useSettled(text: string): string {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(text), TYPING_MS);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}

/** Returns a new array when the content of a file has changed. */
function useFiles(sources: Source[], query: LogQuery): File[] {
  const open = useRef<File[]>([]);
  const [files, setFiles] = useState<File[]>([]);
  useEffect(() => {
    let seen: unknown[] = [];
    const timer = setInterval(() => {
      const now = open.current.flatMap(({ log }) => [log.lines, log.error?.message]);
      if (now.length !== seen.length || now.some((part, i) => part !== seen[i])) {
        setFiles([...open.current]);
      }
      seen = now;
    }, RENDER_MS);
    return () => {
      clearInterval(timer);
      for (const { log } of open.current.splice(0)) log.stop();
    };
  }, [query]);
  useEffect(() => {
    let started = 0;
    const running = sources.filter(({ ended }) => !ended).length;
    for (const source of sources) {
      if (open.current.some(({ task }) => task === source.task)) continue;
      for (const stream of STREAMS) {
        const log = new LogStream(taskUrl(source.task, stream), query);
        const pollMs = Math.max(1000, POLL_MS_PER_TASK * running);
        setTimeout(() => void log.run(pollMs), START_MS_PER_FILE * started++);
        open.current.push({ ...source, stream, log });
      }
    }
    const byTask = new Map(sources.map((source) => [source.task, source]));
    for (const { task, log } of open.current) log.ended ||= !!byTask.get(task)?.ended;
    const dropped = open.current
      .filter(({ task }) => !byTask.has(task))
      .slice(0, -MAX_DROPPED * STREAMS.length);
    for (const { log } of dropped) log.stop();
    open.current = open.current.filter((file) => !dropped.includes(file));
  }, [sources, query]);
  return files;
}

/** With the flag "u", it ignores the case of all letters, as the hosts do. */
const patternOf = (search: string) =>
  search ? new RegExp(`(${search.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&")})`, "iu") : undefined;

/**
 * The first or the last lines of all files. Each file holds that many of its own, so none is
 * missing between them.
 */
function merge(
  files: File[],
  { since, search, limit }: LogQuery,
): { lines: Line[]; partial: boolean } {
  // The files are those of the previous search until the hosts have answered.
  const pattern = patternOf(search);
  const all = files
    .flatMap((file) => (file.log.lines ?? []).map((line) => ({ ...line, file })))
    .filter(({ text }) => pattern?.test(text) ?? true);
  all.sort((a, b) => a.time - b.time);
  return {
    lines: since ? all.slice(0, limit) : all.slice(-limit),
    partial: all.length > limit || files.some(({ log }) => log.truncated),
  };
}

/** The labels line up, and each app's have a colour of their own. */
function labelStyles(files: File[]): (file: File) => Record<string, string> {
  const apps = [...new Set(files.map(({ task }) => format.appOfTask(task)))];
  const longest = Math.max(0, ...files.map(({ label }) => label.length));
  return ({ task }) => ({
    width: `${Math.min(longest, MAX_LABEL_CHARACTERS)}ch`,
    color: `hsl(${200 + 137 * apps.indexOf(format.appOfTask(task))} 60% 72%)`,
  });
}

const originOf = ({ label, host }: Source) => (host ? `${label} on ${hostName(host)}` : label);

function Row(props: {
  line: Line;
  before?: Line;
  pattern?: RegExp;
  style: Record<string, string>;
}) {
  const { file, time, estimated } = props.line;
  const text = props.line.text.replace(COLOR_CODES, "");
  const parts = props.pattern ? text.split(props.pattern) : [text];
  const isNewDay = time > 0 && day.format(time) !== day.format(props.before?.time ?? 0);
  return (
    <>
      {isNewDay && <h3>{day.format(time)}</h3>}
      <div class={file.stream}>
        <time
          dateTime={new Date(time).toISOString()}
          title={estimated ? "This file has no times; this is its last change" : undefined}
        >
          {time > 0 && `${estimated ? "~" : ""}${clock.format(time)}`}
        </time>
        {file.label && (
          <span class="origin" style={props.style} title={originOf(file)}>
            {file.label}
          </span>
        )}
        <span>{parts.map((part, i) => (i % 2 ? <mark>{part}</mark> : part))}</span>
      </div>
    </>
  );
}

/** The files of tasks that have ended are deleted in time, which is no news among many. */
function Errors({ files }: { files: File[] }) {
  const messages = files.flatMap((file) => {
    const { error, ended } = file.log;
    if (!error || (ended && !error.transient && files.length > STREAMS.length)) return [];
    return file.label ? `${originOf(file)}: ${error.message}` : error.message;
  });
  return [...new Set(messages)].map((message) => <p class="padded error">{message}</p>);
}

export function MergedOutput({ sources, children }: Children & { sources: Source[] }) {
  const [stream, setStream] = useParam("output", "both");
  const [typed, setTyped] = useParam("q");
  const [search, since, until] = [useSettled(typed), useMoment("since"), useMoment("until")];
  const [following, setFollowing] = useState(true);
  const [limit, setLimit] = useState(PAGE_LINES);
  const query = useMemo(() => ({ since, until, search, limit }), [since, until, search, limit]);
  const files = useFiles(sources, query);
  for (const { log } of files) log.following = following;
  const pattern = patternOf(search);
  // The streams change between renders, so what is unread must be of the lines' moment.
  const { lines, partial, unread } = useMemo(() => {
    const chosen = files.filter((file) => stream === "both" || file.stream === stream);
    return { ...merge(chosen, query), unread: files.filter(({ log }) => !log.lines && !log.error) };
  }, [files, stream, query]);
  const view = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (following && !since) view.current?.scrollTo(0, view.current.scrollHeight);
  }, [lines, following, since]);
  const onScroll = ({ currentTarget: element }: { currentTarget: HTMLElement }) => {
    const isAbove = element.scrollHeight - element.scrollTop > element.clientHeight + 8;
    if (isAbove && !since) setFollowing(false);
  };
  const styleOf = labelStyles(files);
  const loadMore = () => {
    setFollowing(!!since);
    setLimit(limit + PAGE_LINES);
  };
  const tools = (
    <>
      {children}
      <Tabs label="Output" tabs={TABS} value={stream} onChange={setStream} />
      <span class="count">{format.plural(lines.length, "line")}</span>
      {partial && (
        <Button kind="small" onClick={loadMore}>
          {since ? "Load later" : "Load earlier"}
        </Button>
      )}
      <Search label="Search the output" value={typed} onChange={setTyped} />
      <div class="line period">
        <MomentInput name="since" />
        <MomentInput name="until" />
        <label class="checkbox">
          <input type="checkbox" checked={following} onChange={() => setFollowing(!following)} />
          Follow
        </label>
      </div>
    </>
  );
  return (
    <Card tools={tools}>
      <Errors files={files} />
      {lines.length > 0 && unread.length > 0 && (
        <p class="padded muted">Still reading {[...new Set(unread.map(originOf))].join(", ")}.</p>
      )}
      {lines.length > 0 ? (
        <div ref={view} class="output merged" tabIndex={0} aria-label="Content" onScroll={onScroll}>
          {lines.map((line, i) => (
            <Row line={line} before={lines[i - 1]} pattern={pattern} style={styleOf(line.file)} />
          ))}
        </div>
      ) : (files.length === 0 || unread.length > 0) && sources.length > 0 ? (
        <Pending />
      ) : (
        <Seen doubt={files.find(({ log }) => log.error)?.log.error}>
          <Empty title={search || since || until ? "No line matches" : "No output"}>
            New output appears here as it is written.
          </Empty>
        </Seen>
      )}
    </Card>
  );
}
