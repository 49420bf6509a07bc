import * as format from "../lib/format";
import { webUrl, withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { fieldError } from "../lib/refusal";
import { acl } from "../lib/rights";
import { href } from "../lib/route";
import { ask, Button } from "../ui/actions";
import { Input } from "../ui/fields";
import { Icon } from "../ui/icons";
import { Card, Empty, Facts, Meter, Page, Status, tags, Time, When } from "../ui/parts";
import { Clipped, Column, RemotePage, RemoteTable } from "../ui/table";
import { call, FrameworkRow, Labels, labelTexts, links, RESOURCE_NAMES } from "./api";
import { amountColumn } from "./resources";
import { TaskTable } from "./tasks";
import { Why } from "./why";

interface Framework {
  id: string;
  state: string;
  since?: number;
  roles: string[];
  info: {
    name: string;
    user: string;
    principal?: string;
    hostname?: string;
    webui_url?: string;
    checkpoint?: boolean;
    failover_timeout?: number;
    labels?: Labels;
  };
}

const COLUMNS: Column<FrameworkRow>[] = [
  {
    key: "name",
    title: "Framework",
    cell: (row) => <Clipped text={row.name || row.id} href={links.framework(row.id)} />,
  },
  { key: "state", title: "State", width: 8.5, cell: (row) => <Status state={row.state} /> },
  { key: "roles", title: "Roles", minor: true, cell: (row) => <Clipped text={row.roles} /> },
  {
    key: "share",
    title: "Dominant share",
    width: 10,
    minor: true,
    cell: ({ share }) => (
      <span class="gauge">
        <Meter total={1} segments={[{ kind: "used", value: share }]} label="Dominant share" />
        {format.percent(share)}
      </span>
    ),
  },
  {
    key: "tasks",
    title: "Tasks",
    width: 5,
    numeric: true,
    cell: (row) => format.number(row.tasks),
  },
  amountColumn("cpus"),
  amountColumn("mem"),
  {
    key: "offers",
    title: "Offers",
    width: 5,
    numeric: true,
    minor: true,
    cell: (row) => row.offers,
  },
  {
    key: "since",
    title: "Since",
    width: 7.5,
    numeric: true,
    minor: true,
    cell: (row) => <Time at={row.since} />,
  },
];

export function FrameworksPage() {
  return (
    <Page title="Frameworks">
      <RemoteTable
        title="Frameworks"
        source="ui/frameworks"
        columns={COLUMNS}
        sort="-tasks"
        facet={{ key: "state", initial: "all", always: ["active"] }}
        empty={
          <Empty title="No framework has subscribed">
            Start <code>marathon</code> for services or <code>chronos</code> for scheduled jobs.
          </Empty>
        }
      />
    </Page>
  );
}

function askToTearDown({ id, info }: Framework): void {
  ask({
    title: `Tear down ${info.name}?`,
    body: (
      <>
        <p>All of its tasks are killed, and it can never subscribe with this ID again.</p>
        <Input name="name" label="Type the framework's name to confirm" />
      </>
    ),
    verb: "Tear down",
    danger: true,
    done: `Tore down ${info.name}`,
    run: async (input) => {
      if (input("name") !== info.name) throw fieldError("name", "The name does not match.");
      await call("TEARDOWN", { framework_id: { value: id } });
    },
  });
}

function FrameworkFacts({ framework }: { framework: Framework }) {
  const { id, info } = framework;
  const row = useLive<RemotePage<FrameworkRow>>(withQuery("ui/frameworks", { id })).data?.rows[0];
  const used = RESOURCE_NAMES.flatMap((name) =>
    row?.[name] ? `${name} ${format.amount(name, row[name])}` : [],
  );
  return (
    <Card title="Details">
      <Facts
        items={[
          ["Roles", tags(framework.roles)],
          ["In use", tags(used)],
          [framework.state === "completed" ? "Ended" : "Subscribed", <Time at={framework.since} />],
          ["User", info.user],
          ["Principal", info.principal],
          ["Host", info.hostname],
          ["Failover timeout", format.duration(info.failover_timeout ?? 0)],
          ["Checkpointing", info.checkpoint ? "On" : "Off"],
          ["Labels", tags(labelTexts(info.labels))],
          ["ID", <code>{id}</code>],
        ]}
      />
    </Card>
  );
}

export function FrameworkPage({ id }: { id: string }) {
  const loaded = useLive<Framework>(withQuery("ui/framework", { id }));
  const framework = loaded.data;
  const url = webUrl(framework?.info.webui_url);
  const actions = framework && framework.state !== "completed" && (
    <>
      {url && (
        <a class="button" href={url}>
          <Icon name="external" /> Open its UI
        </a>
      )}
      <Button
        kind="danger"
        needs={acl("teardown_frameworks")}
        onClick={() => askToTearDown(framework)}
      >
        Tear down
      </Button>
    </>
  );
  return (
    <Page
      title={framework?.info.name || id}
      crumbs={[{ label: "Frameworks", href: href(["frameworks"]) }]}
      status={framework && <Status state={framework.state} />}
      actions={actions}
    >
      <When loaded={loaded}>
        {(data) => (
          <>
            <div class="columns">
              <FrameworkFacts framework={data} />
              {data.state !== "completed" && <Why framework={id} />}
            </div>
            <TaskTable
              title="Tasks"
              where={{ framework_id: id }}
              maxRows={12}
              empty={
                <Empty title="No tasks">Tasks that this framework launches appear here.</Empty>
              }
            />
          </>
        )}
      </When>
    </Page>
  );
}
