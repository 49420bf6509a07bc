import * as format from "../lib/format";
import { useLive } from "../lib/live";
import { text, time } from "../ui/columns";
import { Empty, Notice, Page, Status } from "../ui/parts";
import { Column, LocalTable } from "../ui/table";

interface Certificate {
  name: string;
  apps: string[];
  problem?: string;
  validUntil?: string;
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
  const { data, error } = useLive<{ server?: string; certificates: Certificate[] }>(
    "v2/quorate/certificates",
    { every: 5000, gap: 1000 },
  );
  return (
    <Page title="Certificates">
      {data && (
        <Notice tone="idle" title={`Automatic HTTPS is ${data.server ? "on" : "off"}`}>
          {data.server ? (
            <p>Certificates come from {data.server}.</p>
          ) : (
            <p>
              With <code>mesos https</code>, the cluster obtains and renews certificates.
            </p>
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
