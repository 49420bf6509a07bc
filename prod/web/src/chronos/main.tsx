import { render } from "preact";
import { follow } from "../lib/events";
import { useRoute } from "../lib/route";
import { EventsPage } from "../ui/events";
import { NotFound, Notice } from "../ui/parts";
import { clusterUis, Shell } from "../ui/shell";
import { API, useInfo } from "./api";
import "./chronos.css";
import { EditPage, NewJobPage } from "./edit";
import { GraphPage } from "./graph";
import { JobPage } from "./job";
import { JobsPage } from "./jobs";
import { OutputPage } from "./output";

function Content() {
  const [section = "jobs", name, part, task] = useRoute().path;
  if (section === "graph") return <GraphPage />;
  if (section === "events") return <EventsPage task={name} />;
  if (section === "new") return <NewJobPage />;
  if (section !== "jobs") return <NotFound />;
  if (name === undefined) return <JobsPage />;
  if (part === "output" && task) return <OutputPage name={name} task={task} />;
  return part === "edit" ? <EditPage name={name} /> : <JobPage name={name} />;
}

function App() {
  const info = useInfo();
  return (
    <Shell
      product="Chronos"
      cluster={info?.cluster}
      otherUis={clusterUis(info?.masterUrl, "Marathon")}
      sections={[
        { path: "jobs", label: "Jobs", icon: "clock" },
        { path: "graph", label: "Dependencies", icon: "graph" },
        { path: "events", label: "Events", icon: "tasks" },
      ]}
    >
      {info?.subscribed === false && (
        <Notice tone="warn" title="Chronos is not connected to a master">
          <p>Runs that become due wait until it is. If this lasts, check the masters.</p>
        </Notice>
      )}
      <Content />
    </Shell>
  );
}

void follow(`${API}/events`, 12_000);
render(<App />, document.body);
