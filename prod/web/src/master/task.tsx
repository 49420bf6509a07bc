import * as format from "../lib/format";
import { hostName } from "../lib/hosts";
import { withQuery } from "../lib/http";
import { Loaded, useLive } from "../lib/live";
import { href, useParam } from "../lib/route";
import { Icon } from "../ui/icons";
import { Card, Crumb, Facts, Page, Status, Tabs, tags, Time, When } from "../ui/parts";
import { fileUrls, Id, Labels, labelTexts, links, onAgent, Resource } from "./api";
import { FileViewer } from "../ui/file";
import { valueText } from "./resources";
import { Browser, Entry } from "./sandbox";
import { TaskStatus } from "./tasks";

interface Update {
  state: string;
  timestamp?: number;
  message?: string;
  reason?: string;
  healthy?: boolean;
  container_status?: { network_infos?: { ip_addresses?: { ip_address?: string }[] }[] };
}

interface Task {
  name: string;
  task_id: Id;
  framework_id: Id;
  agent_id: Id;
  executor_id?: Id;
  state: string;
  user?: string;
  resources?: Resource[];
  statuses?: Update[];
  labels?: Labels;
  container?: { docker?: { image: string }; mesos?: { image?: { docker?: { name: string } } } };
}

interface Detail {
  framework: string;
  hostname: string;
  role: string;
  task: Task;
}

interface Props {
  framework: string;
  id: string;
}

function useTask({ framework, id }: Props): Loaded<Detail> {
  return useLive(withQuery("ui/task", { framework_id: framework, id }));
}

/** The task's directory. In a task group, it is below the executor's. */
function useSandbox(task: Task | undefined): string | undefined {
  const executor = task && (task.executor_id ?? task.task_id).value;
  const root = task && `/frameworks/${task.framework_id.value}/executors/${executor}/runs/latest`;
  const own = `${root}/tasks/${task?.task_id.value}`;
  const mayHaveOwn = task && executor !== task.task_id.value;
  const probe = useLive<Entry[]>(
    mayHaveOwn ? onAgent(task.agent_id.value, "files/browse", { path: own }) : undefined,
    { gap: 2000 },
  );
  if (probe.data) return own;
  return !mayHaveOwn || probe.error ? root : undefined;
}

function crumbsOf(props: Props, detail: Detail | undefined): Crumb[] {
  const framework = {
    label: detail?.framework ?? "Framework",
    href: links.framework(props.framework),
  };
  return [{ label: "Tasks", href: href(["tasks"]) }, framework];
}

function StatusHistory({ statuses }: { statuses: Update[] }) {
  return (
    <Card title="Status history">
      <ol class="list">
        {statuses.length === 0 && <li class="muted">The agent has not reported a status yet.</li>}
        {[...statuses].reverse().map((update) => (
          <li>
            <div class="line">
              <Status state={update.state} past />
              {update.healthy !== undefined && (
                <Status state={update.healthy ? "healthy" : "unhealthy"} past />
              )}
              {update.reason && format.sentence(update.reason)}
              <span class="actions muted">{format.date(update.timestamp)}</span>
            </div>
            {update.message && <p class="muted">{update.message}</p>}
          </li>
        ))}
      </ol>
    </Card>
  );
}

function TaskFacts({ detail }: { detail: Detail }) {
  const { task } = detail;
  const { statuses = [], container } = task;
  const addresses = statuses
    .flatMap((update) => update.container_status?.network_infos ?? [])
    .flatMap((network) => network.ip_addresses ?? [])
    .flatMap((address) => address.ip_address ?? []);
  const agent = task.agent_id.value;
  return (
    <Card title="Details">
      <Facts
        items={[
          ["Agent", <a href={links.agent(agent)}>{hostName(detail.hostname) || agent}</a>],
          ["Started", <Time at={statuses[0]?.timestamp} />],
          ["Resources", tags((task.resources ?? []).map((r) => `${r.name} ${valueText(r)}`))],
          ["Role", detail.role],
          ["User", task.user],
          ["Image", container?.docker?.image ?? container?.mesos?.image?.docker?.name],
          ["IP addresses", tags([...new Set(addresses)])],
          ["Labels", tags(labelTexts(task.labels))],
          ["ID", <code>{task.task_id.value}</code>],
        ]}
      />
    </Card>
  );
}

export function TaskPage(props: Props) {
  const loaded = useTask(props);
  const task = loaded.data?.task;
  const sandbox = useSandbox(task);
  const [file, setFile] = useParam("output", "stdout");
  const files = ["stdout", "stderr"].map((value) => ({ value, label: value }));
  const unhealthy = task?.statuses?.at(-1)?.healthy === false;
  return (
    <Page
      title={format.taskName(props.id, task?.name)}
      crumbs={crumbsOf(props, loaded.data)}
      status={task && <TaskStatus state={task.state} unhealthy={unhealthy} />}
      actions={
        task && (
          <a class="button" href={links.sandbox(props.framework, props.id)}>
            <Icon name="folder" /> Sandbox
          </a>
        )
      }
    >
      <When loaded={loaded}>
        {(detail) => (
          <>
            <div class="columns">
              <TaskFacts detail={detail} />
              <StatusHistory statuses={detail.task.statuses ?? []} />
            </div>
            {sandbox && (
              <FileViewer
                key={`${sandbox}/${file}`}
                {...fileUrls(detail.task.agent_id.value, `${sandbox}/${file}`)}
                heading={<Tabs label="Output" tabs={files} value={file} onChange={setFile} />}
              />
            )}
          </>
        )}
      </When>
    </Page>
  );
}

export function TaskSandboxPage(props: Props) {
  const loaded = useTask(props);
  const task = loaded.data?.task;
  const root = useSandbox(task);
  const parent = {
    label: format.taskName(props.id, task?.name),
    href: links.task(props.framework, props.id),
  };
  return (
    <Page
      title="Sandbox"
      crumbs={[...crumbsOf(props, loaded.data), parent]}
      status={task && <Status state={task.state} />}
    >
      <When loaded={loaded}>
        {(detail) => root && <Browser agent={detail.task.agent_id.value} root={root} />}
      </When>
    </Page>
  );
}
