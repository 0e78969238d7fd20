/**
 * Which clients cannot leave a region, or return to it. It reads the flags of servers and computes no answer, because a region may have
 * thousands of names. Servers in other regions that are being drained do not count, so the result describes the end of all moves.
 */

import { runSteps, type Steps } from '../../base/steps.ts';
import { type Family, familyOf } from '../answers/address-family.ts';
import { areFamiliesIndependent, borrowsIpv4 } from '../answers/family-groups.ts';
import { type Flags, reallyWorks } from '../decision/condition.ts';
import { ownSourcesOf, readFlags } from '../servers/read-sources.ts';
import { flagsOf } from '../servers/sources.ts';
import type { State } from '../state.ts';
import { serversInUse, servicesOfDrain } from './traffic-moves.ts';

export interface DrainReport {
  /** Those with servers in the region. */
  readonly services: readonly string[];
  /** Those without a healthy server elsewhere. */
  readonly withoutOtherRegion: readonly string[];
  /** client region -> the other services in which its `allowed_regions` contain no healthy server elsewhere. */
  readonly cannotLeave: ReadonlyMap<string, readonly string[]>;
  /** Those that have another region, but lose an address family. */
  readonly lostFamilies: readonly LostFamily[];
  /** Those whose servers in the region would receive clients without the drain, but none is healthy. */
  readonly withoutHealthyServer: readonly string[];
}

interface LostFamily {
  readonly family: Family;
  readonly independent: boolean;
  readonly services: string[];
}

const works = (flags: Flags): boolean => reallyWorks(flags) && !flags.isLeaving;

/** `only`: null: all services. */
export function drainReport(state: State, region: string, only: readonly string[] | null): DrainReport {
  return runSteps(drainReportInSteps(state, region, only));
}

export function* drainReportInSteps(state: State, region: string, only: readonly string[] | null): Steps<DrainReport> {
  const restricted = [...(state.configuration?.regions.values() ?? [])].filter(({ allowed_regions: allowed }) => allowed?.includes(region));
  const services: string[] = [];
  const withoutOtherRegion: string[] = [];
  const cannotLeave = new Map<string, string[]>();
  const lost = new Map<string, LostFamily>();
  const withoutHealthyServer: string[] = [];
  for (const service of new Set(only ?? servicesOfDrain(state, { region }))) {
    yield;
    const servers = serversInUse(state, service);
    if (!servers.some((server) => server.region === region)) continue;
    services.push(service);
    const others = new Set<string>();
    const otherFamilies = new Set<Family>();
    for (const server of servers) {
      const family = familyOf(server.address);
      if (server.region === region || server.weight === 0 || (others.has(server.region) && otherFamilies.has(family))) continue;
      if (!works(readFlags(state, server))) continue;
      others.add(server.region);
      otherFamilies.add(family);
    }
    const own = servers.filter((server) => server.region === region);
    const weighted = own.filter(({ weight }) => weight > 0);
    const ownFamilies = new Set(
      weighted.flatMap((server) => (works(flagsOf(ownSourcesOf(state, server))) ? familyOf(server.address) : [])),
    );
    if (weighted.length > 0 && ownFamilies.size === 0) withoutHealthyServer.push(service);
    const independent = hasSetting(state, service, areFamiliesIndependent);
    // The drained region then stays in the answers if it has one family only, and no other region has that.
    const isBorrowed = hasSetting(state, service, borrowsIpv4) && own.every(({ address }) => familyOf(address) === 'A');
    const mayStay = independent || isBorrowed || countAsOne(state, service, others);
    if (others.size === 0 || (mayStay && own.every(({ address }) => !otherFamilies.has(familyOf(address)))))
      withoutOtherRegion.push(service);
    else
      for (const family of ownFamilies)
        if (!otherFamilies.has(family))
          lost
            .getOrInsertComputed(`${family} ${independent}`, (): LostFamily => ({ family, independent, services: [] }))
            .services.push(service);
    for (const { name, allowed_regions: allowed = [] } of others.size === 0 ? [] : restricted)
      if (!allowed.some((each) => others.has(each))) cannotLeave.getOrInsertComputed(name, () => []).push(service);
  }
  return { services, withoutOtherRegion, cannotLeave, lostFamilies: [...lost.values()], withoutHealthyServer };
}

function hasSetting({ configuration: active }: State, service: string, applies: typeof borrowsIpv4): boolean {
  const domain = active?.domains.get(service);
  return active !== undefined && domain !== undefined && applies(active.configuration, domain);
}

/** Whether the service answers from all regions as one pool, as in `routing/select-regions.ts`. */
function countAsOne({ configuration: active }: State, service: string, regions: ReadonlySet<string>): boolean {
  const algorithm = active?.domains.get(service)?.routing_algorithm;
  return (
    (algorithm === 'round-robin' || algorithm === 'weighted') &&
    [...regions].every((name) => active?.regions.get(name)?.weight === undefined)
  );
}
