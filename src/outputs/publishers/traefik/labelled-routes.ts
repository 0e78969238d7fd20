/**
 * Groups the servers of a domain by the routers in their labels. A server is behind its own routers only, so the labels of one host cannot
 * open the container of another. Servers without labels are behind the router of the domain.
 *
 *     routers of different servers                         result
 *     are equal, whatever their names                      one router with all these servers
 *     match the same requests, and differ otherwise        one of them, with a problem: healthy first, then one with labels
 *     have the same rule on several hosts, and differ      all of them, with a problem
 *     any other                                            all of them
 *
 *     setting of the service     and a label
 *     middlewares                precede those of the label
 *     entry_points               the router has those that are in both
 *     any other, and defaults    the label applies
 */

import { createHash } from 'node:crypto';
import type { TraefikSettings } from '../../../events/settings/traefik.ts';
import type { Options } from '../../../inputs/labels/label-table.ts';
import { labelledRoutesOf, type Route } from '../../../inputs/labels/server-routes.ts';
import { isHarmlessRule } from '../../../inputs/secrets/label-secrets.ts';
import type { Secrets } from '../../../inputs/secrets/secret-store.ts';
import type { ServiceAnswer } from '../../../projections/answers/answers.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import type { Server } from '../../../projections/servers/registry.ts';
import type { State } from '../../../projections/state.ts';
import type { PublisherProblem } from '../publisher-status.ts';

export interface RouteGroup {
  /** Undefined: the router of the domain. */
  readonly route: Route | undefined;
  /** With the port that Traefik connects to. */
  readonly servers: Map<Server, number>;
}

export interface LabelledRoutes {
  readonly groups: readonly RouteGroup[];
  readonly problems: readonly PublisherProblem[];
  /** Whether they can depend on servers of other services. */
  readonly isShared: boolean;
}

/** Equal definitions have one name on every host, and no label chooses it. */
export const definitionName = (definition: Options | Route): string =>
  `label~${createHash('sha256').update(JSON.stringify(definition)).digest('hex').slice(0, 24)}`;

export function labelledRoutes(
  state: State,
  answer: ServiceAnswer | undefined,
  settings: TraefikSettings,
  secrets: Secrets,
): LabelledRoutes {
  const evaluated = answer?.candidates.flatMap(({ servers }) => servers) ?? [];
  if (answer === undefined || evaluated.length === 0)
    return { groups: [{ route: undefined, servers: new Map() }], problems: [], isShared: false };
  const problems: PublisherProblem[] = [];
  const byName = new Map<string, RouteGroup>();
  let isShared = false;
  for (const { server } of evaluated) {
    const { routes, problem, notice, ...found } = labelledRoutesOf(state, server, settings, secrets);
    isShared ||= found.isShared === true;
    if (problem !== undefined) {
      const message = `${answer.service}: ${endpointText(server.address, server.port)} is not used: ${problem.reason}`;
      problems.push({ message, remedy: `for the container on ${server.agent}: ${problem.remedy}` });
    }
    if (notice !== undefined) {
      const message = `${answer.service}: ${endpointText(server.address, server.port)} is used without one limit: ${notice.reason}`;
      problems.push({ message, remedy: notice.remedy });
    }
    for (const { route, port } of routes) {
      const group = byName.getOrInsertComputed(route ? definitionName(route) : 'unlabelled', () => ({ route, servers: new Map() }));
      if (problem === undefined) group.servers.set(server, port);
    }
  }
  if (byName.size === 1) return { groups: [...byName.values()], problems, isShared };
  const healthy = new Set(evaluated.flatMap(({ server, tier }) => (tier === 'healthy' ? [server] : [])));
  const isHealthy = ({ servers }: RouteGroup) => Number([...servers.keys()].some((server) => healthy.has(server)));
  const sorted = [...byName].sort(([one], [other]) => (one < other ? -1 : 1)).map(([, group]) => group);
  const byCondition = new Map<string, RouteGroup[]>();
  for (const group of sorted)
    byCondition.getOrInsertComputed(`${group.route?.protocol ?? 'http'} ${group.route?.condition ?? true}`, () => []).push(group);
  const groups = [...byCondition.values()].flatMap((rivals) => {
    const condition = rivals[0]?.route?.condition ?? true;
    const winners = new Map<string, RouteGroup>();
    for (const group of rivals.toSorted((one, other) => isHealthy(other) - isHealthy(one)))
      winners.getOrInsertComputed(matchOf(group), () => group);
    const hosts = new Set(rivals.flatMap(hostsOf));
    if (winners.size < rivals.length || rivals.some((group) => hostsOf(group).length < hosts.size)) {
      const requests = condition === true || !isHarmlessRule(condition) ? '' : ` for ${condition.slice(0, 200)}`;
      const message = `${answer.service}: the containers on ${[...hosts].sort().join(', ')} have different labels${requests}`;
      problems.push({ message, remedy: 'give them the same labels traefik.*; until then, not all of them share the requests' });
    }
    return [...winners.values()];
  });
  return { groups, problems, isShared };
}

const hostsOf = ({ servers }: RouteGroup) => [...new Set([...servers.keys()].map(({ agent }) => agent ?? 'no agent'))];
const matchOf = ({ route }: RouteGroup) =>
  JSON.stringify([
    route?.entryPoints,
    route?.priority,
    route?.tls !== undefined,
    route?.takesEntryPoints ?? false,
    route?.isBelow ?? false,
  ]);
