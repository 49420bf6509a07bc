/** Links to the web UIs of frameworks. */

import { useEffect } from "preact/hooks";
import { webUrl, withQuery } from "../lib/http";
import { Loaded, useLive } from "../lib/live";
import { href } from "../lib/route";
import { Card, Empty, Page, When } from "../ui/parts";
import { RemotePage } from "../ui/table";
import { FrameworkRow } from "./api";

/** The UIs of the frameworks that have been subscribed longest, among those that match `q`. */
function useFrameworkUis(q: string): Loaded<{ label: string; url: string }[]> {
  const source = withQuery("ui/frameworks", { q, state: "active", sort: "since", limit: 50 });
  const { data, error } = useLive<RemotePage<FrameworkRow>>(source, { gap: 3000 });
  const uis = data?.rows.flatMap(({ name, webui_url }) => {
    const url = webUrl(webui_url);
    return url ? [{ label: name, url }] : [];
  });
  return { data: uis, error };
}

/** Marathon and Chronos of release 3.1 link to each other through this page. */
export function OpenPage({ name }: { name: string }) {
  const loaded = useFrameworkUis(name);
  const matches = loaded.data?.filter(({ label }) => label.toLowerCase().includes(name));
  const only = matches?.length === 1 ? matches[0]?.url : undefined;
  useEffect(() => {
    if (only) location.replace(only);
  }, [only]);
  const title = matches?.length
    ? "Several frameworks have this name"
    : "No active framework has this name";
  return (
    <Page title={`Open ${name}`}>
      <Card>
        <When loaded={only ? {} : loaded}>
          {() => (
            <Empty title={title}>
              Choose from the list of <a href={href(["frameworks"])}>frameworks</a>.
            </Empty>
          )}
        </When>
      </Card>
    </Page>
  );
}
