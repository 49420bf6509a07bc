import * as format from "../lib/format";
import { send, withQuery } from "../lib/http";
import { useLive } from "../lib/live";
import { APPS, overAll, right } from "../lib/rights";
import { Certificate, CertificateList } from "../marathon/answers";
import { ask, Button } from "../ui/actions";
import { text, time } from "../ui/columns";
import { Input } from "../ui/fields";
import { Empty, Notice, Page, Status } from "../ui/parts";
import { ifUnchanged, NOTHING, staleness } from "../ui/stale";
import { Column, LocalTable } from "../ui/table";

const SETTINGS = "v2/quorate/acme";
const ADMINISTERS = overAll(right("administer", APPS));
const LETS_ENCRYPT = "https://acme-v02.api.letsencrypt.org/directory";

function askToTurnOn(): void {
  ask({
    title: "Turn on automatic HTTPS",
    body: (
      <>
        <p>
          You accept the terms of service of this server. Each host name must lead to port 80 of the
          load balancers. For wildcards, use <code>mesos https enable</code>.
        </p>
        <Input name="server" label="ACME server" initial={LETS_ENCRYPT} code required />
        <Input name="email" label="Contact" placeholder="ops@example.com" required />
        <Input
          name="serverCa"
          label="Authority of a private server"
          hint="In PEM. A public server needs none."
          lines={2}
          code
        />
      </>
    ),
    verb: "Turn on",
    done: "Turned on automatic HTTPS",
    forcible: staleness,
    run: (input, anyway) =>
      ifUnchanged(NOTHING, anyway, (ifVersion) =>
        send("PUT", withQuery(SETTINGS, { ifVersion }), {
          server: input("server").trim(),
          email: input("email").trim(),
          serverCa: input("serverCa").trim() || undefined,
        }),
      ),
  });
}

function askToTurnOff(stamp?: string): void {
  ask({
    title: "Turn off automatic HTTPS?",
    body: (
      <p>
        The certificates are served until they expire, and none is renewed. The settings are
        forgotten, also those of wildcards.
      </p>
    ),
    verb: "Turn off",
    danger: true,
    done: "Turned off automatic HTTPS",
    forcible: staleness,
    run: (_, anyway) =>
      ifUnchanged(stamp, anyway, (ifVersion) => send("DELETE", withQuery(SETTINGS, { ifVersion }))),
  });
}

function CertificateStatus({ validUntil, problem }: Certificate) {
  const end = format.seconds(validUntil);
  if (end === undefined) return <Status state="not issued" tone="warn" />;
  if (end < Date.now() / 1000) return <Status state="expired" tone="bad" />;
  return <Status state="valid" tone={problem ? "warn" : "good"} />;
}

const COLUMNS: Column<Certificate>[] = [
  text("Name", (row) => row.name),
  { key: "validUntil", title: "State", width: 8, cell: (row) => <CertificateStatus {...row} /> },
  text("Services", (row) => row.apps.join(", "), true),
  { ...text("Problem", (row: Certificate) => row.problem ?? "", true), prose: true },
  time("Expires", (row) => row.validUntil),
];

export function CertificatesPage() {
  const { data, error } = useLive<CertificateList>("v2/quorate/certificates", {
    every: 5000,
    gap: 1000,
  });
  const toggle = data?.server ? (
    <Button kind="danger" needs={ADMINISTERS} onClick={() => askToTurnOff(data.stamp)}>
      Turn off
    </Button>
  ) : (
    <Button kind="primary" needs={ADMINISTERS} onClick={askToTurnOn}>
      Turn on
    </Button>
  );
  return (
    <Page title="Certificates" actions={data && toggle}>
      {data && !error && (
        <Notice tone="idle" title={`Automatic HTTPS is ${data.server ? "on" : "off"}`}>
          {data.server ? (
            <p>Certificates come from {data.server}.</p>
          ) : (
            <p>The cluster obtains and renews no certificates.</p>
          )}
        </Notice>
      )}
      <LocalTable
        title="Certificates"
        columns={COLUMNS}
        sort="name"
        loaded={{ data: data?.certificates, error }}
        empty={
          <Empty title="No service asks for a certificate">
            The host names of HTTPS routes appear here.
          </Empty>
        }
      />
    </Page>
  );
}
