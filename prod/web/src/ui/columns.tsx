/** The usual kinds of column. */

import { ComponentChildren } from "preact";
import { hostName, hostNames } from "../lib/hosts";
import { useStore } from "../lib/store";
import { Time } from "./parts";
import { Clipped, Column } from "./table";

export function text<Row>(title: string, value: (row: Row) => string, minor = false): Column<Row> {
  return {
    key: title.toLowerCase(),
    title,
    minor,
    value,
    cell: (row) => <Clipped text={value(row)} />,
  };
}

export function time<Row>(title: string, value: (row: Row) => string | undefined): Column<Row> {
  const cell = (row: Row) => <Time at={value(row)} />;
  return { key: title.toLowerCase(), title, width: 9, minor: true, value, cell };
}

export function actions<Row>(width: number, buttons: (row: Row) => ComponentChildren): Column<Row> {
  const cell = (row: Row) => <div class="actions">{buttons(row)}</div>;
  return { key: "actions", title: "Actions", width, numeric: true, unsortable: true, cell };
}

export function HostName({ address, href }: { address: string; href?: string }) {
  return <Clipped text={useStore(hostNames).get(address) ?? address} href={href} />;
}

export function host<Row>(title: string, address: (row: Row) => string): Column<Row> {
  const column = text(title, (row: Row) => hostName(address(row)));
  return { ...column, cell: (row) => <HostName address={address(row)} /> };
}
