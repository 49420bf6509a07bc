/**
 * The three programs whose data the pages show. A master passes requests on to the other two.
 * Marathon and Chronos answer only for themselves, and link to a master for the rest.
 */

export type Program = "master" | "marathon" | "chronos";

/** The program that has served the page. */
export const HOME = document.documentElement.dataset.program as Program;

export const reaches = (program: Program) => HOME === "master" || HOME === program;

/** A path that several programs have begins with the name of one: "chronos/quorate/rights". */
export function programOf(target: string): Program {
  if (/^(v2|marathon)\//.test(target)) return "marathon";
  return /^(v1|chronos)\//.test(target) ? "chronos" : "master";
}

/** The URL is relative to the page, so that the UI works below a reverse proxy's prefix. */
export function urlOf(target: string): URL {
  const program = programOf(target);
  const root = program !== HOME ? `ui/${program}/` : HOME === "marathon" ? "../" : "";
  const path = target.replace(/^(master|marathon|chronos)\//, "");
  // fetch() refuses a URL that inherits credentials from the page's address.
  return new URL(root + path, location.origin + location.pathname);
}
