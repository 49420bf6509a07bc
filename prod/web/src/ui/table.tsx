/** Tables that sort and filter, keep their state in the URL, and render only the visible rows. */

import { ComponentChildren, RefObject } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import * as format from "../lib/format";
import { hostAddress } from "../lib/hosts";
import { HttpError, Params, withQuery } from "../lib/http";
import { Loaded, useLive } from "../lib/live";
import { useParam } from "../lib/route";
import { Blank, Card, Dated, Pending, Search, Tabs } from "./parts";
import { fitColumns, Sizing, widthOf } from "./widths";

export interface Column<Row> extends Sizing {
  /** The name under which the column sorts. */
  key: string;
  title: string;
  cell: (row: Row) => ComponentChildren;
  numeric?: boolean;
  unsortable?: boolean;
  /** The text to measure, and for LocalTable to sort and search by, if not `row[key]`. */
  value?: (row: Row) => string | number | undefined;
}

interface TableProps<Row> {
  /** A plural noun, unless `titled` is set. */
  title: string;
  /** Shows the title, for a page that has more than this table. */
  titled?: boolean;
  /** Distinguishes the URL parameters of several tables on one page. */
  prefix?: string;
  columns: Column<Row>[];
  /** "key" or "-key". */
  sort: string;
  /** Shown if there are no rows and no filter is set. */
  empty: ComponentChildren;
  /** Limits the height. Without it the table may fill the window. */
  maxRows?: number;
}

/** Must match --row-height. */
const ROW_PX = 40;
const OVERSCAN_ROWS = 10;
/** The server is asked for whole blocks, so most scrolling needs no request. */
const BLOCK_ROWS = 50;

function useTableState<Row>(props: TableProps<Row>) {
  const [search, setSearch] = useParam(`${props.prefix ?? ""}q`);
  const [asked, setSort] = useParam(`${props.prefix ?? ""}sort`, props.sort);
  const known = props.columns.some((column) => column.key === asked.replace(/^-/, ""));
  const [top, setTop] = useState(0);
  const first = Math.max(0, top - OVERSCAN_ROWS);
  const count = (props.maxRows ?? Math.ceil(screen.height / ROW_PX)) + 2 * OVERSCAN_ROWS;
  return { search, setSearch, sort: known ? asked : props.sort, setSort, first, count, setTop };
}

type TableState = ReturnType<typeof useTableState>;

function classOf<Row>(column: Column<Row>): string | undefined {
  return column.numeric ? "numeric" : column.prose ? "prose" : undefined;
}

function valueOf<Row>(column: Column<Row>, row: Row): string | number {
  const value = column.value ? column.value(row) : row[column.key as keyof Row];
  return typeof value === "string" || typeof value === "number" ? value : "";
}

/**
 * The columns that fit into `element`, and their widths. A column is sized for the longest text
 * that it has held, so that scrolling does not move it back and forth.
 */
function useFit<Row>(columns: Column<Row>[], rows: Row[], element: RefObject<HTMLElement>) {
  const [available, setAvailable] = useState(0);
  useLayoutEffect(() => {
    const measured = element.current;
    if (!measured) return;
    setAvailable(measured.clientWidth);
    const observer = new ResizeObserver(() => setAvailable(measured.clientWidth));
    observer.observe(measured);
    return () => observer.disconnect();
  }, [element]);
  const longest = useRef(new Map<string, string>()).current;
  const texts = columns.map((column) => {
    if (column.width) return 0;
    const text = rows
      .map((row) => String(valueOf(column, row)))
      .reduce((a, b) => (b.length > a.length ? b : a), longest.get(column.key) ?? column.title);
    longest.set(column.key, text);
    return widthOf(text);
  });
  const all = fitColumns(columns, texts, available);
  const mask = all.map((width) => (width > 0 ? "x" : "-")).join("");
  const shown = useMemo(() => columns.filter((_, index) => mask[index] === "x"), [columns, mask]);
  return { shown, widths: all.filter((width) => width > 0) };
}

