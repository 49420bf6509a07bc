import { useState } from "preact/hooks";
import { askForOwnPassword } from "../app/login";
import * as format from "../lib/format";
import { open } from "../lib/http";
import { useLive } from "../lib/live";
import { fieldError } from "../lib/refusal";
import { ANYONE, clusterRight, overAll, useExtent, useMay } from "../lib/rights";
import { session } from "../lib/session";
import { useStore } from "../lib/store";
import { ask, Button } from "../ui/actions";
import { actions, text } from "../ui/columns";
import { Input, Select } from "../ui/fields";
import { Icon } from "../ui/icons";
import { Empty, Filtered, Page } from "../ui/parts";
import { Column, LocalTable } from "../ui/table";

interface User {
  name: string;
  right: string;
  teams: Record<string, string>;
  /** The cluster's own programs log in with this name. */
  service: boolean;
  removed: boolean;
}

interface Team {
  name: string;
  members: Record<string, string>;
  settings: { groups?: string[] };
}

const ADMINISTERS = overAll(clusterRight("administer"));
const CLUSTER_RIGHTS = ["none", "monitor", "read", "administer"];
const TEAM_RIGHTS = ["none", "read", "deploy", "administer"];

/** Returns the master's account of the change, which also says what it has left in place. */
async function change(method: string, list: string, name: string, body?: object): Promise<string> {
  // A URL cannot hold such a name.
  if (/^\.+$/.test(name.trim())) throw fieldError("name", "must have a letter or a digit");
  const response = await open(`ui/${list}/${encodeURIComponent(name.trim())}`, {
    method,
    headers: { "Content-Type": "application/json" },
    body: body ? JSON.stringify(body) : null,
  });
  return ((await response.json()) as { message: string }).message;
}

function Right(props: { name: string; label: string; rights: string[]; initial?: string }) {
  const [value, setValue] = useState(props.initial ?? "none");
  return (
    <Select
      {...props}
      value={value}
      onChange={setValue}
      options={props.rights.map((right) => [right, format.sentence(right)])}
    />
  );
}

function askToSave(teams: Team[], user?: User): void {
  const held = new Map(Object.entries(user?.teams ?? {}));
  ask({
    title: user ? `Edit ${user.name}` : "New user",
    body: (
      <>
        {!user && <Input name="name" label="Name" autocomplete="off" required />}
        <Input
          name="password"
          label="Password"
          type="password"
          autocomplete="new-password"
          required={!user}
          hint={user && "Leave it empty to keep it. A new one ends the user's sessions."}
        />
        <Right
          name="right"
          label="Right in the whole cluster"
          rights={CLUSTER_RIGHTS}
          initial={user?.right}
        />
        {teams.map(({ name }) => (
          <Right
            key={name}
            name={`team ${name}`}
            label={`Right in team ${name}`}
            rights={TEAM_RIGHTS}
            initial={held.get(name)}
          />
        ))}
      </>
    ),
    verb: "Save",
    done: "Saved the user",
    // Only what was edited is sent, so that another administrator's change stays.
    run: (input) => {
      const edited = teams
        .map(({ name }) => [name, input(`team ${name}`)] as const)
        .filter(([name, right]) => right !== (held.get(name) ?? "none"));
      return change(user ? "PUT" : "POST", "users", user?.name ?? input("name"), {
        password: input("password") || undefined,
        right: input("right") === (user?.right ?? "none") ? undefined : input("right"),
        teams: edited.length > 0 ? Object.fromEntries(edited) : undefined,
      });
    },
  });
}

function askToAddTeam(): void {
  // The confirmation holds only for the name that was refused.
  let refused = "";
  ask({
    title: "New team",
    body: (
      <Input
        name="name"
        label="Name"
        hint="The team owns the project and the secrets of this name."
        required
      />
    ),
    verb: "Save",
    done: "Added the team",
    run: (input, force) => {
      const name = input("name").trim();
      const confirmed = force && name === refused;
      refused = name;
      return change("POST", "teams", name, confirmed ? { "secrets+": [name] } : {});
    },
    forcible: (error) =>
      error.hasCode("takes-secrets")
        ? `${error.message.split(";")[0]}. Its members could read and replace it.`
        : undefined,
  });
}

const CONSEQUENCES = {
  users: "The user's sessions and tokens end at once. What the user has deployed keeps running.",
  teams:
    "Its members lose their rights in it, and its registry logins are deleted. Its apps, jobs, volumes and secrets stay.",
};

function Remove({ list, name }: { list: "users" | "teams"; name: string }) {
  const confirm = () =>
    ask({
      title: `Remove ${name}?`,
      body: <p>{CONSEQUENCES[list]}</p>,
      verb: "Remove",
      danger: true,
      done: `Removed ${name}`,
      run: () => change("DELETE", list, name),
    });
  return (
    <Button kind="small danger" needs={ADMINISTERS} onClick={confirm}>
      Remove
    </Button>
  );
}

const grants = (rights: Record<string, string>) =>
  Object.entries(rights)
    .map(([name, right]) => `${name} (${right})`)
    .join(", ");

const USERS: Column<User>[] = [
  text("Name", (user) => user.name),
  text("Cluster", (user) => (user.right === "none" ? "–" : format.sentence(user.right))),
  text("Teams", (user) => grants(user.teams), true),
];

const TEAMS: Column<Team>[] = [
  text("Name", (team) => team.name),
  text("Projects", (team) => team.settings.groups?.join(", ") ?? "", true),
  text("Members", (team) => grants(team.members)),
];

export function UsersPage() {
  const { principal } = useStore(session);
  const users = useLive<{ users: User[] }>("ui/users", { gap: 500 });
  const { data, error } = useLive<{ teams: Team[] }>("ui/teams", { gap: 500 });
  const teams = data?.teams ?? [];
  const administers = useMay(ADMINISTERS) && !!data;
  const ofUser = actions(10, (user: User) => (
    <>
      <Button kind="small" needs={ADMINISTERS} onClick={() => askToSave(teams, user)}>
        Edit
      </Button>
      {user.name !== principal && <Remove list="users" name={user.name} />}
    </>
  ));
  const ofTeam = actions(7, (team: Team) => <Remove list="teams" name={team.name} />);
  const buttons = (
    <>
      {principal && (
        <Button needs={ANYONE} onClick={() => askForOwnPassword(principal)}>
          Change my password
        </Button>
      )}
      {administers && (
        <Button needs={ADMINISTERS} onClick={askToAddTeam}>
          New team
        </Button>
      )}
      {administers && (
        <Button kind="primary" needs={ADMINISTERS} onClick={() => askToSave(teams)}>
          <Icon name="plus" /> New user
        </Button>
      )}
    </>
  );
  const people = users.data?.users.filter((user) => !user.service && !user.removed);
  return (
    <Page title="Users" actions={buttons}>
      {useExtent(overAll(clusterRight("read"))) === "none" && (
        <p class="muted">You are not allowed to see the other users.</p>
      )}
      <LocalTable
        title="Users"
        columns={administers ? [...USERS, ofUser] : USERS}
        sort="name"
        maxRows={12}
        loaded={{ data: people, error: users.error }}
        empty={<Empty title="No users" />}
      />
      <Filtered by={clusterRight("read")}>
        <LocalTable
          title="Teams"
          titled
          prefix="teams."
          columns={administers ? [...TEAMS, ofTeam] : TEAMS}
          sort="name"
          maxRows={8}
          loaded={{ data: data?.teams, error }}
          empty={
            <Empty title="No teams yet">
              A team's members see and deploy only its own projects.
            </Empty>
          }
        />
      </Filtered>
    </Page>
  );
}
