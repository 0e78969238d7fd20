/**
 * Overrides by people and tools. Both are stored for each server, so that clearing one makes the other visible again.
 * `read-sources.ts` defines which one decides.
 *
 * DNS returns addresses, so a new port must not end the override of a port. While its port is gone, the override covers the ports that
 * the address has got since. It never covers a port that existed beside its own.
 */

import { deleteNested } from '../../base/maps.ts';
import type { Mutable } from '../../base/mutable.ts';
import type { Actor, DataOf, EventOf } from '../../events/event.ts';
import { type MutableDeadlines, setDeadline } from '../deadlines.ts';
import { targetText } from '../servers/endpoint.ts';
import { type Registry, type Server, serverOf } from '../servers/registry.ts';

export type Authority = DataOf<'override.set'>['authority'];

export interface Override extends DataOf<'override.set'> {
  readonly at: number;
  /** Set if it replaced one that had taken the target out, and keeps it out: when the first began. */
  readonly outSince?: number | undefined;
  readonly position: number;
  readonly actor: Actor | undefined;
  /** The agent that was assigned to the target when the override was set; undefined: none, or several. */
  readonly agent: string | undefined;
  /**
   * Set once its port is gone: it covers the ports that were added after this time. -1: the port was gone when the override arrived, as
   * on a peer that was away, so any port of the address may be the new one.
   */
  readonly followsSince?: number | undefined;
}

/** service -> `authority target` -> override. */
export type Overrides = ReadonlyMap<string, ReadonlyMap<string, Override>>;

/** The key of an override among those of its service. */
export function overrideKey({ authority, address, port }: Pick<Override, 'authority' | 'address' | 'port'>): string {
  return `${authority} ${targetText(address, port)}`;
}

export function evolveOverrides(
  {
    overrides,
    deadlines,
    registry,
  }: { readonly overrides: Mutable<Overrides>; readonly deadlines: MutableDeadlines; readonly registry: Registry },
  event: EventOf<'override.set' | 'override.cleared'>,
  agent: string | undefined,
): void {
  const { service, address, port } = event.data;
  const key = overrideKey(event.data);
  const until = event.type === 'override.set' ? event.data.until : null;
  if (event.type === 'override.cleared' || isExpired(until, event.at)) {
    deleteNested(overrides, service, key);
    setDeadline(deadlines, 'override-expires', `${service} ${key}`, null);
  } else {
    const { at, position, actor } = event;
    const ofService = overrides.getOrInsertComputed(service, () => new Map<string, Override>());
    const known = ofService.get(key);
    const isRenewal = known !== undefined && known.action !== 'up' && event.data.action !== 'up';
    const renewal = isRenewal && { outSince: known.outSince ?? known.at };
    const lacksPort = port !== null && serverOf(registry, service, address, port) === undefined;
    ofService.set(key, { at, position, actor, agent, ...event.data, ...renewal, ...(lacksPort && { followsSince: -1 }) });
    setDeadline(deadlines, 'override-expires', `${service} ${key}`, until);
  }
}

/** An override follows only a loss of its port that the fold has seen, so an upgrade does not revive a forgotten one. */
export function followLostPort(overrides: Mutable<Overrides>, { service, address, port }: Server): void {
  for (const authority of ['human', 'tool'] as const) {
    const override = overrideOn(overrides, authority, service, address, port);
    if (override !== undefined) overrides.get(service)?.set(overrideKey(override), { followsSince: override.at, ...override });
  }
}

/**
 * An override that has expired when it is set is not stored. It would otherwise last until time advances, which no
 * event records.
 */
function isExpired(until: number | null, at: number): boolean {
  return until !== null && until <= at;
}

/** The deadline `override-expires` fired. Returns the service whose override ended. */
export function expireOverride(overrides: Mutable<Overrides>, deadlineKey: string): string {
  const separator = deadlineKey.indexOf(' ');
  const service = deadlineKey.slice(0, separator);
  deleteNested(overrides, service, deadlineKey.slice(separator + 1));
  return service;
}

/**
 * Ends manual `up` overrides when another agent takes an address over: they were about the previous host. Overrides
 * that exclude a host stay, because it could otherwise return under another name. Overrides by tools stay as well.
 */
export function endOverridesOfOthers(
  overrides: Mutable<Overrides>,
  deadlines: MutableDeadlines,
  { service, address, port, agent }: { readonly service: string; readonly address: string; readonly port: number; readonly agent: string },
): void {
  for (const target of [port, null]) {
    const override = overrideOn(overrides, 'human', service, address, target);
    if (override?.action !== 'up' || override.agent === undefined || override.agent === agent) continue;
    const key = overrideKey(override);
    deleteNested(overrides, service, key);
    setDeadline(deadlines, 'override-expires', `${service} ${key}`, null);
  }
}

/** The override of that authority with exactly this target. */
export function overrideOn(
  overrides: Overrides,
  authority: Authority,
  service: string,
  address: string,
  port: number | null,
): Override | undefined {
  return overrides.get(service)?.get(overrideKey({ authority, address, port }));
}

/** Lower takes precedence, as in `decidingOverride`. */
export function rankOfOverride({ authority, port }: Pick<Override, 'authority' | 'port'>): number {
  return (authority === 'human' ? 0 : 2) + (port === null ? 1 : 0);
}

type Sources = { readonly overrides: Overrides; readonly registry: Registry };
type Target = Pick<Override, 'service' | 'address' | 'port'>;

/** Whether the server has taken the place of a port of its address, after the time `since`. */
export function succeedsPort(registry: Registry, server: Server | undefined, port: number | null, since: number): boolean {
  return server !== undefined && port !== null && server.registeredAt > since && !serverOf(registry, server.service, server.address, port);
}

/** The overrides that cover a server, by precedence: manual before tool, then its port, a former port, and its address. */
export function coveringOverrides({ overrides, registry }: Sources, { service, address, port }: Target): readonly Override[] {
  const ofService = overrides.get(service);
  if (ofService === undefined) return [];
  const server = port === null ? undefined : serverOf(registry, service, address, port);
  const covering: Override[] = [];
  for (const each of ofService.values()) {
    if (each.address !== address) continue;
    if ((each.port ?? port) === port || succeedsPort(registry, server, each.port, each.followsSince ?? Infinity)) covering.push(each);
  }
  const isFormer = (override: Override): number => Number(override.port !== port);
  return covering.sort((a, b) => rankOfOverride(a) - rankOfOverride(b) || isFormer(a) - isFormer(b) || b.position - a.position);
}

export function decidingOverride(state: Sources, target: Target): Override | undefined {
  return state.overrides.has(target.service) ? coveringOverrides(state, target)[0] : undefined;
}