function Heading<Row>(props: { column: Column<Row>; width?: number; state: TableState }) {
  const { column, width, state } = props;
  const { key, numeric } = column;
  const order = { [key]: "ascending", [`-${key}`]: "descending" } as const;
  const [preferred, other] = numeric ? [`-${key}`, key] : [key, `-${key}`];
  return (
    <th scope="col" class={classOf(column)} style={{ width }} aria-sort={order[state.sort]}>
      {column.unsortable ? (
        column.title
      ) : (
        <button onClick={() => state.setSort(state.sort === preferred ? other : preferred)}>
          {column.title}
        </button>
      )}
    </th>
  );
}

function Spacer({ rows }: { rows: number }) {
  return rows > 0 ? <tr aria-hidden="true" style={{ height: rows * ROW_PX }} /> : null;
}

/** Memoized, so that scrolling renders only the rows that come into view. */
function Line<Row>({ index, row, columns }: { index: number; row?: Row; columns: Column<Row>[] }) {
  return useMemo(
    () => (
      <tr aria-rowindex={index + 2}>
        {columns.map((column) => (
          <td class={classOf(column)}>{row ? column.cell(row) : <span class="skeleton" />}</td>
        ))}
      </tr>
    ),
    [index, row, columns],
  );
}

interface Rows<Row> {
  total: number;
  /** The position of rows[0] among all rows. */
  offset: number;
  rows: Row[];
}

function Grid<Row>(props: TableProps<Row> & { state: TableState; page: Rows<Row>; view: string }) {
  const { state, page, view } = props;
  const scroller = useRef<HTMLDivElement>(null);
  const { setTop } = state;
  useEffect(() => {
    scroller.current?.scrollTo({ top: 0 });
    setTop(0);
  }, [view, setTop]);
  const first = Math.min(state.first, page.total);
  const end = Math.min(first + state.count, page.total);
  const visible = page.rows.slice(Math.max(0, first - page.offset), Math.max(0, end - page.offset));
  const { shown: columns, widths } = useFit(props.columns, visible, scroller);
  const body = [];
  for (let index = first; index < end; index++) {
    body.push(
      <Line key={index} index={index} row={page.rows[index - page.offset]} columns={columns} />,
    );
  }
  return (
    <div
      ref={scroller}
      class="scroller"
      tabIndex={0}
      style={{ maxHeight: props.maxRows && (props.maxRows + 1) * ROW_PX }}
      onScroll={(event) => setTop(Math.floor(event.currentTarget.scrollTop / ROW_PX))}
    >
      <table aria-label={props.title} aria-rowcount={page.total + 1}>
        <thead>
          <tr>
            {columns.map((column, index) => (
              <Heading key={column.key} column={column} width={widths[index]} state={state} />
            ))}
          </tr>
        </thead>
        <tbody>
          <Spacer rows={first} />
          {body}
          <Spacer rows={page.total - end} />
        </tbody>
      </table>
    </div>
  );
}

function Frame<Row>(
  props: TableProps<Row> & {
    state: TableState;
    page?: Rows<Row>;
    error?: HttpError;
    tabs?: ComponentChildren;
    /** The selected tab. */
    tab?: string;
    /** Whether other tabs have rows. */
    hasOthers?: boolean;
  },
) {
  const { state, page } = props;
  const noun = props.title.toLowerCase().slice(0, -1);
  const count =
    page && (props.titled ? format.number(page.total) : format.plural(page.total, noun));
  const tools = (
    <>
      {props.tabs ?? <span class="count">{count}</span>}
      <Search
        label={`Filter ${props.title.toLowerCase()}`}
        value={state.search}
        onChange={state.setSearch}
      />
    </>
  );
  return (
    <Card title={props.titled ? props.title : undefined} tools={tools}>
      {page ? (
        <Dated error={props.error}>
          {page.total > 0 ? (
            <Grid {...props} page={page} view={`${state.search} ${state.sort} ${props.tab}`} />
          ) : state.search || props.hasOthers ? (
            <Blank title="Nothing matches">Change the filter to see other rows.</Blank>
          ) : (
            props.empty
          )}
        </Dated>
      ) : (
        <Pending error={props.error} />
      )}
    </Card>
  );
}

