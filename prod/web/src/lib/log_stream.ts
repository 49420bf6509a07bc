/** Reads the timed lines of one stream of one task. The task's host does the filtering. */

import { sleep } from "./events";
import { get, HttpError, Params, toError, withQuery } from "./http";

export interface LogLine {
  /** Unix milliseconds. */
  time: number;
  text: string;
  /** The time is only that of the file's last change. */
  estimated?: boolean;
}

export interface LogQuery {
  /** With it, the first `limit` lines from then on are read, and otherwise the last ones. */
  since?: number;
  until?: number;
  search: string;
  limit: number;
}

interface Answer {
  lines: { time: number; data: string; estimated?: boolean }[];
  offset: number;
  next: number;
  more: boolean;
  tail: number;
  begin: number;
  end: number;
}

const READ_BYTES = 256 * 1024;
/** A follower that has fallen further behind skips to the end. */
const MAX_BACKLOG_BYTES = 4 * READ_BYTES;

export class LogStream {
  /** Undefined until the first read. Each change makes a new array. */
  lines?: LogLine[];
  /** Whether more lines match than the limit allows. */
  truncated = false;
  error?: HttpError;
  /** While false, nothing is appended, so the reader's place stays put. */
  following = true;
  /** Once it is set, one more read suffices. */
  ended = false;
  private next?: number;
  private isLineOpen = false;
  private stopped = false;

  constructor(
    private readonly source: string,
    private readonly query: LogQuery,
  ) {}

  async run(pollMs: number): Promise<void> {
    for (; !this.stopped; await sleep(pollMs)) {
      if (document.hidden || (this.lines && !this.following)) continue;
      const isLast = this.ended;
      try {
        await this.read();
        this.error = undefined;
      } catch (thrown) {
        this.error = toError(thrown);
      }
      // After 401, another attempt would ask for the password again.
      if (this.error?.status === 401 || (isLast && !this.error?.transient)) return;
      if (this.truncated && this.query.since !== undefined) return;
    }
  }

  stop(): void {
    this.stopped = true;
  }

  private async read(): Promise<void> {
    const { since, until, search, limit } = this.query;
    // A search needs whole lines, while a prompt should be seen without its line end.
    const filter = { lines: true, since, until, search, whole: !!search && !this.ended };
    let [offset, isLineOpen] = [this.next, this.isLineOpen && this.next !== undefined];
    let tail = offset === undefined && since === undefined ? limit + 1 : undefined;
    let lines = offset === undefined ? [] : (this.lines ?? []);
    for (let more = true; more && !this.stopped; ) {
      const answer = await this.request<Answer>({ ...filter, offset, tail, length: READ_BYTES });
      if (this.next !== undefined && !since && !until && !search) {
        if (answer.end - answer.next > MAX_BACKLOG_BYTES) return void (this.next = undefined);
      }
      if (answer.lines.length > 0) lines = [...lines];
      for (const { time, data, estimated } of answer.lines) {
        const open = isLineOpen ? lines.pop() : undefined;
        isLineOpen = !data.endsWith("\n");
        const texts = ((open?.text ?? "") + data).replace(/\n$/, "").split("\n");
        for (const text of texts) lines.push({ time, text, estimated });
      }
      [offset, tail] = [answer.next, answer.tail || undefined];
      more = !!tail || (answer.more && (since === undefined || lines.length <= limit));
    }
    this.truncated ||= lines.length > limit;
    if (lines.length > limit) lines = since ? lines.slice(0, limit) : lines.slice(-limit);
    [this.lines, this.next, this.isLineOpen] = [lines, offset, isLineOpen];
  }

  private request<T>(params: Params): Promise<T> {
    return get<T>(withQuery(this.source, { rotated: true, ...params }));
  }
}
