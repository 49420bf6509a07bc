/** A command on a terminal in a container. core/master/ui/terminals.h has the protocol. */

import { HttpError, open, toError, withQuery } from "./http";

export interface Screen {
  rows: number;
  cols: number;
  write(bytes: Uint8Array, done: () => void): void;
}

interface Message {
  id?: string;
  output?: string;
  exit?: number;
  error?: string;
}

const MAX_INPUT_BYTES = 32 * 1024;
/** The master sends a heartbeat every 20 seconds. */
const SILENCE_MS = 60_000;

export const bytesOf = (binary: string) => Uint8Array.from(binary, (char) => char.charCodeAt(0));

export class TerminalSession {
  private readonly abort = new AbortController();
  private id?: string;
  private unsent: number[] = [];
  private changed = false;
  private busy = false;

  constructor(private readonly screen: Screen) {}

  /** Resolves with the command's exit status. */
  async run(task: string, command: string[]): Promise<number> {
    const { signal } = this.abort;
    const target = withQuery("ui/terminal", { task_id: task, ...this.size() });
    const response = await open(target, { method: "POST", body: JSON.stringify(command), signal });
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    for (let rest = ""; ; ) {
      const watchdog = setTimeout(() => this.abort.abort(), SILENCE_MS);
      const piece = await reader?.read().catch(() => undefined);
      clearTimeout(watchdog);
      if (!piece || piece.done) break;
      const lines = (rest + piece.value).split("\n");
      rest = lines.pop() ?? "";
      for (const line of lines) {
        const { id, output, exit, error } = JSON.parse(line) as Message;
        if (error !== undefined) throw new Error(error);
        if (exit !== undefined) return exit;
        // Waiting for the screen holds back a command that writes faster.
        if (output)
          await new Promise<void>((done) => this.screen.write(bytesOf(atob(output)), done));
        if (id) this.id = id;
        if (id) void this.flush();
      }
    }
    const cause: unknown = signal.reason;
    throw cause instanceof HttpError ? cause : new Error("The connection was lost.");
  }

  /** Also sends the size of the screen. */
  send(bytes = new Uint8Array()): void {
    for (const byte of bytes) this.unsent.push(byte);
    this.changed = true;
    void this.flush();
  }

  /** Kills the command. */
  close(): void {
    this.abort.abort();
  }

  private size() {
    return { rows: this.screen.rows, columns: this.screen.cols };
  }

  /** One request at a time keeps the keys in order. */
  private async flush(): Promise<void> {
    if (this.busy || !this.id) return;
    this.busy = true;
    try {
      while (this.changed) {
        const body = Uint8Array.from(this.unsent.splice(0, MAX_INPUT_BYTES));
        this.changed = this.unsent.length > 0;
        const target = withQuery("ui/terminal/input", { id: this.id, ...this.size() });
        await open(target, { method: "POST", body, signal: this.abort.signal });
      }
      this.busy = false;
    } catch (thrown) {
      // After 410 the stream says how the command has ended. Otherwise keys were lost, and what
      // is typed next could mean something else.
      if (toError(thrown).status !== 410) this.abort.abort(thrown);
    }
  }
}
