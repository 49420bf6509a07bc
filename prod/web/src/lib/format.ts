const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const dateTime = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium" });

export function number(value: number): string {
  return (Math.abs(value) >= 100 ? whole : short).format(value);
}

export function plural(count: number, noun: string): string {
  return `${number(count)} ${noun}${count === 1 ? "" : "s"}`;
}

export function percent(part: number, total = 1): string {
  return `${total > 0 ? Math.round((100 * part) / total) : 0}%`;
}

export function bytes(value: number): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), units.length - 1);
  return `${number(value / 1024 ** power)} ${units[power]}`;
}

/** An amount of a Mesos resource. Memory and disk are counted in MiB. */
export function amount(resource: string, value: number): string {
  const isSize = resource === "mem" || resource === "disk";
  return isSize && value !== 0 ? bytes(value * 1024 * 1024) : number(value);
}

export function duration(seconds: number): string {
  if (seconds < 60) return `${Math.floor(seconds)} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 2 * 86400) return `${Math.floor(seconds / 360) / 10} h`;
  return `${Math.floor(seconds / 86400)} days`;
}

/** Unix seconds or ISO 8601 text. The APIs write "" or null for "unknown". */
export type Moment = number | string | null | undefined;

/** Unix seconds, or undefined if the moment is unknown or out of range. */
export function seconds(moment: Moment): number | undefined {
  if (!moment) return undefined;
  const time = new Date(typeof moment === "number" ? moment * 1000 : moment).getTime();
  return Number.isNaN(time) ? undefined : time / 1000;
}

export function date(moment: Moment): string {
  const time = seconds(moment);
  return time === undefined ? "" : dateTime.format(time * 1000);
}

/** "Gone by operator" for "TASK_GONE_BY_OPERATOR". */
export function sentence(constant: string): string {
  const words = constant.replace(/^(TASK|REASON|SOURCE)_/, "").replaceAll("_", " ");
  return words.charAt(0).toUpperCase() + words.slice(1).toLowerCase();
}

/** The start of the UUID in a task's ID, which tells it apart from other tasks of the same name. */
export function shortId(id: string): string {
  return /[0-9a-f]{8}(?=-[0-9a-f]{4}-)/.exec(id)?.[0] ?? id;
}

/** The ID of the app or pod of one of Marathon's tasks. */
export function appOfTask(id: string): string | undefined {
  return /^([a-z0-9_.-]+)\.instance-[0-9a-f-]{36}\./.exec(id)?.[1]?.replace(/^|_/g, "/");
}

/** Mesos knows the tasks of the app "/shop/web" as "web.shop". */
export function taskName(id: string, name?: string): string {
  return (id.includes("._app.") && appOfTask(id)) || name || id;
}

/** Ends a server's message with a full stop, so that another sentence can follow. */
export const stopped = (message: string) => message.replace(/\.?$/, ".");
