/**
 * The routes from the labels of a server on this overwatch, with its settings and the labels of other hosts. The document for Traefik and the
 * status of the agent both use it.
 *
 *     a router                                                          result
 *     is of a name and host whose labels have a lost secret             problem, and no route
 *     takes entry points that are not reserved for the name             problem, and no route
 *     names an entry point that is reserved for another name            the same
 *     is not for HTTP, and the service has middlewares                  the same: it would bypass them
 *     matches names below, and its agent lacks a token of one           the same
 *     has an option that Traefik may lack                               problem, and routes without servers; or a notice, if it is dispensable
 *     names a middleware of its container                               that one
 *     names one of other containers, whose agents may claim the name    that one, if all of them agree
 *     names any other, or its `forwardauth` has no usable address       problem, and routes without servers: no other router gets the requests
 */

import { isDeepStrictEqual } from 'node:util';
import { createMemo } from '../../base/memoize.ts';
import { tiers } from '../../base/values/vocabulary.ts';
import { defaultTraefikService, type TraefikService, type TraefikSettings } from '../../events/settings/traefik.ts';
import { labelsOn } from '../../projections/agents/container-labels.ts';
import { isUnreadyContainer } from '../../projections/agents/container-servers.ts';
import { trusted } from '../../projections/agents/trust.ts';
import { answerOf } from '../../projections/answers/answers.ts';
import { hasProven } from '../../projections/configuration/wildcards.ts';
import { endpointText } from '../../projections/servers/endpoint.ts';
import { type Server, serverOf, serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import { hasAllSecrets, plainLabels } from '../secrets/label-secrets.ts';
import type { Secrets } from '../secrets/secret-store.ts';
import { containerIn, expandMiddlewares, onlyDefine } from './label-middlewares.ts';
import { type LabelRouter, type LabelRouters, labelRoutersOf, mayCertify } from './label-routers.ts';
import { type LabelProblem, labelProblem, type Options } from './label-table.ts';
import { dispensableOption, laterOptionProblem, laterOptionsIn, readsLaterOptions, withoutDispensable } from './later-options.ts';
import { conditionFor, parentsOf } from './rule.ts';

/** A router of labels, for one domain. */
export interface Route extends Omit<LabelRouter, 'name' | 'rule' | 'port' | 'middlewares'> {
  /** The condition on requests besides the name; true: none. */
  readonly condition: string | true;
  /** Whether it is for the names below that of the domain. */
  readonly isBelow: boolean;
  /** References and definitions, in their order. */
  readonly middlewares: readonly (string | Options)[];
}

export interface ServerRoutes {
  /** `route`: undefined for the router of the domain. `port`: for UDP not that of the server. */
  readonly routes: readonly { readonly route: Route | undefined; readonly port: number }[];
  /** Why the server gets no requests. */
  readonly problem?: LabelProblem | undefined;
  /** An option that is left out, although the server gets requests. */
  readonly notice?: LabelProblem | undefined;
  /** Whether the result can depend on servers of other services. */
  readonly isShared?: boolean;
}

export const serviceSettingsOf = ({ services }: TraefikSettings, name: string): TraefikService =>
  Object.hasOwn(services, name) ? (services[name] as TraefikService) : defaultTraefikService;

/** Labels are replaced, never changed. */
const readLabels = createMemo<readonly string[], LabelRouters>();

const lostSecret: LabelProblem = {
  reason: 'this overwatch has lost a secret of its labels',
  remedy: 'start its agent, which reports the labels again',
};

function read(labels: readonly string[], secrets: Secrets): LabelRouters {
  if (!hasAllSecrets(labels, secrets)) return { problems: [lostSecret] };
  return readLabels.get(labels) ?? readLabels.keep(labels, labelRoutersOf(plainLabels(labels, secrets)));
}

/** Without the router of one backend, its requests would match a router of another backend, and bypass its middlewares. */
function dependsOnLostSecret({ labels, registry }: State, { agent, service }: Server, secrets: Secrets): boolean {
  if (agent === undefined || !labels.has(agent)) return false;
  return [...serversOf(registry, service)].some((each) => each.agent === agent && !hasAllSecrets(labelsOn(labels, each) ?? [], secrets));
}

function definitionIn(labels: readonly string[], secrets: Secrets, kind: string, name: string): Options | undefined {
  const result = read(labels, secrets);
  return 'sections' in result ? result.sections.get(kind)?.get(name) : undefined;
}

export function labelledRoutesOf(state: State, server: Server, settings: TraefikSettings, secrets: Secrets): ServerRoutes {
  if (dependsOnLostSecret(state, server, secrets)) return { routes: [], problem: lostSecret };
  const found = writtenRoutesOf(state, server, settings, secrets);
  const later = readsLaterOptions(settings) ? [] : found.routes.flatMap(({ route }) => (route ? laterOptionsOf(route) : []));
  if (later.length === 0) return found;
  const changed = (change: (route: Route) => Partial<Route>) =>
    found.routes.map(({ route, port }) => ({ route: route && { ...route, ...change(route) }, port }));
  const needed = later.find((option) => option !== dispensableOption);
  if (needed === undefined) {
    const routes = changed(({ middlewares }) => ({ middlewares: middlewares.map(withoutDispensable) }));
    return { ...found, routes, notice: laterOptionProblem(dispensableOption) };
  }
  const routes = changed(() => ({ middlewares: [], observability: undefined, loadBalancer: {} }));
  return { ...found, routes, problem: found.problem ?? laterOptionProblem(needed) };
}

function laterOptionsOf({ protocol, middlewares, observability, loadBalancer }: Route): readonly string[] {
  return [
    ...laterOptionsIn(`${protocol}.routers`, { observability }),
    ...laterOptionsIn(`${protocol}.services`, { loadBalancer }),
    ...middlewares.flatMap((used) => (typeof used === 'string' ? [] : laterOptionsIn(`${protocol}.middlewares`, used))),
  ];
}

function writtenRoutesOf(state: State, server: Server, settings: TraefikSettings, secrets: Secrets): ServerRoutes {
  const { service } = server;
  const labels = labelsOn(state.labels, server) ?? [];
  if (onlyDefine(labels)) return { routes: [{ route: undefined, port: server.port }] };
  const own = serviceSettingsOf(settings, service);
  const refuse = (reason: string): ServerRoutes => ({
    routes: [],
    problem: { reason, remedy: 'change the labels, or the service in publishers.traefik.services' },
  });
  if (own.protocol !== 'http' || service.startsWith('*.'))
    return refuse('labels apply only to one name, without a protocol in its settings');
  const result = read(labels, secrets);
  if ('problems' in result) return { routes: [], problem: result.problems[0] };
  const routes: ServerRoutes['routes'][number][] = [];
  let problem: LabelProblem | undefined;
  let isShared = false;
  const scoped = result.routers.flatMap((router) =>
    [false, ...(parentsOf(router.rule).includes(service) ? [true] : [])].map((isBelow) => ({ ...router, isBelow })),
  );
  for (const { name, port, rule, ...router } of scoped) {
    const { protocol, takesEntryPoints, isBelow } = router;
    const condition = rule === undefined || conditionFor(rule, isBelow ? `.${service}` : service);
    if (condition === false) continue;
    const label = `traefik.${protocol}.routers.${name}`;
    if (isBelow && !mayClaimBelow(state, server))
      return {
        routes: [],
        problem: labelProblem(`${label}.rule`, `matches names below ${service}, and the agent lacks a token of these`, 'name each host'),
      };
    const foreign = foreignEntryPoint(router, service, settings, label);
    if (foreign !== undefined) return { routes: [], problem: foreign };
    if (protocol !== 'http' && own.middlewares.length > 0) return refuse(`${label} would bypass the middlewares of the service`);
    const entryPoints = router.entryPoints?.filter((used) => takesEntryPoints || (own.entry_points?.includes(used) ?? true)).sort();
    if (entryPoints?.length === 0) return refuse('a router has none of the entry_points of the service');
    const certificates = router.certificates
      .map((names) => names.filter((one) => mayCertify(service, one)))
      .filter((names) => names.length > 0);
    const fail = ({ reason, remedy }: LabelProblem) => {
      problem ??= { reason: `the label ${label}.middlewares ${reason}`, remedy };
    };
    const expanded = expandMiddlewares(router.middlewares, (used) => {
      const written = definitionIn(labels, secrets, `${protocol}.middlewares`, used);
      if (written !== undefined && !('forwardAuth' in written)) return written;
      isShared = true;
      const shared = sharedMiddleware(state, secrets, service, `${protocol}.middlewares`, used, written);
      return 'definition' in shared ? shared.definition : void fail(shared);
    });
    if ('reason' in expanded) fail(expanded);
    const route = { ...router, condition, entryPoints, certificates, middlewares: 'reason' in expanded ? [] : expanded };
    routes.push({ route, port: protocol === 'udp' ? (port as number) : server.port });
  }
  if (routes.length === 0) return refuse('no rule in its labels matches the name');
  if (problem === undefined) return { routes, isShared };
  return { routes: routes.map(({ route, port }) => ({ route: route && { ...route, middlewares: [] }, port })), problem, isShared };
}

function mayClaimBelow({ configuration: active, trust }: State, { service, agent = '' }: Server): boolean {
  const withToken = Object.keys(active?.configuration.overwatch.agent_tokens ?? {}).filter((name) => name.endsWith(`.${service}`));
  // No domain has a space, so it stands for any other name.
  return [` .${service}`, ...withToken].every((name) => hasProven(active, trusted(trust, agent) ?? { services: [] }, name));
}

function foreignEntryPoint(
  { entryPoints = [], takesEntryPoints }: Pick<LabelRouter, 'entryPoints' | 'takesEntryPoints'>,
  service: string,
  { reserved_entry_points: reserved = {} }: TraefikSettings,
  label: string,
): LabelProblem | undefined {
  const name = entryPoints.find((used) => (Object.hasOwn(reserved, used) ? reserved[used] !== service : takesEntryPoints));
  if (name === undefined) return undefined;
  if (Object.hasOwn(reserved, name))
    return labelProblem(`${label}.entrypoints`, `has ${name}, which is reserved for ${reserved[name]}`, 'use another');
  return {
    reason: `the label ${label}.entrypoints would take all of ${name}`,
    remedy: `set publishers.traefik.reserved_entry_points: { ${name}: ${service} } on each overwatch`,
  };
}

/** `own`: the definition of the container itself, which then only those of its service with the same one share. */
function sharedMiddleware(
  state: State,
  secrets: Secrets,
  service: string,
  kind: string,
  name: string,
  own: Options | undefined,
): { readonly definition: Options } | LabelProblem {
  const mayClaim = (agent: string | undefined, claimed: string) =>
    hasProven(state.configuration, trusted(state.trust, agent ?? '') ?? { services: [] }, claimed);
  const sources: { readonly server: Server; readonly definition: Options }[] = [];
  for (const [agent, backends] of state.labels)
    for (const backend of mayClaim(agent, service) ? backends.values() : []) {
      const definition = definitionIn(backend.labels, secrets, kind, name);
      const server = definition && serverOf(state.registry, backend.service, backend.address, backend.port);
      if (definition === undefined || server?.agent !== agent) continue;
      if (own === undefined || (server.service === service && isDeepStrictEqual(own, definition))) sources.push({ server, definition });
    }
  const definition = sources[0]?.definition;
  if (definition === undefined) {
    const remedy = `start a served container that defines it, on a host with the token of ${service}, or define it in Traefik's file provider (NAME@file)`;
    return { reason: `names ${name}, which no container defines`, remedy };
  }
  if (sources.some((source) => !isDeepStrictEqual(source.definition, definition))) {
    const hosts = [...new Set(sources.map(({ server }) => server.agent))].sort().join(', ');
    return {
      reason: `names ${name}, which containers on ${hosts} define differently`,
      remedy: 'give them the same labels, or other names',
    };
  }
  const forwardAuth = definition.forwardAuth as { readonly address?: string } | undefined;
  if (forwardAuth === undefined) return { definition };
  const asked = containerIn(forwardAuth.address ?? '');
  if (asked === undefined) {
    const host = forwardAuth.address?.split('/')[2] ?? '';
    if (state.configuration?.domains.has(host) && sources.some(({ server }) => mayClaim(server.agent, host))) return { definition };
    return {
      reason: `refers to ${name}, whose address is no name of its token`,
      remedy: "correct it, or define it in Traefik's file provider (NAME@file)",
    };
  }
  const best = bestOf(
    state,
    sources.map(({ server }) => server),
  );
  if (best === undefined)
    return { reason: `names ${name}, whose container ${asked.name} is not healthy`, remedy: 'read the status of its agent' };
  const address = `${asked.scheme}://${endpointText(best.address, best.port)}${asked.path}`;
  return { definition: { ...definition, forwardAuth: { ...forwardAuth, address } } };
}

/** Never one without a tier: its port may be that of another container now, whose status 200 would admit all clients. */
function bestOf(state: State, servers: readonly Server[]): Server | undefined {
  const keyOf = ({ address, port }: Server) => endpointText(address, port);
  const tierOf = (server: Server) =>
    answerOf(state, server.service)
      ?.candidates.flatMap((candidate) => candidate.servers)
      .find((evaluated) => keyOf(evaluated.server) === keyOf(server))?.tier;
  const ready = servers.filter((server) => !isUnreadyContainer(state, server)).sort((one, other) => (keyOf(one) < keyOf(other) ? -1 : 1));
  return tiers.flatMap((tier) => ready.filter((server) => tierOf(server) === tier))[0];
}

/** The backends of the agent that get no requests from Traefik because of their labels. */
export function unservedBackends(
  state: State,
  agent: string,
  secrets: Secrets,
): readonly (LabelProblem & Pick<Server, 'service' | 'address' | 'port'>)[] {
  const settings = state.configuration?.configuration.publishers.traefik;
  return [...(state.labels.get(agent)?.values() ?? [])].flatMap(({ service, address, port }) => {
    const server = serverOf(state.registry, service, address, port);
    const problem = settings && server?.agent === agent ? labelledRoutesOf(state, server, settings, secrets).problem : undefined;
    return problem === undefined ? [] : [{ service, address, port, ...problem }];
  });
}
