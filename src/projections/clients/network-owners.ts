/**
 * Selects the client networks that are evicted from a full table of latencies: those of the agents that reported the most, the oldest
 * first, so that one agent cannot erase what others measured. A network belongs to the one of its agents that reported the fewest:
 * reporting the networks of others does not endanger them.
 *
 *     agents of the network        evicted
 *     none with a result counts    first
 *     one with 90,000 networks     next
 *     the same, and one with 500   later
 *     any, with an entered value   last
 *
 * Reading every measurement for that would stall the thread, so each change of the table also changes the small index of this file.
 */

/** All networks of an agent share one object. An entered value has an owner without an agent, whose count stays 0. */
interface Owner {
  readonly agent: string | undefined;
  networks: number;
}

export interface NetworkOwners {
  readonly byAgent: Map<string, Owner>;
  /** It has the keys of the table, in the same order. */
  readonly byNetwork: Map<string, readonly Owner[]>;
}

interface OwnedNetwork {
  readonly agents: readonly { readonly agent: string }[];
  readonly entered?: unknown;
}

export const noOwners = (): NetworkOwners => ({ byAgent: new Map(), byNetwork: new Map() });

/** A known network keeps its place, as it does in the table. */
export function setOwners(owners: NetworkOwners, network: string, { agents, entered }: OwnedNetwork): void {
  releaseOwners(owners, network);
  const added = agents.map(({ agent }) => owners.byAgent.getOrInsertComputed(agent, () => ({ agent, networks: 0 })));
  for (const owner of added) owner.networks += 1;
  owners.byNetwork.set(network, entered === undefined ? added : added.concat({ agent: undefined, networks: 0 }));
}

export function deleteOwners(owners: NetworkOwners, network: string): void {
  releaseOwners(owners, network);
  owners.byNetwork.delete(network);
}

function releaseOwners({ byAgent, byNetwork }: NetworkOwners, network: string): void {
  for (const owner of byNetwork.get(network) ?? []) {
    if (owner.agent === undefined) continue;
    owner.networks -= 1;
    if (owner.networks === 0) byAgent.delete(owner.agent);
  }
}

/** Snapshots and checkpoints do not contain the index. */
export function rebuildOwners(owners: NetworkOwners, latencies: ReadonlyMap<string, OwnedNetwork>): void {
  owners.byAgent.clear();
  owners.byNetwork.clear();
  for (const [network, latency] of latencies) setOwners(owners, network, latency);
}

/** Implements the truth table above. */
export function networksToEvict({ byAgent, byNetwork }: NetworkOwners, excess: number, isCounted: (agent: string) => boolean): string[] {
  const ignored = new Set<Owner>();
  for (const [agent, owner] of byAgent) if (!isCounted(agent)) ignored.add(owner);
  const byFewest = new Map<number, string[]>();
  byNetwork.forEach((owners, network) => {
    let fewest = Infinity;
    for (const owner of owners) if (owner.networks < fewest && !ignored.has(owner)) fewest = owner.networks;
    const oldest = byFewest.get(fewest);
    if (oldest === undefined) byFewest.set(fewest, [network]);
    else if (oldest.length < excess) oldest.push(network);
  });
  const mostFirst = [...byFewest].sort(([one], [other]) => (one < other ? 1 : -1));
  return mostFirst.reduce<string[]>((evicted, [, oldest]) => evicted.concat(oldest.slice(0, excess - evicted.length)), []);
}
