/** What messages call the machine at an address: its host or cluster if one is known, and otherwise the address. */

import { isNamedAfterAddress } from '../hosts/host-labels.ts';
import { hostsOf, type NamedHost } from '../hosts/hosts.ts';
import { isOfCluster } from '../kubernetes/cluster-names.ts';
import { firstThree } from '../problems/words.ts';
import { allServers, type Registry } from '../servers/registry.ts';
import type { State } from '../state.ts';

export interface HostWords {
  hostAt(address: string): NamedHost | undefined;
  nameAt(address: string): string;
  /** Such as `web1 and web2`, in at most 50 characters. Undefined: they are too many. */
  listed(addresses: readonly string[]): string | undefined;
}

/** Three dots would end the sentence. */
export const shortened = (text: string, max: number): string =>
  text.length <= max ? text : `${text.slice(0, max - 1).replace(/[\ud800-\udbff]$/, '')}…`;

/** It visits only the servers of `names`, because an installation may have 90,000 others. */
export function hostWordsOf(state: State, names: readonly string[]): HostWords {
  const registry: Registry = new Map(names.map((name) => [name, state.registry.get(name) ?? new Map()]));
  const hosts = names.length === 0 ? [] : hostsOf({ ...state, registry });
  const owners = new Map(hosts.flatMap((host) => host.addresses.map((address) => [address, host] as const)));
  const clusters = new Map(allServers(registry).flatMap((each) => (isOfCluster(each) ? [[each.address, `cluster ${each.agent}`]] : [])));
  function nameAt(address: string): string {
    const host = owners.get(address);
    if (host?.overwatch !== undefined || host?.agents.length) return shortened(host.name, 50);
    return shortened(clusters.get(address) ?? (host && isNamedAfterAddress(host.name) ? host.addresses[0] : undefined) ?? address, 50);
  }
  function listed(addresses: readonly string[]): string | undefined {
    const all = [...new Set(addresses.map(nameAt))];
    const text = firstThree(all);
    return all.length > 0 && all.length <= 3 && text.length <= 50 ? text : undefined;
  }
  return { hostAt: (address) => owners.get(address), nameAt, listed };
}
