/** A terminal in one of an app's containers, with the rights and the audit of `mesos exec`. */

import { FitAddon } from "@xterm/addon-fit";
import { Terminal as Xterm } from "@xterm/xterm";
import "@xterm/xterm/css/xterm.css";
import { useContext, useEffect, useRef, useState } from "preact/hooks";
import { toError } from "../lib/http";
import { useParam } from "../lib/route";
import { redirectInlineStyles } from "../lib/strict_styles";
import { bytesOf, TerminalSession } from "../lib/terminal";
import { splitWords } from "../lib/words";
import { Button } from "../ui/actions";
import { Blank, Card, Pending, Sight } from "../ui/parts";
import { Kind } from "./api";
import { useTasks } from "./tasks";

const SHELL = ["/bin/sh", "-c", "command -v bash >/dev/null && exec bash; exec sh"];

interface Launch {
  task: string;
  command: string[];
}

function Screen({ launch }: { launch: Launch }) {
  const element = useRef<HTMLDivElement>(null);
  const [end, setEnd] = useState<string>();
  useEffect(() => {
    const parent = element.current;
    if (!parent) return;
    const { fontFamily, backgroundColor: background, color: foreground } = getComputedStyle(parent);
    const restoreStyles = redirectInlineStyles();
    const xterm = new Xterm({ fontFamily, fontSize: 13, theme: { background, foreground } });
    const fit = new FitAddon();
    xterm.loadAddon(fit);
    xterm.open(parent);
    fit.fit();
    xterm.focus();
    const session = new TerminalSession(xterm);
    xterm.onData((text) => session.send(new TextEncoder().encode(text)));
    xterm.onBinary((text) => session.send(bytesOf(text)));
    xterm.onResize(() => session.send());
    const observer = new ResizeObserver(() => fit.fit());
    observer.observe(parent);
    session
      .run(launch.task, launch.command)
      .then(
        (status) => setEnd(`The command has ended with status ${status}.`),
        (thrown) => setEnd(`The terminal has closed: ${toError(thrown).message}`),
      )
      .finally(() => session.close());
    return () => {
      observer.disconnect();
      session.close();
      xterm.dispose();
      restoreStyles();
    };
  }, [launch]);
  return (
    <>
      {end && (
        <p class="padded" role="status">
          {end}
        </p>
      )}
      <div class="console" role="group" aria-label="Terminal">
        <div ref={element} />
      </div>
    </>
  );
}

/** Only a click runs a command, so that no link can. */
export function Terminal({ kind, id }: { kind: Kind; id: string }) {
  const { data, error } = useTasks(kind, id);
  const [asked, choose] = useParam("task");
  const { doubt } = useContext(Sight);
  const [line, setLine] = useState("");
  const [launches, setLaunches] = useState<Launch[]>([]);
  const running = data?.filter(({ state }) => state === "TASK_RUNNING") ?? [];
  const launch = launches.at(-1);
  const task = (launch ?? running.find((row) => row.task === asked) ?? running[0])?.task;
  // A shell moves to the chosen instance. Another command might harm there, so it waits for Open.
  const switchTo = (next: string) => {
    choose(next);
    setLaunches(launch?.command === SHELL ? [...launches, { task: next, command: SHELL }] : []);
  };
  const words = splitWords(line);
  const tools = task && (
    <form
      class="line launch"
      onSubmit={(event) => {
        event.preventDefault();
        if (words) setLaunches([...launches, { task, command: words.length ? words : SHELL }]);
      }}
    >
      <select
        class="instance"
        aria-label="Instance"
        value={task}
        onChange={(event) => switchTo(event.currentTarget.value)}
      >
        {!running.some((row) => row.task === task) && (
          <option value={task}>An instance that has ended</option>
        )}
        {running.map((row) => (
          <option value={row.task}>{`${row.name} on ${row.address}`}</option>
        ))}
      </select>
      <input
        class="mono"
        aria-label="Command"
        placeholder="A shell, or another command"
        value={line}
        onInput={(event) => setLine(event.currentTarget.value)}
      />
      <button class="button primary" disabled={!!doubt}>
        Open
      </button>
      {launch && <Button onClick={() => setLaunches([])}>Close</Button>}
      {!words && <small class="error">A quote is not closed.</small>}
    </form>
  );
  return (
    <Card tools={tools}>
      {launch ? (
        <Screen key={launches.length} launch={launch} />
      ) : !data ? (
        <Pending error={error} />
      ) : (
        <Blank title={task ? "Open a terminal in the container" : "No instance is running"}>
          The audit log records who opens one. Leaving this tab ends its command.
        </Blank>
      )}
    </Card>
  );
}
