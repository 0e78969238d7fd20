/**
 * Settings that have no effect with the routing algorithms in use. They are probably mistakes, but cannot change answers: a warning each.
 * Client regions have a file of their own: `client-regions.ts`.
 */

import { durationMs } from '../../base/values/duration.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { inheritedCheck, singleChecksOf } from '../../projections/health/check-parts.ts';
import { checkTimesOf, outerChecksIn, reusesMaxOf } from '../../projections/health/check-settings.ts';
import { peerSettings } from '../../projections/intent/peers.ts';
import { canOverflow } from '../../projections/routing/select-regions.ts';
import { type ConfigurationProblem, warning } from './problem.ts';

export function* ignoredSettings(configuration: Configuration): Iterable<ConfigurationProblem> {
  yield* ignoredDomainSettings(configuration);
  yield* ignoredRegionSettings(configuration);
  yield* ignoredWeights(configuration);
  yield* ignoredLatencies(configuration);
  yield* ignoredTailscale(configuration);
  yield* ignoredPeers(configuration);
  yield* ignoredDetail(configuration);
  yield* ignoredOutlierDetection(configuration);
  yield* ignoredKeptConnections(configuration);
}

/** A file without servers gets no warning about their checks: servers may be added at run time. */
function* ignoredKeptConnections({ mode, overwatch: { validation }, regions, domains }: Configuration): Iterable<ConfigurationProblem> {
  if (validation.keep_connections !== true) return;
  const path = ['overwatch', 'validation', 'keep_connections'];
  if (mode !== 'overwatch' || !validation.enabled)
    return yield warning(path, 'no effect: only the health checks of an overwatch keep connections', 'remove it');
  const outerOf = outerChecksIn({ domains });
  for (const { servers, health_check: ofRegion = {} } of regions) {
    for (const { service, health_check: own } of servers) {
      const check = inheritedCheck(outerOf(ofRegion, service), own);
      if (singleChecksOf(check).some((single) => reusesMaxOf(single, checkTimesOf(validation, check).intervalMs) > 0)) return;
    }
  }
  const remedy = 'remove it, or use https checks with an interval of at most 30s, without POST or a Connection header';
  if (regions.some(({ servers }) => servers.length > 0)) yield warning(path, 'no effect on the servers of this file', remedy);
}

function* ignoredOutlierDetection({ overwatch: { validation }, domains }: Configuration): Iterable<ConfigurationProblem> {
  for (const [index, domain] of domains.entries()) {
    if (domain.outlier_detection !== true || validation.outlier_detection !== false) continue;
    const remedy = 'remove overwatch.validation.outlier_detection: false on each overwatch';
    yield warning(['domains', index, 'outlier_detection'], 'no effect: a name can only opt out', remedy);
  }
}

function* ignoredDetail({ mode, metrics }: Configuration): Iterable<ConfigurationProblem> {
  if (metrics.detail === 'summary' && (mode === 'agent' || mode === 'monitor'))
    yield warning(['metrics', 'detail'], 'no effect: only an overwatch has series that are merged', 'remove it');
}

function* ignoredPeers({ overwatch }: Configuration): Iterable<ConfigurationProblem> {
  const { enabled, key_sync: keySync } = overwatch.dnssec;
  if (!enabled && keySync.peers.length > 0) {
    const remedy = 'list them in overwatch.peers, and set overwatch.peer_address';
    yield warning(['overwatch', 'dnssec', 'key_sync', 'peers'], 'no effect while DNSSEC is disabled', remedy);
  }
  if (overwatch.peers?.length && peerSettings(overwatch).listenAddress === undefined) {
    yield warning(['overwatch', 'peers'], 'peers cannot connect to this node', 'set overwatch.peer_address, such as ":8443"');
  }
}

interface DomainSetting {
  readonly setting: keyof Domain;
  /** Whether it has another value than the default. */
  readonly isSet: (domain: Domain) => boolean;
  readonly hasEffect: (domain: Domain) => boolean;
  /** The settings that give it an effect. */
  readonly needs: string;
}

const uses =
  (...algorithms: readonly Domain['routing_algorithm'][]) =>
  ({ routing_algorithm: algorithm }: Domain) =>
    algorithms.includes(algorithm);

const usesOverflow = (domain: Domain) => domain.overflow === 'proportional' && canOverflow(domain);

