/**
 * Connects the containers of this host with the agent's report: which backends they have, what the agent claims about each, and why a
 * container has none.
 *
 *     backend of a container                                 result
 *     its service has no token                               problem
 *     another container or `agent.backends` has the same     problem
 *     more services, backends or labels than the limits      problem
 *     any other                                              checked and claimed
 */

import { identityLimits } from '../../../cluster/identity/limits.ts';
import { type Container, portRelayLabel } from '../../../inputs/discovery/docker/container.ts';
import { backendsOf, type ContainerBackend, type ContainerProblem } from '../../../inputs/discovery/docker/container-backends.ts';
import { needsDerivedName } from '../../../inputs/discovery/docker/container-routes.ts';
import { type DerivedName, derivedNames, type NameClaims } from '../../../inputs/discovery/docker/derived-names.ts';
import { bytesOfLabels } from '../../../inputs/labels/label-routers.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import type { AgentSettings } from '../agent-settings.ts';
import { tokensOf, tokensOfDiscovered } from '../links/service-tokens.ts';
import { privateAddressOf } from '../reports/host-description.ts';
import { type BackendSettings, watchedKeyOf } from './watched-backends.ts';

export interface DiscoveredBackend extends BackendSettings, Pick<ContainerBackend, 'labels' | 'isExposed'> {
  readonly container: Container;
  /** Undefined: its name is from a label. */
  readonly derived?: DerivedName['source'];
}

/** Of all backends: a quarter of the longest message. */
const labelBytesMax = identityLimits.messageBytesMax / 4;
const tooManyLabels = {
  reason: `the labels traefik.* of this host exceed ${labelBytesMax} bytes`,
  remedy: "move middlewares to Traefik's file provider",
};

/** Labels of one container can cause thousands, and each is logged. */
const problemsMax = 10;

export interface DiscoveredContainer {
  readonly container: Container;
  readonly backends: readonly DiscoveredBackend[];
  readonly problems: readonly ContainerProblem[];
}

/** In the order of the containers. `tailscaleAddress`: undefined if there is none, or it is not known yet. */
export function discoverBackends(
  containers: readonly Container[],
  settings: AgentSettings,
  tailscaleAddress?: string,
  claims: NameClaims = { all: [] },
): readonly DiscoveredContainer[] {
  const { docker, backends: configured } = settings;
  const place = {
    network: docker?.network,
    hostAddress: privateAddressOf(settings, tailscaleAddress),
    publicAddresses: settings.host?.public_addresses ?? [],
  };
  const isListed = (name: string) => Object.hasOwn(settings.identity.tokens, name);
  const derived =
    docker?.domain === undefined
      ? undefined
      : derivedNames(containers.filter(needsDerivedName), { domain: docker.domain, isListed, claims });
  const owners = new Map(configured.map((backend) => [watchedKeyOf(backend), 'agent.backends']));
  const names = new Set(tokensOf(settings).keys());
  const room = { backends: identityLimits.backendsMax - configured.length, labelBytes: labelBytesMax };

  const problemOf = (backend: ContainerBackend): ContainerProblem | undefined => {
    const { service, address, port } = backend;
    if (bytesOfLabels(backend.labels) > room.labelBytes) return tooManyLabels;
    const tokens = tokensOfDiscovered(settings, service);
    const remedy = 'add it, or a wildcard above it, to agent.identity.tokens, or set agent.identity.service_token';
    if (tokens.size === 0) return { reason: `there is no token for ${service}`, remedy };
    const owner = owners.get(watchedKeyOf(backend));
    if (owner !== undefined)
      return { reason: `${owner} has ${service} at ${endpointText(address, port)} already`, remedy: 'give each its own port or name' };
    const added = [...tokens.keys()].filter((name) => !names.has(name));
    if (room.backends === 0 || names.size + added.length > identityLimits.servicesMax)
      return {
        reason: 'this agent has too many backends',
        remedy: `use a token for a wildcard, or at most ${identityLimits.servicesMax} names`,
      };
    for (const name of added) names.add(name);
    return undefined;
  };

  /** During a replacement, two containers share a port relay. It leads to the one with the name of the service, which is listed first. */
  const relays = new Set<string>();

  return containers.map((container) => {
    const relay = container.labels[portRelayLabel];
    if (container.state !== 'running' || (relay !== undefined && relays.has(relay))) return { container, backends: [], problems: [] };
    if (relay !== undefined) relays.add(relay);
    const named = derived?.get(container);
    const found = backendsOf(container, place, named);
    const problems = [...found.problems];
    /** Names of which a router is missing: its requests would match another one. */
    const incomplete = new Set<string>();
    const accepted = found.backends.flatMap((whole) => {
      // All services depend on a proxy: it stays a backend, without the middlewares that it defines.
      const isStripped = whole.service.startsWith('*.') && bytesOfLabels(whole.labels) > room.labelBytes;
      if (isStripped) problems.push(tooManyLabels);
      const backend = isStripped ? { ...whole, labels: [] } : whole;
      const problem = problemOf(backend);
      if (problem !== undefined) {
        problems.push(problem);
        if (!backend.service.startsWith('*.')) incomplete.add(backend.service);
        return [];
      }
      owners.set(watchedKeyOf(backend), container.name);
      room.backends -= 1;
      room.labelBytes -= bytesOfLabels(backend.labels);
      return [
        {
          ...settingsOf(backend),
          labels: backend.labels,
          container,
          ...(backend.isExposed && { isExposed: backend.isExposed }),
          ...(backend.service === named?.name && { derived: named.source }),
        },
      ];
    });
    const backends = accepted.filter(({ service }) => !incomplete.has(service));
    return { container, backends, problems: problems.slice(0, problemsMax) };
  });
}

const checkInterval = '5s';
/** Behind the proxy of the engine, neither overwatches nor the retries of Traefik notice a closed port. */
const connectCheck = { type: 'tcp', interval: '1s', retry_interval: '100ms' } as const;

function settingsOf({ healthPath, labels: _, isExposed: __, ...backend }: ContainerBackend): BackendSettings {
  if (healthPath === null) return { ...backend, health_check: connectCheck };
  const host = backend.service.startsWith('*.') ? {} : { host: backend.service };
  return { ...backend, health_check: { type: 'http', interval: checkInterval, path: healthPath, ...host } };
}
