import { render } from "preact";
import { follow } from "../lib/events";
import { setApiRoot } from "../lib/http";
import { useLive } from "../lib/live";
import { useRoute } from "../lib/route";
import { EventsPage } from "../ui/events";
import { NotFound, Notice } from "../ui/parts";
import { clusterUis, Shell } from "../ui/shell";
import { Deployment, useInfo } from "./api";
import { AppPage } from "./app";
import { AppsPage } from "./apps";
import { Outcomes } from "./changes";
import { DeploymentsPage } from "./deployments";
import { EditPage, NewAppPage } from "./edit";
import { VolumesPage } from "./volumes_page";
import "./marathon.css";

const EVENTS = [
  "app_terminated_event",
  "deployment_failed",
  "deployment_step_success",
  "deployment_success",
  "group_change_success",
  "health_status_changed_event",
  "instance_changed_event",
  "quorate_app_suspended_event",
  "scheduler_disconnected_event",
  "scheduler_registered_event",
  "scheduler_reregistered_event",
];

function Content() {
  const [section = "apps", id, part] = useRoute().path;
  if (section === "deployments") return <DeploymentsPage />;
  if (section === "volumes") return <VolumesPage />;
  if (section === "events") return <EventsPage task={id} />;
  if (section === "new") return <NewAppPage />;
  if (section !== "apps") return <NotFound />;
  if (id === undefined) return <AppsPage />;
  const absolute = id.replace(/^\/?/, "/");
  return part === "edit" ? <EditPage id={absolute} /> : <AppPage id={absolute} />;
}

function App() {
  const { info, masterUrl } = useInfo();
  const deployments = useLive<Deployment[]>("v2/deployments", { gap: 1000 }).data;
  return (
    <Shell
      product="Marathon"
      cluster={info?.name === "marathon" ? undefined : info?.name}
      otherUis={clusterUis(masterUrl, "Chronos")}
      sections={[
        { path: "apps", label: "Apps", icon: "apps" },
        {
          path: "deployments",
          label: "Deployments",
          icon: "deployments",
          count: deployments?.length,
        },
        { path: "volumes", label: "Volumes", icon: "volumes" },
        { path: "events", label: "Events", icon: "tasks" },
      ]}
    >
      {info && !info.marathon_config.mesos_leader_ui_url && (
        <Notice tone="warn" title="Marathon is not connected to a master">
          <p>The instances are shown as they were last known. If this lasts, check the masters.</p>
        </Notice>
      )}
      <Outcomes />
      <Content />
    </Shell>
  );
}

setApiRoot("../");
void follow(`v2/events?${EVENTS.map((type) => `event_type=${type}`).join("&")}`, 25_000);
render(<App />, document.body);
