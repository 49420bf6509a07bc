/** The window's title, which tells a trial from its original even in a row of tabs. */

import { useEffect } from "preact/hooks";
import { Store, useStore } from "./store";

export const isTrial = new Store(false);

export function useTitle(title: string): void {
  const prefix = useStore(isTrial) ? "Trial · " : "";
  useEffect(() => {
    document.title = `${prefix}${title} · Quorate`;
  }, [prefix, title]);
}
