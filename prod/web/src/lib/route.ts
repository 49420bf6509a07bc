/** URLs of views: "#/agents/ID?sort=name". The server sees none of them. */

import { useLayoutEffect } from "preact/hooks";
import { Params, withQuery } from "./http";
import { Store, useStore } from "./store";

export interface Route {
  path: string[];
  params: URLSearchParams;
}

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment; // A stray "%" in a typed URL stands for itself.
  }
}

function parse(): Route {
  const [path = "", ...query] = location.hash.slice(1).split("?");
  return {
    path: path.split("/").filter(Boolean).map(decode),
    params: new URLSearchParams(query.join("?")),
  };
}

const route = new Store(parse());
let hasUnsaved = false;
addEventListener("hashchange", ({ oldURL }) => {
  if (!hasUnsaved || confirm("Leave this page, and lose your changes?")) route.set(parse());
  else history.pushState(null, "", oldURL);
});
addEventListener("beforeunload", (event) => hasUnsaved && event.preventDefault());

/** While `unsaved` holds, the page asks before it is left. */
export function useUnsaved(unsaved: boolean): void {
  useLayoutEffect(() => {
    hasUnsaved = unsaved;
    return () => void (hasUnsaved = false);
  }, [unsaved]);
}

export function useRoute(): Route {
  return useStore(route);
}

export function href(path: string[], params?: Params): string {
  return withQuery(`#/${path.map(encodeURIComponent).join("/")}`, params);
}

/** Follows a change that has been made, so it does not ask. */
export function navigate(to: string): void {
  hasUnsaved = false;
  location.hash = to;
}

/** A parameter of the current URL. Setting it adds no entry to the history. */
export function useParam(name: string, fallback = ""): [string, (value: string) => void] {
  const set = (value: string) => {
    const { path, params } = route.value;
    const next = { ...Object.fromEntries(params), [name]: value === fallback ? "" : value };
    history.replaceState(null, "", href(path, next));
    route.set(parse());
  };
  return [useRoute().params.get(name) ?? fallback, set];
}
