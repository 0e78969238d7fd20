/** Gossip addresses of the overwatches of an agent: those in the configuration, else the hosts that `tailscale` selects. */

import type { Configuration } from '../../../events/settings/configuration.ts';
import { hostsMax, type TailscaleHosts, watchTailscaleHosts } from '../../../inputs/discovery/tailscale-hosts.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { Host } from '../../../platform/host/host.ts';
import { parseListenAddress } from '../../../platform/listen.ts';
import type { Logger } from '../../../platform/logger.ts';
import { endpointText } from '../../../projections/servers/endpoint.ts';
import type { AgentStatus } from '../control/control-messages.ts';

export interface OverwatchAddresses {
  current(): readonly string[];
  /** The Tailscale address of this host; undefined: not known, or `tailscale` is not set. */
  hostAddress(): string | undefined;
  status(): AgentStatus['tailscale'];
  /** Sets the function that is called after each change. */
  onChange(callback: () => void): void;
  stop(): void;
}

export interface OverwatchAddressOptions {
  /** It has a section `agent`. */
  readonly configuration: Pick<Configuration, 'agent' | 'tailscale'>;
  readonly clock: Clock;
  readonly logger: Logger;
}

export async function openOverwatchAddresses(
  host: Host,
  { configuration, clock, logger }: OverwatchAddressOptions,
): Promise<OverwatchAddresses> {
  const { tailscale, agent } = configuration;
  const configured = agent?.gossip.overwatch_nodes;
  if (tailscale === undefined) {
    const none = () => undefined;
    return { current: () => configured ?? [], hostAddress: none, status: none, onChange: none, stop: none };
  }
  const withSelf = (address: string) => !isOwnGossip(agent?.gossip.bind_address ?? '', address, tailscale.port);
  const selection = { tags: configured === undefined ? tailscale.tags : null, withSelf };
  const hosts = await watchTailscaleHosts(host, { socket: tailscale.socket, ...selection, clock, logger });
  return {
    current: () => configured ?? hosts.addresses().map((address) => endpointText(address, tailscale.port)),
    hostAddress: hosts.ownAddress,
    status: () => ({ address: hosts.ownAddress() ?? null, problem: configured === undefined ? problemOf(hosts, tailscale.tags) : null }),
    onChange: hosts.onChange,
    stop: hosts.stop,
  };
}

/** Whether the gossip of this agent, and not an overwatch, listens at the port of overwatches on this host. */
function isOwnGossip(bind: string, address: string, port: number): boolean {
  const listen = parseListenAddress(bind);
  return listen?.port === port && ['', '0.0.0.0', '::', address].includes(listen.host);
}

/**
 * As a sentence with a remedy; null: none.
 *
 *     tailscaled     selected hosts     problem
 *     fails          any                its error
 *     works          none               no host has the tags
 *     works          too many           some are not used
 *     works          others             none
 */
function problemOf(hosts: TailscaleHosts, tags: readonly string[]): string | null {
  const problem = hosts.problem();
  if (problem !== undefined) return `${problem.reason}: ${problem.remedy}`;
  const which = tags.length === 0 ? 'other host in the tailnet is online' : `online host of the tailnet has the tag ${tags.join(' or ')}`;
  if (hosts.addresses().length === 0) return `no ${which}: add one with an overwatch, or correct tailscale.tags`;
  return hosts.isTruncated() ? `only ${hostsMax} hosts are used: set tailscale.tags to a tag that only hosts with overwatches have` : null;
}
