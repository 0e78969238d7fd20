/**
 * Describes the host to overwatches, together with the newest restarts of its containers.
 *
 *     agent.host    agent.docker    description
 *     set           any             as configured
 *     missing       set             the defaults, because restarts are part of it
 *     missing       missing         null: none, unless a backend has timed out
 *
 *     private_address    Tailscale address    public addresses    private address
 *     set                any                  any                 as configured
 *     missing            known                any                 the Tailscale address
 *     missing            unknown              some                the first public address
 *     missing            unknown              none                null: unknown
 */

import { identityLimits } from '../../../cluster/identity/limits.ts';
import {
  type ContainerRestart,
  containersCapability,
  type ExposedContainer,
  exposedCapability,
  type HostDescription,
  hostDescriptionMax,
  timeoutsCapability,
  unknownContainersCapability,
} from '../../../events/agents/heartbeats.ts';
import { host as hostSettings } from '../../../events/settings/discovery.ts';
import { truncateTextToBytes } from '../../../platform/truncate-text.ts';
import type { AgentSettings } from '../agent-settings.ts';

/** The address at which other hosts reach this one. `tailscaleAddress`: undefined if there is none, or it is not known yet. */
export function privateAddressOf({ host }: Pick<AgentSettings, 'host'>, tailscaleAddress: string | undefined): string | undefined {
  return host?.private_address ?? tailscaleAddress ?? host?.public_addresses[0];
}

/**
 * `restarts`: the newest ones. `containers`: how many of the claimed backends are containers, or after how many fixed ones they are unknown.
 * `exposed`, and `late`, the indexes of the backends that have only timed out: the first are described, as far as there is room.
 */
export function hostDescriptionOf(
  settings: Pick<AgentSettings, 'host' | 'docker'>,
  restarts: readonly ContainerRestart[],
  tailscaleAddress?: string,
  containers: number | { readonly unknownAfter: number } = 0,
  exposed: readonly ExposedContainer[] = [],
  late: readonly number[] = [],
): HostDescription | null {
  if (settings.host === undefined && settings.docker === undefined && late.length === 0) return null;
  const { public_addresses: publicAddresses, priority, capabilities: own } = settings.host ?? hostSettings.parse({});
  const ofExposed = exposed.map(({ container, port }) => `${exposedCapability}${port}:${container.replace(/[^!-~]/g, '?')}`.slice(0, 64));
  const capabilities = [...capabilitiesOf(containers), ...own, ...new Set(ofExposed), ...timeoutCapabilitiesOf(late)].slice(
    0,
    hostDescriptionMax.capabilities,
  );
  const privateAddress = privateAddressOf(settings, tailscaleAddress) ?? null;
  return { publicAddresses, privateAddress, priority, capabilities, restarts: restarts.map(sendable) };
}

function capabilitiesOf(containers: number | { readonly unknownAfter: number }): readonly string[] {
  if (typeof containers !== 'number') return [`${unknownContainersCapability}${containers.unknownAfter}`];
  return containers === 0 ? [] : [`${containersCapability}${containers}`];
}

/** So many indexes of three digits fit into one capability. */
const indexesMax = 11;

function timeoutCapabilitiesOf(indexes: readonly number[]): readonly string[] {
  const starts = Array.from({ length: Math.ceil(indexes.length / indexesMax) }, (_, part) => part * indexesMax);
  return starts.map((start) => `${timeoutsCapability}${indexes.slice(start, start + indexesMax).join(',')}`);
}

/** Texts of Docker and of programs in containers may contain control characters or be too long, and such a message cannot be sent. */
function sendable({ container, reason, at }: ContainerRestart): ContainerRestart {
  const lineOf = (text: string, bytesMax: number) => truncateTextToBytes(text.replace(/[\p{Cc}\p{Cs}]/gu, ' '), bytesMax) || '-';
  return { container: lineOf(container, 128), reason: lineOf(reason, identityLimits.reasonBytesMax), at };
}
