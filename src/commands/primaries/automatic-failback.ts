/**
 * What `failover --to` means for a name whose clients return by themselves. It ends the hold of the target, and leaves the rest to a shift:
 *
 *     the name                    the target                               besides the end of the hold
 *     has another algorithm       is held                                  nothing; rejected if it is not held
 *     any other                   is its first server                      a shift of all clients ends
 *     any other                   is a standby                             a shift of all clients, which no failure ends
 */

import { shellCommand } from '../../base/shell-command.ts';
import type { NewEvent } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import type { Domain } from '../../events/settings/domains.ts';
import { holdEnded } from '../../events/traffic-moves/primaries.ts';
import { candidatesWithin } from '../../projections/answers/answers.ts';
import type { Candidate } from '../../projections/answers/candidate-tiers.ts';
import { areFamiliesIndependent } from '../../projections/answers/family-groups.ts';
import { isFirstServer } from '../../projections/answers/primaries.ts';
import { mayStepIn } from '../../projections/answers/responding-servers.ts';
import { providerZoneOf } from '../../projections/configuration/provider-zone.ts';
import { reallyWorks } from '../../projections/decision/condition.ts';
import { healthOf } from '../../projections/health/health.ts';
import { isPassing } from '../../projections/health/votes.ts';
import { findHost, hostsOf } from '../../projections/hosts/hosts.ts';
import { entriesOf, holdPrefix, type Subject, wholeEntry } from '../../projections/intent/intent.ts';
import { outlierOf } from '../../projections/outliers/comparisons.ts';
import { detectsOutliers } from '../../projections/outliers/server-records.ts';
import type { Authority } from '../../projections/overrides/overrides.ts';
import { stateAfter } from '../../projections/preview.ts';
import type { State } from '../../projections/state.ts';
import { completeShiftOf, failoverMark } from '../../projections/traffic-moves/traffic-moves.ts';
import type { Rejection } from '../command.ts';
import type { Configured } from '../intent/intent-values.ts';
import { endEntry, shiftEntries } from '../traffic-moves/shifts.ts';
import type { ChoosePrimary } from './primary-commands.ts';

export interface Failover extends ChoosePrimary {
  readonly domain: Domain;
  readonly authority: Authority;
  /** The usable addresses of the target, IPv4 first. */
  readonly targets: readonly Candidate[];
  /** The entry that makes the target the primary. Undefined: the name has no primary, or an earlier server would take over at once. */
  readonly choice: IntentEntry | undefined;
}

/** Implements the table above. */
export function automaticEntries(failover: Failover, state: Configured): readonly IntentEntry[] | Rejection {
  const { domain, to, choice, expiresInMs } = failover;
  const service = domain.name;
  const stillResponds = ({ servers }: Candidate): boolean => servers.every((each) => mayStepIn(state, each));
  const target = failover.targets.find((each) => choice !== undefined || passesChecks(state, each) || stillResponds(each));
  if (target === undefined) {
    const remedy = `repeat the command when its checks pass. "${shellCommand`opengslb explain ${service}`}" shows the error`;
    return { rejected: 'target-unavailable', error: `${to} cannot receive the clients of ${service}: its last check has failed`, remedy };
  }
  const candidates = candidatesWithin(state, service, undefined);
  const addresses = repairedAddresses(failover, candidates, state);
  const held = addresses.filter((address) => outlierOf(state, service, address) !== undefined);
  // A peer may hold an address that this overwatch does not.
  const ends = addresses.map((address) => ({ ...holdSubject(service, address), value: {}, previous: { value: null } }));
  if (domain.routing_algorithm !== 'failover' && held.length === 0) return notHeld(failover, state);
  const shift = domain.routing_algorithm === 'failover' ? completeShiftOf(state, service) : undefined;
  if (domain.routing_algorithm !== 'failover' || isFirstServer(domain, candidates, target)) {
    if (expiresInMs !== undefined) return withoutEnd(`${to} is a usual server of ${service}, and keeps its clients without an end`);
    return [...ends, ...(choice === undefined ? [] : [choice]), ...(shift === undefined ? [] : [endEntry(shift, state.at)])];
  }
  const place = placeOf(failover, target, candidates, state);
  if (typeof place !== 'string') return place;
  // A shift rejects a target that is still held.
  const repairs = held.map((address): NewEvent => ({ type: 'hold.ended', data: { service, address, repairedAt: state.at } }));
  const repaired = held.length === 0 ? state : (stateAfter(state, repairs).after as Configured);
  const reason = `${failoverMark}${failover.reason}`.slice(0, 1_000);
  const whole = { to: place, steps: [100], everyMs: 0, reason, expiresInMs: expiresInMs ?? null, force: failover.force };
  const entries = shiftEntries({ kind: 'startShift', service, ...whole }, repaired, failover.authority, stillResponds(target));
  return 'rejected' in entries ? entries : [...ends, ...entries];
}

