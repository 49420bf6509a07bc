/**
 * Reads the end of a file on an agent, and what is appended to it. A log and its rotated files are
 * one stream, whose positions count from the first byte that was ever written.
 */

import { get, HttpError, Params, toError, withQuery } from "./http";
import { Store } from "./store";

/** The bytes from `begin` to `end`, as text. */
export interface Piece {
  begin: number;
  end: number;
  text: string;
  /** For text that was appended while following: when it was read, as by Date.now(). */
  arrived?: number;
}

export interface TailState {
  /** Consecutive. Undefined until the first read. */
  pieces?: Piece[];
  /** The position of the oldest byte that the agent has kept. */
  first?: number;
  /** Of all that is kept. */
  size?: number;
  error?: HttpError;
}

const READ_BYTES = 64 * 1024;
/** While following, older text is dropped, and a larger backlog is skipped. */
const KEPT_BYTES = 512 * 1024;
const POLL_MS = 1000;

/** The agent sends one byte of text for each byte of the file, even an invalid one. */
function byteLength(text: string): number {
  return new TextEncoder().encode(text).length;
}

export class Tail {
  readonly state = new Store<TailState>({});
  /** While false, nothing is appended, so the reader's place stays put. */
  following = true;
  private stopped = false;

  /** `source` is a URL that takes an offset and a length, like an agent's `/files/read`. */
  constructor(private readonly source: string) {}

  async run(pollMs = POLL_MS): Promise<void> {
    while (!this.stopped) {
      if (!document.hidden) await this.guard(() => this.poll());
      // Another attempt would ask for the password again.
      if (this.state.value.error?.status === 401) return;
      await new Promise((resolve) => setTimeout(resolve, pollMs));
    }
  }

  stop(): void {
    this.stopped = true;
  }

  loadEarlier(): Promise<void> {
    return this.guard(async () => {
      const end = this.state.value.pieces?.[0]?.begin ?? 0;
      const piece = await this.readBefore(end, this.state.value.first ?? 0);
      const { pieces = [] } = this.state.value;
      const adjacent = pieces[0]?.begin === end && piece.end === end;
      if (adjacent) this.update({ pieces: [piece, ...pieces] });
    });
  }

  private async poll(): Promise<void> {
    const { offset: last, begin: first = 0 } = await this.request({ offset: -1 });
    const extent = { first, size: last - first };
    const end = this.state.value.pieces?.at(-1)?.end;
    // The file may also have been truncated.
    const restart = end === undefined || end > last || last - end > KEPT_BYTES;
    if (!this.following && end !== undefined) return this.update(extent);
    if (restart) return this.update({ ...extent, pieces: [await this.readBefore(last, first)] });
    for (let at = end; at < last && !this.stopped; ) {
      const piece = await this.read(at, Math.min(last, at + READ_BYTES));
      // Rotation may have deleted the bytes in between.
      const before = piece.begin === at ? (this.state.value.pieces ?? []) : [];
      if (piece.end <= at) break; // The file ends in an incomplete character.
      piece.arrived = Date.now();
      at = piece.end;
      this.update({ pieces: [...before.filter((old) => old.end > at - KEPT_BYTES), piece] });
    }
    this.update(extent);
  }

  private async read(begin: number, end: number): Promise<Piece> {
    const { offset, data } = await this.request({ offset: begin, length: end - begin });
    return { begin: offset, end: offset + byteLength(data), text: data };
  }

  /** The text that ends at `end`, from the start of a line if there is one. */
  private async readBefore(end: number, first: number): Promise<Piece> {
    const piece = await this.read(Math.max(first, end - READ_BYTES), end);
    const cut = piece.begin === first ? 0 : piece.text.slice(0, -1).indexOf("\n") + 1;
    const begin = piece.begin + byteLength(piece.text.slice(0, cut));
    return { begin, end: piece.end, text: piece.text.slice(cut) };
  }

  private request(range: Params): Promise<{ offset: number; data: string; begin?: number }> {
    return get(withQuery(this.source, range));
  }

  private async guard(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (thrown) {
      this.update({ error: toError(thrown) });
    }
  }

  private update(changes: TailState): void {
    this.state.set({ ...this.state.value, error: undefined, ...changes });
  }
}
