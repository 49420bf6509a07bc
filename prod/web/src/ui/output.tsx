/** A task's output, read through the framework that launched it. */

import { withQuery } from "../lib/http";
import { useParam } from "../lib/route";
import { FileViewer } from "./file";
import { Children, Tabs } from "./parts";

const STREAMS = ["stdout", "stderr"].map((value) => ({ value, label: value }));

export function taskUrl(task: string, part: string): string {
  const program = task.startsWith("ct:") ? "chronos" : "marathon";
  return `${program}/quorate/tasks/${encodeURIComponent(task)}/${part}`;
}

export function TaskOutput({ task, children }: Children & { task: string }) {
  const [stream, setStream] = useParam("output", "stdout");
  const source = withQuery(taskUrl(task, stream === "stderr" ? stream : "stdout"), {
    rotated: true,
  });
  const heading = (
    <>
      {children}
      <Tabs label="Output" tabs={STREAMS} value={stream} onChange={setStream} />
    </>
  );
  return <FileViewer key={source} source={source} heading={heading} />;
}
