/**
 * Permissions of the agents that proved a service's token: the networks and addresses of their servers, and their share of the
 * answers. A token that is configured as a plain string uses the defaults of the other settings.
 */

import { memoize } from '../../base/memoize.ts';
import { hostOf, splitHostPort } from '../../base/values/host-port.ts';
import type { Configuration } from '../../events/settings/configuration.ts';
import type { AgentToken } from '../../events/settings/overwatch.ts';
import type { ActiveConfiguration } from '../configuration/configuration.ts';
import { tokenNameOf } from '../configuration/wildcards.ts';
import type { Intent } from '../intent/intent.ts';
import { hasSharedToken } from './shared-tokens.ts';
import type { Pin } from './trust.ts';

type AgentTerms = Omit<AgentToken, 'token'>;

export const defaultTerms: AgentTerms = { addresses: {}, max_share: 50 };

/** Of an entry of `overwatch.agent_tokens`; undefined: there is none. */
export function agentTermsOf(configuration: Configuration, service: string): AgentToken | undefined {
  const { agent_tokens: tokens } = configuration.overwatch;
  const configured = Object.hasOwn(tokens, service) ? tokens[service] : undefined;
  return typeof configured === 'string' ? { token: configured, ...defaultTerms } : configured;
}

/** The same for a service that the token of a wildcard, or a shared token, may cover. */
export function termsOfService(
  { configuration: active, intent }: { readonly configuration: ActiveConfiguration | undefined; readonly intent: Intent },
  service: string,
): AgentTerms | undefined {
  if (active === undefined) return undefined;
  const name = tokenNameOf(active, service);
  return agentTermsOf(active.configuration, name) ?? (hasSharedToken(intent, name) ? defaultTerms : undefined);
}

const ownersByAddress = memoize((addresses: AgentToken['addresses']): ReadonlyMap<string, readonly string[]> => {
  const agents = new Map<string, string[]>();
  for (const [agent, own] of Object.entries(addresses)) for (const one of own) agents.getOrInsertComputed(one, () => []).push(agent);
  return agents;
});

/** The agents that the configuration lists for this address; undefined: none are listed. */
export function listedAgents({ addresses }: AgentTerms, address: string): readonly string[] | undefined {
  return ownersByAddress(addresses).get(address);
}

/**
 * Whether the agent is reached at this address: the overwatch sent a secret there, and the agent returned it. With
 * NAT, several addresses or an agent in a container, the host may have the address although this returns false.
 */
export function isReachedAt({ address: pinnedAddress, legacy }: Pick<Pin, 'address' | 'legacy'>, address: string): boolean {
  return !legacy && isReachable(pinnedAddress) && hostOf(pinnedAddress) === address;
}

/**
 * Whether the address is one where the overwatch reached the agent. An address without a port is only the source of its
 * connections, which all hosts behind a NAT share.
 */
export function isReachable(pinnedAddress: string): boolean {
  return splitHostPort(pinnedAddress).port !== undefined;
}