/** Every setting of a domain that only some algorithms use. */
const domainSettings: readonly DomainSetting[] = [
  {
    setting: 'failover_between',
    isSet: ({ failover_between: between }) => between !== 'servers',
    hasEffect: uses('failover'),
    needs: 'routing_algorithm: failover',
  },
  { setting: 'failback', isSet: ({ failback }) => failback !== 'auto', hasEffect: uses('failover'), needs: 'routing_algorithm: failover' },
  {
    setting: 'failback_delay',
    isSet: ({ failback_delay: delay }) => durationMs(delay) !== durationMs('5m'),
    hasEffect: (domain) => uses('failover')(domain) && domain.failback === 'delay',
    needs: 'routing_algorithm: failover with failback: delay',
  },
  {
    setting: 'min_healthy_share',
    isSet: ({ min_healthy_share: share = 0 }) => share > 0,
    hasEffect: (domain) => uses('geolocation', 'learned_latency', 'failover')(domain) && !usesOverflow(domain),
    needs: 'geolocation, learned_latency or failover, without overflow',
  },
  {
    setting: 'overflow',
    isSet: ({ overflow }) => overflow === 'proportional',
    hasEffect: canOverflow,
    needs: 'another algorithm than latency, and with failover also failover_between: regions',
  },
  {
    setting: 'slow_start',
    isSet: ({ slow_start: duration }) => durationMs(duration) > 0,
    hasEffect: uses('weighted'),
    needs: 'routing_algorithm: weighted',
  },
  {
    setting: 'latency_config',
    isSet: ({ latency_config: settings }) => settings !== undefined,
    hasEffect: uses('latency'),
    needs: 'routing_algorithm: latency',
  },
];

function* ignoredDomainSettings({ domains }: Configuration): Iterable<ConfigurationProblem> {
  for (const [index, domain] of domains.entries()) {
    for (const { setting, isSet, hasEffect, needs } of domainSettings) {
      if (!isSet(domain) || hasEffect(domain)) continue;
      const used = `${domain.routing_algorithm}${usesOverflow(domain) ? ' with overflow' : ''}`;
      yield warning(['domains', index, setting], `ignored: this name uses ${used}`, `remove it, or use ${needs}`);
    }
  }
}

/** Regions without domains are skipped: these may be added at run time. */
function* ignoredRegionSettings({ regions, domains }: Configuration): Iterable<ConfigurationProblem> {
  for (const [index, { name, weight, capacity }] of regions.entries()) {
    // Readiness compares `capacity` with `weight`, whatever the domains use.
    const own = weight === undefined || capacity !== undefined ? [] : domains.filter((domain) => domain.regions.includes(name));
    if (own.length === 0 || own.some((domain) => usesOverflow(domain) || (domain.min_healthy_share ?? 0) > 0)) continue;
    if (own.every(uses('failover'))) {
      yield warning(
        ['regions', index, 'weight'],
        `ignored: all names of ${name} use failover`,
        'remove it, or use routing_algorithm: weighted',
      );
    }
  }
}

/** Agents that measure latencies, although these do not count: see `projections/clients/latencies.ts`. */
function* ignoredLatencies({ domains, overwatch }: Configuration): Iterable<ConfigurationProblem> {
  const { agent_tokens: tokens, latency_learning: learning } = overwatch;
  const tokenOf = (service: string) => {
    const configured = Object.hasOwn(tokens, service) ? tokens[service] : undefined;
    return typeof configured === 'object' ? configured.token : configured;
  };
  for (const [index, service] of learning?.services?.entries() ?? []) {
    if (tokenOf(service) !== undefined) continue;
    const remedy = 'add a token to overwatch.agent_tokens, or remove it';
    yield warning(['overwatch', 'latency_learning', 'services', index], `ignored: no agent has a token of ${service}`, remedy);
  }
  const learned = domains.filter(({ routing_algorithm: algorithm }) => algorithm === 'learned_latency');
  if (learning?.services !== undefined || new Set(learned.map(({ name }) => tokenOf(name))).size < 2) return;
  yield warning(
    ['overwatch', 'latency_learning'],
    `latencies count only from agents with the tokens of all ${learned.length} names with learned_latency`,
    'list names whose agents may measure for all of them in overwatch.latency_learning.services',
  );
}

function* ignoredTailscale({ mode, tailscale, overwatch }: Configuration): Iterable<ConfigurationProblem> {
  if (mode !== 'overwatch' || tailscale === undefined || overwatch.gossip !== undefined) return;
  yield warning(['tailscale'], 'ignored: this overwatch has no gossip', 'add overwatch.gossip, or remove tailscale');
}

const usingWeights: ReadonlySet<string> = new Set([
  'weighted',
  'geolocation',
  'sticky',
  'latency',
  'learned_latency',
] satisfies Domain['routing_algorithm'][]);

/** Different weights with an algorithm that ignores them. A weight of 0 drains a server under every algorithm. */
function* ignoredWeights({ regions, domains }: Configuration): Iterable<ConfigurationProblem> {
  const unweighted = domains.filter((domain) => !uses('failover')(domain) || domain.failover_between === 'servers');
  const algorithmOf = new Map(unweighted.map(({ name, routing_algorithm: algorithm }) => [name, algorithm]));
  const first = new Map<string, number>();
  for (const [regionIndex, { servers }] of regions.entries()) {
    for (const [serverIndex, { service, weight }] of servers.entries()) {
      const algorithm = algorithmOf.get(service);
      if (algorithm === undefined || usingWeights.has(algorithm) || weight === 0) continue;
      if (first.has(service) && first.get(service) !== weight) {
        algorithmOf.delete(service);
        yield warning(
          ['regions', regionIndex, 'servers', serverIndex, 'weight'],
          `ignored: ${service} uses ${algorithm}, which does not use weights`,
          'use routing_algorithm: weighted, or give its servers the same weight',
        );
      }
      first.set(service, weight);
    }
  }
}