const collator = new Intl.Collator("en", { numeric: true });

function select<Row>(rows: Row[], columns: Column<Row>[], search: string, sort: string): Row[] {
  const words = search.toLowerCase().split(" ").filter(Boolean);
  const matches = rows.filter((row) => {
    const text = words.length ? columns.map((column) => valueOf(column, row)).join("\n") : "";
    return words.every((word) => text.toLowerCase().includes(word));
  });
  const column = columns.find(({ key }) => key === sort.replace(/^-/, ""));
  if (!column) return matches;
  const sign = sort.startsWith("-") ? -1 : 1;
  return matches.sort((first, second) => {
    const [a, b] = [valueOf(column, first), valueOf(column, second)];
    const numbers = typeof a === "number" && typeof b === "number";
    return sign * (numbers ? a - b : collator.compare(String(a), String(b)));
  });
}

/** A table whose rows are all in the browser. */
export function LocalTable<Row>(props: TableProps<Row> & { loaded: Loaded<Row[]> }) {
  const state = useTableState(props);
  const { data, error } = props.loaded;
  const rows = useMemo(
    () => data && select(data, props.columns, state.search, state.sort),
    [data, props.columns, state.search, state.sort],
  );
  const page = rows && { total: rows.length, offset: 0, rows };
  return <Frame {...props} state={state} page={page} error={error} />;
}

export interface RemotePage<Row> extends Rows<Row> {
  counts: Record<string, number>;
}

/** The master's tables have a host's address, and "shop_web" in the task IDs of "/shop/web". */
function storedWord(word: string): string {
  return word.startsWith("/") ? word.slice(1).replaceAll("/", "_") : hostAddress(word);
}

/** A table that the master filters, sorts and pages. */
export function RemoteTable<Row>(
  props: TableProps<Row> & {
    source: string;
    where?: Params;
    /** A column whose values become tabs. `always` lists those that are shown even if empty. */
    facet?: { key: string; initial: string; always: string[] };
  },
) {
  const { facet } = props;
  const state = useTableState(props);
  const [tab, setTab] = useParam(`${props.prefix ?? ""}show`, facet?.initial);
  const block = Math.max(0, Math.floor(state.first / BLOCK_ROWS) - 1);
  const { data, error } = useLive<RemotePage<Row>>(
    withQuery(props.source, {
      ...props.where,
      ...(facet && { facet: facet.key, [facet.key]: tab === "all" ? "" : tab }),
      q: state.search.split(" ").map(storedWord).join(" "),
      sort: state.sort,
      offset: block * BLOCK_ROWS,
      limit: state.count + 3 * BLOCK_ROWS,
    }),
    { keep: true },
  );
  const counts = data?.counts ?? {};
  const all = Object.values(counts).reduce((sum, count) => sum + count, 0);
  const tabs = facet && (
    <Tabs
      label={`Show ${props.title.toLowerCase()}`}
      value={tab}
      onChange={setTab}
      tabs={[...new Set(["all", ...facet.always, ...Object.keys(counts), tab])].map((value) => ({
        value,
        label: format.sentence(value),
        count: data && (value === "all" ? all : (counts[value] ?? 0)),
      }))}
    />
  );
  const shared = { state, error, tabs, tab, hasOthers: all > 0 };
  return <Frame {...props} {...shared} page={data} />;
}

/** A cell of text that may not fit: the tooltip has all of it. */
export function Clipped({ text, href }: { text: string; href?: string }) {
  return href ? (
    <a href={href} title={text}>
      {text}
    </a>
  ) : (
    <span title={text}>{text}</span>
  );
}
