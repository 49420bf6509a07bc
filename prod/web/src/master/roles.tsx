import * as format from "../lib/format";
import { get } from "../lib/http";
import { useLive } from "../lib/live";
import { fieldError } from "../lib/refusal";
import { acl } from "../lib/rights";
import { ask, Button } from "../ui/actions";
import { Input } from "../ui/fields";
import { Icon } from "../ui/icons";
import { Empty, Meter, Page } from "../ui/parts";
import { ifUnchanged, NOTHING, staleness } from "../ui/stale";
import { Clipped, Column, LocalTable } from "../ui/table";
import { call, RESOURCE_NAMES, ResourceName, RESOURCES } from "./api";

type Quantities = Record<string, number | undefined>;

interface Role {
  name: string;
  weight: number;
  frameworks: string[];
  quota: Record<"guarantee" | "limit" | "consumed", Quantities>;
  quota_stamp: string;
  weight_stamp: string;
}

type Bound = "guarantee" | "limit";

/** Applies to the `current` quota only what the user has changed in the `shown` one. */
function quantitiesFrom(
  input: (name: string) => string,
  kind: Bound,
  shown?: Role,
  current?: Role,
) {
  const quantities = { ...current?.quota[kind] };
  for (const name of RESOURCE_NAMES) {
    const text = input(`${kind}.${name}`);
    const value = text === "" ? undefined : Number(text);
    if (value !== shown?.quota[kind][name]) quantities[name] = value;
  }
  const given = Object.entries(quantities).filter(([, value]) => value !== undefined);
  return Object.fromEntries(given.map(([name, value]) => [name, { value }]));
}

const ROLES = "roles?embed=stamp";

/** UPDATE_QUOTA replaces a role's whole quota, so the edits are applied to the present one. */
async function saveQuota(input: (name: string) => string, anyway: boolean, shown?: Role) {
  const name = shown?.name ?? input("role");
  const { roles } = await get<{ roles: Role[] }>(ROLES);
  const current = roles.find((role) => role.name === name);
  const config = {
    role: name,
    guarantees: quantitiesFrom(input, "guarantee", shown, current),
    limits: quantitiesFrom(input, "limit", shown, current),
  };
  if (!shown && current && current.quota_stamp !== NOTHING) {
    throw fieldError(
      "role",
      "This role already has a quota. Change it with the Quota button in its row.",
    );
  }
  await ifUnchanged(shown?.quota_stamp ?? NOTHING, anyway, (ifVersion, force) =>
    call("UPDATE_QUOTA", { force, quota_configs: [config] }, ifVersion),
  );
}

function askForQuota(role?: Role): void {
  const input = (kind: Bound, name: ResourceName) => (
    <Input
      name={`${kind}.${name}`}
      type="number"
      label={`${RESOURCES[name]} ${kind}${name === "mem" || name === "disk" ? " (MiB)" : ""}`}
      initial={role?.quota[kind][name]}
      placeholder="None"
    />
  );
  ask({
    title: role ? `Quota of ${role.name}` : "Set a quota",
    body: (
      <>
        {!role && <Input name="role" label="Role" required />}
        <p class="muted">A guarantee is held back for the role. A limit caps what it can get.</p>
        <div class="pair">
          {RESOURCE_NAMES.map((name) => [input("guarantee", name), input("limit", name)])}
        </div>
      </>
    ),
    verb: "Save",
    done: "Saved the quota",
    forcible: (error) => (error.hasCode("needs-force") ? error.message : staleness(error)),
    run: (text, anyway) => saveQuota(text, anyway, role),
  });
}

function askForWeight({ name, weight, weight_stamp }: Role): void {
  ask({
    title: `Weight of ${name}`,
    body: (
      <Input
        name="weight"
        type="number"
        label="Weight"
        hint="A role with weight 2 is entitled to twice the share of a role with weight 1."
        initial={weight}
        required
      />
    ),
    verb: "Save",
    done: "Saved the weight",
    forcible: staleness,
    run: (input, anyway) => {
      const body = { weight_infos: [{ role: name, weight: Number(input("weight")) }] };
      return ifUnchanged(weight_stamp, anyway, (stamp) => call("UPDATE_WEIGHTS", body, stamp));
    },
  });
}

function quotaColumn(name: ResourceName, minor: boolean): Column<Role> {
  const value = (role: Role) => role.quota.consumed[name] ?? 0;
  const cell = (role: Role) => {
    const [limit, guarantee] = [role.quota.limit[name], role.quota.guarantee[name]];
    const text = (amount: number) => format.amount(name, amount);
    const used = text(value(role));
    const bound = limit ?? guarantee;
    if (bound === undefined) return used;
    const kind = limit !== undefined && value(role) >= limit ? "warn" : "used";
    const bounds = [
      ...(guarantee === undefined ? [] : [`guarantee ${text(guarantee)}`]),
      ...(limit === undefined ? [] : [`limit ${text(limit)}`]),
    ].join(", ");
    return (
      <span class="quota" title={bounds}>
        <span>
          {used} <small class="muted">{bounds}</small>
        </span>
        <Meter
          total={bound}
          segments={[{ kind, value: value(role) }]}
          label={`${used}; ${bounds}`}
        />
      </span>
    );
  };
  return { key: name, title: RESOURCES[name], width: 11.5, minor, value, cell };
}

const COLUMNS: Column<Role>[] = [
  { key: "name", title: "Role", cell: (role) => <Clipped text={role.name} /> },
  quotaColumn("cpus", false),
  quotaColumn("mem", true),
  quotaColumn("disk", true),
  { key: "weight", title: "Weight", width: 5, numeric: true, cell: (role) => role.weight },
  {
    key: "frameworks",
    title: "Frameworks",
    width: 7,
    numeric: true,
    minor: true,
    value: (role) => role.frameworks.length,
    cell: (role) => role.frameworks.length,
  },
  {
    key: "edit",
    title: "Edit",
    width: 10,
    numeric: true,
    unsortable: true,
    cell: (role) => (
      <>
        {role.name !== "*" && (
          <Button kind="small" needs={acl("update_quotas")} onClick={() => askForQuota(role)}>
            Quota
          </Button>
        )}{" "}
        <Button kind="small" needs={acl("update_weights")} onClick={() => askForWeight(role)}>
          Weight
        </Button>
      </>
    ),
  },
];

export function RolesPage() {
  const { data, error } = useLive<{ roles: Role[] }>(ROLES, { gap: 1000 });
  const create = (
    <Button kind="primary" needs={acl("update_quotas")} onClick={() => askForQuota()}>
      <Icon name="plus" /> Set a quota
    </Button>
  );
  return (
    <Page title="Roles and quota" actions={create}>
      <LocalTable
        title="Roles"
        columns={COLUMNS}
        sort="name"
        loaded={{ data: data?.roles, error }}
        empty={
          <Empty title="No roles">
            A role appears when a framework subscribes to it, or when it gets a quota, a weight or a
            reservation.
          </Empty>
        }
      />
    </Page>
  );
}
