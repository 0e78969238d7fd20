/**
 * With `guards.prove_checks`, a healthy server that a change replaces is answered until its successors have had their first check.
 * Otherwise the name would fail over meanwhile. The same always applies to the load balancer of a cluster, whose addresses may rotate.
 * Successors are the servers that the same change adds to its service, region and address
 * family. The replaced server is not in the registry any more, so it is not checked, and commands do not see it.
 */
import { isOfCluster } from '../agents/cluster-names.ts';
import { familyOf } from '../answers/address-family.ts';
import { healthOf } from '../health/health.ts';
import type { State } from '../state.ts';
import type { Server } from './registry.ts';

export function isWaitingSuccessor({ health }: State, server: Server, replaced: Server): boolean {
  const { service, address, port, region, registeredAt } = server;
  if (registeredAt !== replaced.updatedAt || region !== replaced.region) return false;
  if (isOfCluster(replaced) ? server.agent !== replaced.agent : server.source === 'agent') return false;
  return familyOf(address) === familyOf(replaced.address) && healthOf(health, service, address, port) === undefined;
}

export function isReplacedServer({ replacedServers }: State, server: Server): boolean {
  return replacedServers.get(server.service)?.includes(server) === true;
}

/**
 * The servers of a service, with the replaced ones before their first successor. A successor on another port of the same address is left
 * out meanwhile, because an address has the status of its worst port.
 */
export function withReplacedServers(state: State, service: string, inOrder: Server[]): Server[] {
  const replaced = state.replacedServers.get(service);
  if (replaced === undefined) return inOrder;
  const addresses = new Set(replaced.map(({ address }) => address));
  const times = new Set(replaced.map(({ updatedAt }) => updatedAt));
  let unplaced = replaced;
  return inOrder.flatMap((server) => {
    if (!times.has(server.registeredAt) || healthOf(state.health, service, server.address, server.port) !== undefined) return [server];
    const before = unplaced.filter((each) => isWaitingSuccessor(state, server, each));
    if (before.length > 0) unplaced = unplaced.filter((each) => !isWaitingSuccessor(state, server, each));
    return addresses.has(server.address) ? before : [...before, server];
  });
}