/** A server that is kept, set up, frozen or just below its threshold counts as healthy too, but clients would fail there. */
function passesChecks(state: State, { servers }: Candidate): boolean {
  return servers.every(({ server: { service, address, port }, condition }) => {
    const health = healthOf(state.health, service, address, port);
    return reallyWorks(condition) && (health === undefined || health.inside !== undefined || isPassing(health));
  });
}

/** A repair concerns the other address of the host too. A region with one server of each family counts as such a host. */
function repairedAddresses({ targets }: Failover, candidates: readonly Candidate[], state: State): readonly string[] {
  const [first] = targets as [Candidate];
  const inRegion = candidates.filter(({ regions }) => regions[0] === first.regions[0]);
  const isPair = inRegion.length === 2 && inRegion.some(({ family }) => family !== first.family);
  const host = findHost(hostsOf(state), first.address)?.addresses ?? [];
  const others = isPair ? inRegion : inRegion.filter(({ address }) => host.includes(address));
  return [...new Set([...targets, ...others].map(({ address }) => address))];
}

/** The target of the shift. A shift to one IPv4 address would leave the name without IPv6. */
function placeOf({ domain, to }: Failover, target: Candidate, candidates: readonly Candidate[], state: Configured): string | Rejection {
  if (domain.regions.includes(to)) return to;
  const region = target.regions[0] as string;
  const rivals = candidates.filter(({ family, regions }) => family === target.family && regions.includes(region));
  if (rivals.length === 1 || domain.failover_between === 'regions') return region;
  const hasOneFamily = candidates.every(({ family }) => family === target.family);
  if (hasOneFamily || areFamiliesIndependent(state.configuration.configuration, domain)) return target.address;
  if (rivals[0]?.address === target.address) return region;
  return {
    rejected: 'configuration-inconsistent',
    error: `${to} shares the region ${region} with an earlier server, so IPv4 and IPv6 of ${domain.name} cannot both move to it`,
    remedy: `drain the earlier servers instead: ${shellCommand`opengslb drain ${rivals[0]?.address ?? region} --name ${domain.name} --reason TEXT`}`,
  };
}

function notHeld({ domain, to }: Failover, { configuration }: Configured): Rejection {
  const shift = providerZoneOf(configuration.configuration) ? '' : '"opengslb shift" or ';
  return {
    rejected: 'configuration-inconsistent',
    error: `${domain.name} has no primary: its routing_algorithm is ${domain.routing_algorithm}, not failover. Nor does this overwatch hold ${to} as an outlier`,
    remedy: `move its clients with ${shift}"opengslb drain". To end a hold, run the command on the overwatch that reports the hold`,
  };
}

export const withoutEnd = (error: string): Rejection => ({
  rejected: 'configuration-inconsistent',
  error,
  remedy: 'repeat the command without --for',
});

const holdSubject = (service: string, address: string): Subject => ({ section: 'serial', name: `${holdPrefix}${service} ${address}` });

/** An entry that is not new may have arrived before an upgrade, when it had no effect. */
export function holdEffects(name: string, state: Configured, isNew: boolean): readonly NewEvent[] {
  const [service = '', address = ''] = name.slice(holdPrefix.length).split(' ');
  const repairedAt = repairTimeOf(state, service, address);
  const since = outlierOf(state, service, address)?.since ?? Number.POSITIVE_INFINITY;
  if (repairedAt === undefined || !(isNew || since <= repairedAt)) return [];
  const data = holdEnded.data.safeParse({ service, address, repairedAt }).data;
  // A name without outlier detection has no holds to end.
  return data === undefined || !detectsOutliers(state.configuration, service) ? [] : [{ type: 'hold.ended', data }];
}

/** When a person last ended the hold of the address. */
export function repairTimeOf({ intent, at }: State, service: string, address: string): number | undefined {
  const entry = wholeEntry(entriesOf(intent, holdSubject(service, address)));
  return entry === undefined || entry.value === null ? undefined : Math.min(at, entry.change.at);
}
