/** Reads the drain status of a wait from all overwatches. An agent need not have enrolled at each: the others are asked for its addresses. */
import { getDrainStatus } from '../../api/operations/drains/drain-status.ts';
import { chunksOf } from '../../base/lists.ts';
import { type DrainStatus, firstExpiry, mergedFindings, slowest, union } from '../../projections/waits/drain-status.ts';
import type { Report, Wait } from '../../projections/waits/wait-result.ts';
import type { NodeClient } from '../client/client.ts';
import { type NodeOutcome, requestEach } from '../client/many-nodes.ts';
import type { NodeError } from '../client/node-error.ts';

/** So many of the longest names and addresses fit into the path of a request that is relayed to a peer. */
const inQueryMax = { services: 8, addresses: 15 } as const;

export interface DrainReports {
  readonly reports: readonly Report[];
  readonly errors: readonly NodeError[];
}

export async function drainReports(overwatches: readonly NodeClient[], wait: Wait): Promise<DrainReports> {
  const { scope } = wait;
  const first = await requestEach(overwatches, (client) => statusOf(client, wait));
  const lacksAgent = (outcome: NodeOutcome<unknown> | undefined) => outcome?.ok === false && outcome.error.reason === 'unknown-agent';
  const listed = first.flatMap((outcome) => (outcome.ok ? [outcome.value.addresses] : []));
  const addresses = [...new Set([...(('agent' in scope && scope.addresses) || []), ...listed.flatMap(({ names }) => names)])];
  const areKnown = (listed.length > 0 || addresses.length > 0) && listed.every(({ count, names }) => count === names.length);
  const strangers = areKnown ? overwatches.filter((_, index) => lacksAgent(first[index])) : [];
  const second = addresses.length === 0 ? [] : await requestEach(strangers, (client) => statusOf(client, wait, addresses));
  const outcomes = [...first.filter((outcome) => !areKnown || !lacksAgent(outcome)), ...second];
  return {
    reports: outcomes.flatMap((outcome) => (outcome.ok ? [{ node: outcome.endpoint, status: outcome.value }] : [])),
    errors: outcomes.flatMap((outcome) => (outcome.ok ? [] : [outcome.error])),
  };
}

/** `addresses`: instead of the agent. */
async function statusOf(client: NodeClient, wait: Wait, addresses?: readonly string[]): Promise<DrainStatus> {
  const { direction, scope } = wait;
  const targets =
    addresses === undefined ? [targetOf(wait)] : chunksOf(addresses, inQueryMax.addresses).map((each) => ({ addresses: each.join() }));
  const parts: DrainStatus[] = [];
  for (const target of targets) {
    for (const services of scope.services === undefined ? [undefined] : chunksOf(scope.services, inQueryMax.services).map(String)) {
      parts.push(await client.call(getDrainStatus, { query: { direction, ...target, services } }));
    }
  }
  return joined(parts);
}

function targetOf({ scope }: Wait) {
  if ('address' in scope) return { addresses: scope.address, port: scope.port ?? undefined };
  if ('host' in scope) return { addresses: scope.addresses.join() };
  return 'agent' in scope ? { agent: scope.agent } : { region: scope.region };
}

function joined(parts: readonly DrainStatus[]): DrainStatus {
  const others = parts.map((part) => part.others);
  return {
    services: parts.reduce((sum, { services }) => sum + services, 0),
    addresses: union(parts.map(({ addresses }) => addresses)),
    findings: mergedFindings(parts.flatMap(({ findings }) => findings)),
    moving: slowest(parts.map(({ moving }) => moving)),
    publishing: parts.some(({ publishing }) => publishing),
    ttl_seconds: Math.max(0, ...parts.map((part) => part.ttl_seconds)),
    cached_seconds: Math.max(0, ...parts.map((part) => part.cached_seconds)),
    others: {
      services: union(others.map(({ services }) => services)),
      records: union(others.map(({ records }) => records)),
      cached_seconds: Math.max(0, ...others.map((each) => each.cached_seconds)),
    },
    publishers: parts.flatMap((part) => part.publishers),
    rest_of_hosts: parts.flatMap((part) => part.rest_of_hosts),
    expires_seconds: firstExpiry(parts),
  };
}
