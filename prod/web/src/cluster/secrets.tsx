/** The stored secrets. No route returns a value, so no page shows one. */

import { WithLogin } from "../app/login";
import { get, open, send, withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { fieldError } from "../lib/refusal";
import { acl } from "../lib/rights";
import { ask, Button } from "../ui/actions";
import { actions, text, time } from "../ui/columns";
import { Input } from "../ui/fields";
import { Icon } from "../ui/icons";
import { Empty, Page } from "../ui/parts";
import { ifUnchanged, NOTHING, staleness } from "../ui/stale";
import { Column, LocalTable } from "../ui/table";

interface Secret {
  name: string;
  updated: string;
  updater: string;
  readable: boolean;
  /** A current value has it, for `ifVersion`. */
  stamp?: string;
  /** An earlier value has these two. */
  version?: number;
  expires?: string;
}

const MANAGES = acl("manage_secrets");
const urlOf = (name: string) => `secrets/${encodeURIComponent(name)}`;

function askToSet(existing?: Secret): void {
  ask({
    title: existing ? `Replace ${existing.name}` : "New secret",
    body: (
      <>
        {existing ? (
          <p>Running instances keep the present value until they are restarted.</p>
        ) : (
          <Input
            name="name"
            label="Name"
            placeholder="shop/db_password"
            hint="The first part is the project or team that may use it."
            required
          />
        )}
        <Input
          name="value"
          label="Value"
          hint="It cannot be shown again."
          lines={3}
          autocomplete="off"
          code
          required
        />
      </>
    ),
    verb: "Store",
    done: "Stored the secret",
    forcible: staleness,
    run: async (input, anyway) => {
      const name = existing?.name ?? input("name").trim();
      const { secrets } = await get<{ secrets: Secret[] }>("secrets");
      if (!existing && secrets.some((secret) => secret.name === name)) {
        throw fieldError("name", `${name} exists. Choose another name, or replace it in the list.`);
      }
      const headers = { "Content-Type": "application/octet-stream" };
      await ifUnchanged(existing?.stamp ?? NOTHING, anyway, (ifVersion) =>
        open(withQuery(urlOf(name), { ifVersion }), {
          method: "PUT",
          headers,
          body: input("value"),
        }),
      );
    },
  });
}

function askToDelete({ name, stamp }: Secret): void {
  ask({
    title: `Delete ${name}?`,
    body: (
      <p>
        No service, job or backup that needs it can start afterwards. It can be restored for a week.
      </p>
    ),
    verb: "Delete",
    danger: true,
    done: `Deleted ${name}`,
    forcible: (error) =>
      error.hasCode("in-use") || (error.hasCode("unavailable") && !error.transient)
        ? error.message
        : staleness(error),
    run: (_, anyway) =>
      ifUnchanged(stamp, anyway, (ifVersion, force) =>
        send("DELETE", withQuery(urlOf(name), { ifVersion, unless_used: !force })),
      ),
  });
}

function askToRestore({ name, version }: Secret): void {
  ask({
    title: `Restore ${name}?`,
    body: (
      <p>New instances get this value. If the secret has another one now, that one is kept here.</p>
    ),
    verb: "Restore",
    done: `Restored ${name}`,
    run: () => send("PUT", withQuery(urlOf(name), { restore: true, version })),
  });
}

const COMMON: Column<Secret>[] = [
  text("Name", (row) => (row.readable ? row.name : `${row.name} (its key is missing)`)),
  text("By", (row) => row.updater, true),
];
const CHANGED = time("Changed", (row: Secret) => row.updated);

const CURRENT = [
  ...COMMON,
  CHANGED,
  actions(11, (row: Secret) => (
    <>
      <Button kind="small" needs={MANAGES} onClick={() => askToSet(row)}>
        Replace
      </Button>
      <Button kind="small danger" needs={MANAGES} onClick={() => askToDelete(row)}>
        Delete
      </Button>
    </>
  )),
];

const EARLIER = [
  ...COMMON,
  // Only this tells two values of one secret apart.
  { ...CHANGED, width: 7, minor: false },
  time("Expires", (row: Secret) => row.expires),
  actions(7, (row: Secret) => (
    <Button kind="small" needs={MANAGES} onClick={() => askToRestore(row)}>
      Restore
    </Button>
  )),
];

export function SecretsPage() {
  const { data, error } = useLive<{ secrets: Secret[] }>("secrets", { gap: 500 });
  const earlier = useLive<{ deleted: Secret[] }>("secrets?deleted=true", { gap: 500 }).data
    ?.deleted;
  // A cluster on loopback may store secrets without logins, so the server is asked first.
  if (error?.status === 401) return <WithLogin title="Secrets" />;
  return (
    <Page
      title="Secrets"
      actions={
        data && (
          <Button kind="primary" needs={MANAGES} onClick={() => askToSet()}>
            <Icon name="plus" /> New secret
          </Button>
        )
      }
    >
      <LocalTable
        title="Secrets"
        columns={CURRENT}
        sort="name"
        maxRows={12}
        loaded={{ data: data?.secrets, error }}
        empty={
          <Empty title="No secrets yet">
            The <code>secrets</code> of a Compose file are stored here, encrypted.
          </Empty>
        }
      />
      {!!earlier?.length && (
        <LocalTable
          title="Deleted and replaced values"
          titled
          prefix="earlier."
          columns={EARLIER}
          sort="-changed"
          maxRows={6}
          loaded={{ data: earlier }}
          empty={null}
        />
      )}
    </Page>
  );
}
