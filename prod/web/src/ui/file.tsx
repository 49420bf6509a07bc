import { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import * as format from "../lib/format";
import { HttpError } from "../lib/http";
import { useStore } from "../lib/store";
import { Tail } from "../lib/tail";
import { Button } from "./actions";
import { Download } from "./download";
import { Icon } from "./icons";
import { Card, Empty, Pending } from "./parts";

// eslint-disable-next-line no-control-regex -- It matches terminal colour codes.
export const COLOR_CODES = /\x1b\[[\d;]*[mK]/g;

/** An agent's 404 has no text, but that of Marathon or Chronos names the cause. */
export function explain(error: HttpError | undefined): HttpError | undefined {
  if (error?.status !== 404 || error.body) return error;
  const message =
    "The agent has nothing at this path. The task may not have started yet, or its sandbox " +
    "may have been removed to free disk space.";
  return new HttpError(message, 404);
}

/** Shows a file like `tail -f`. Scrolling up pauses it, and scrolling to the end resumes. */
export function FileViewer(props: {
  source: string;
  download?: string;
  heading: ComponentChildren;
}) {
  const { source, download } = props;
  const tail = useMemo(() => new Tail(source), [source]);
  useEffect(() => {
    void tail.run();
    return () => tail.stop();
  }, [tail]);
  const { pieces, first = 0, size, error } = useStore(tail.state);
  const text = useMemo(
    () =>
      pieces
        ?.map((piece) => piece.text)
        .join("")
        .replace(COLOR_CODES, ""),
    [pieces],
  );
  const [following, setFollowing] = useState(true);
  tail.following = following;
  const view = useRef<HTMLPreElement>(null);
  const fromEnd = useRef(0);
  useLayoutEffect(() => {
    // While paused, text is added only at the top.
    const element = view.current;
    if (element) element.scrollTop = element.scrollHeight - (following ? 0 : fromEnd.current);
  }, [text, following]);
  const onScroll = ({ currentTarget: element }: { currentTarget: HTMLElement }) => {
    const distance = element.scrollHeight - element.scrollTop;
    if (distance !== fromEnd.current) setFollowing(distance < element.clientHeight + 8);
    fromEnd.current = distance;
  };
  const pause = () => {
    fromEnd.current = view.current ? view.current.scrollHeight - view.current.scrollTop : 0;
    setFollowing(false);
  };
  const loadEarlier = () => {
    pause();
    void tail.loadEarlier();
  };
  const tools = (
    <>
      {props.heading}
      {size !== undefined && <span class="count">{format.bytes(size)}</span>}
      {text && error && <span class="error">{explain(error)?.message}</span>}
      <div class="actions">
        {(pieces?.[0]?.begin ?? 0) > first && (
          <Button kind="small" onClick={loadEarlier}>
            Load earlier
          </Button>
        )}
        <label class="checkbox">
          <input
            type="checkbox"
            checked={following}
            onChange={following ? pause : () => setFollowing(true)}
          />
          Follow
        </label>
        {download && (
          <Download class="button small" target={download}>
            <Icon name="download" /> Download
          </Download>
        )}
      </div>
    </>
  );
  return (
    <Card tools={tools}>
      {text ? (
        <pre ref={view} class="code output" tabIndex={0} aria-label="Content" onScroll={onScroll}>
          {text}
        </pre>
      ) : pieces && !error ? (
        <Empty title="This file is empty">New output appears here as it is written.</Empty>
      ) : (
        <Pending error={explain(error)} />
      )}
    </Card>
  );
}
