/** Says in the words of a Compose file how two definitions of a service differ. */

import { Definition, withoutVersion } from "../marathon/api";
import type { App } from "../marathon/form";

const WORDS: Record<string, string> = {
  args: "command",
  cmd: "command",
  instances: "replicas",
  cpus: "resources",
  mem: "resources",
  resourceLimits: "resources",
  volumes: "volumes",
  portMappings: "ports",
  portDefinitions: "ports",
  networks: "networks",
  healthChecks: "health check",
  secrets: "secrets",
  constraints: "placement",
  dependencies: "dependencies",
};

function imageOf({ container, labels }: App): string {
  const digest = /sha256:([0-9a-f]{12})/.exec(
    `${container?.docker?.image} ${labels?.QUORATE_IMAGE}`,
  );
  const name = container?.docker?.image?.replace(/@.*/, "").replace(/.*\//, "") ?? "";
  return digest ? `${name} (${digest[1]})` : name;
}

/** Pairs of what a part of the definition is called, and its value. */
function partsOf(definition: Definition): [string, unknown][] {
  const { container, env = {}, labels = {}, ...rest } = withoutVersion(definition) as App;
  const settings = { ...rest, ...container, docker: { ...container?.docker, image: undefined } };
  const labelWord = (name: string) =>
    name === "QUORATE_SCHEDULE" ? "schedule" : name.startsWith("QUORATE_") ? "" : `label ${name}`;
  return [
    ["image", imageOf(definition)],
    ...Object.entries(env).map(([name, value]): [string, unknown] => [`variable ${name}`, value]),
    ...Object.entries(labels)
      .filter(([name]) => name !== "QUORATE_IMAGE")
      .map((label): [string, unknown] => [labelWord(label[0]), label]),
    ...Object.entries(settings).map((entry): [string, unknown] => [WORDS[entry[0]] ?? "", entry]),
  ];
}

/** It names variables without their values, which may be passwords. */
export function describeChange(before: Definition, after: Definition): string {
  const [old = [], next = []] = [before, after].map((definition) =>
    partsOf(definition).map((part) => ({ word: part[0], text: JSON.stringify(part) })),
  );
  const lacks = (list: typeof old) => (part: { text: string }) =>
    !list.some(({ text }) => text === part.text);
  const words = [...next.filter(lacks(old)), ...old.filter(lacks(next))].map(({ word }) =>
    word === "image" ? `image ${imageOf(before)} → ${imageOf(after)}` : word || "other settings",
  );
  return [...new Set(words)].join(", ") || "restarted";
}
