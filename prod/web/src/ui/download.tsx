import { authorization } from "../lib/credential";
import { open } from "../lib/http";
import { urlOf } from "../lib/programs";
import { perform, toast } from "./actions";
import { Children } from "./parts";

const KEEP_MS = 60_000;

async function save(target: string, name: string): Promise<void> {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(await (await open(target, {})).blob());
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), KEEP_MS);
}

/** A link to a file of a sandbox. A plain link would lack the user's login. */
export function Download(props: Children & { target: string; class?: string }) {
  const url = urlOf(props.target);
  const name = url.searchParams.get("path")?.split("/").at(-1) ?? "file";
  const onClick = (event: Event) => {
    if (!authorization()) return;
    event.preventDefault();
    toast(`Downloading ${name}`, "busy");
    perform(save(props.target, name), `Downloaded ${name}`);
  };
  return (
    <a class={props.class} href={url.href} download onClick={onClick}>
      {props.children}
    </a>
  );
}
