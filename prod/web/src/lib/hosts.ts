/** The APIs identify a host by its address, while people know it by its name. */

import { Store } from "./store";

export interface Host {
  name: string;
  ip: string;
  former_ips?: string[];
  role: string;
  agent_ids: string[];
  connected: boolean;
}

/** By address. It is empty unless the cluster is from `mesos init`. */
export const hostNames = new Store(new Map<string, string>());

/** Whether the cluster is not from `mesos init`. Its users know Mesos and Marathon. */
export const byHand = new Store(false);

export function setHosts(hosts: Host[] = []): void {
  const names = new Map(hosts.map(({ ip, name }) => [ip, name]));
  for (const { name, former_ips = [] } of hosts) {
    for (const ip of former_ips) if (!names.has(ip)) names.set(ip, name);
  }
  hostNames.set(names);
}

export const hostName = (address: string) => hostNames.value.get(address) ?? address;

export function hostAddress(name: string): string {
  return [...hostNames.value].find((entry) => entry[1] === name)?.[0] ?? name;
}

/** Agents that share a host differ in their ports. */
export function agentName(hostname: string, address = ""): string {
  return hostName(hostname) + (/:(?!5051$)\d+$/.exec(address)?.[0] ?? "");
}
