/**
 * A person's choice of the primary, as an entry, and the event that follows from it.
 *
 *     the service                  the target                              result
 *     any                          is no region, address or host of it     rejected: unknown-server
 *     has no healthy server        still responds, as behind a login       as for a healthy target
 *     any                          is not healthy, or is being drained     rejected: target-unavailable
 *     has `failback: manual`       any other, also the present primary     an entry: peers may have another primary
 *     any other                    any other                               by `automatic-failback.ts`
 *
 * The entry names the primaries of all views, because a peer that was away receives only the last one. A view without the target keeps
 * its primaries.
 *
 * A wildcard stands for itself and the names of clusters that are derived from it. Those that the table rejects stay as they are, and the
 * command is rejected only if all are. The entry of the wildcard itself names the region, which later names inherit.
 */

import { isSame } from '../../base/plain-data.ts';
import { shellCommand } from '../../base/shell-command.ts';
import { mapInSteps, type Steps } from '../../base/steps.ts';
import { canonicalAddress } from '../../base/values/addresses.ts';
import type { NewEvent, NewEventOf } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import type { Domain } from '../../events/settings/domains.ts';
import type { ViewPrimaries } from '../../events/traffic-moves/primaries.ts';
import type { Family } from '../../projections/answers/address-family.ts';
import { answerOf, candidatesWithin } from '../../projections/answers/answers.ts';
import { type Candidate, isLeaving } from '../../projections/answers/candidate-tiers.ts';
import { areFamiliesIndependent } from '../../projections/answers/family-groups.ts';
import { arePrimariesApart, delaysFailback, leadingAddress, primariesOfService, regionOf } from '../../projections/answers/primaries.ts';
import { mayStepIn } from '../../projections/answers/responding-servers.ts';
import { hasFallbackAddresses } from '../../projections/configuration/configuration.ts';
import { namesDerivedFrom } from '../../projections/configuration/discovered-domains.ts';
import { isUsable } from '../../projections/decision/contest.ts';
import { isSelected } from '../../projections/explain/candidates.ts';
import { statusText } from '../../projections/explain/statuses.ts';
import { findHost, hostsOf } from '../../projections/hosts/hosts.ts';
import { type Entry, entriesOf, type Subject, wholeEntry } from '../../projections/intent/intent.ts';
import { toJson } from '../../projections/intent/intent-subjects.ts';
import { chosenPrimaryEntry, latestPrimaryEntry, serviceOfPrimary, valueOfPrimary } from '../../projections/intent/primary-entries.ts';
import type { Authority } from '../../projections/overrides/overrides.ts';
import { stateAfter } from '../../projections/preview.ts';
import { effectiveStatusOf } from '../../projections/servers/effective-status.ts';
import type { State } from '../../projections/state.ts';
import { hasOnePrimary } from '../../projections/traffic-moves/traffic-moves.ts';
import type { Rejection } from '../command.ts';
import { unknownService } from '../configuration/unknown-service.ts';
import type { Configured } from '../intent/intent-values.ts';
import { onlyTemplate } from '../traffic-moves/only-template.ts';
import { automaticEntries, type Failover, withoutEnd } from './automatic-failback.ts';
import type { AdoptPrimaries, ChoosePrimary } from './primary-commands.ts';

type Choice = NewEventOf<'primary.chosen'>;
type Named = Pick<Failover, 'domain' | 'targets'> & { readonly event: Choice };

export function* primaryEntries(
  command: ChoosePrimary,
  state: Configured,
  authority: Authority,
): Steps<readonly IntentEntry[] | Rejection> {
  const { service, to, reason, expiresInMs } = command;
  const domain = state.configuration.domains.get(service);
  if (domain === undefined) return unknownService(state, service);
  if (hasOnePrimary(domain) && expiresInMs !== undefined)
    return withoutEnd(`${service} has failback: manual, so its clients never return by themselves`);
  const domains = domainsOfChoice(state, service);
  const empty = domains.length === 0 ? onlyTemplate(state, service, 'repeat the command when a cluster has such a name') : undefined;
  if (empty !== undefined) return empty;
  const target = targetOf(to, state);
  const choices = yield* mapInSteps(domains.length === 0 ? [domain] : domains, (each) => choiceOf(each, target, reason, state));
  const events = choices.flatMap((choice) => ('event' in choice && delaysFailback(choice.domain) ? [choice.event] : []));
  const { after } = stateAfter(state, events);
  const results = yield* mapInSteps(choices, (each): readonly IntentEntry[] | Rejection => {
    if ('rejected' in each) return each;
    const { event, ...named } = each;
    const outcome = delaysFailback(each.domain) ? outcomeOf(event, each.domain, state, after) : 'undone';
    if (outcome === 'lacks-ipv4') return lacksIpv4(to, each.domain);
    const choice = outcome === 'lasts' ? entryOf(event, state) : undefined;
    if (choice !== undefined && hasOnePrimary(each.domain)) return [choice];
    return automaticEntries({ ...command, ...named, authority, choice }, state);
  });
  const entries = results.flatMap((result) => ('rejected' in result ? [] : result));
  const [chosen, others] = [entries.filter(({ section }) => section === 'primary'), entries.filter(({ section }) => section !== 'primary')];
  if (chosen.length > 0 && service.startsWith('*.')) return [...withRegionOfWildcard(chosen, domain, target, reason, state), ...others];
  if (entries.length > 0) return entries;
  const rejections = results.filter((result) => 'rejected' in result);
  const rejection = rejections.find(({ rejected }) => rejected !== 'unknown-server') ?? (rejections[0] as Rejection);
  return rejections.length === 1 ? rejection : { ...rejection, error: `no name of ${service} can switch. For example, ${rejection.error}` };
}

/** The service if it has servers, and the names that are derived from it. */
function domainsOfChoice({ configuration, discovered, registry }: State, service: string): readonly Domain[] {
  const names = [...(registry.has(service) ? [service] : []), ...namesDerivedFrom(discovered, service)];
  return names.flatMap((name) => configuration?.domains.get(name) ?? []);
}

interface Target {
  readonly to: string;
  /** The address that `to` is, or those of the host with that name. */
  readonly addresses: readonly string[];
}

function targetOf(to: string, state: State): Target {
  const address = canonicalAddress(to);
  if (address !== undefined) return { to, addresses: [address] };
  return { to, addresses: findHost(hostsOf(state), to)?.addresses ?? [] };
}

function choiceOf(domain: Domain, target: Target, reason: string, state: Configured): Named | Rejection {
  const [{ name: service }, { to }] = [domain, target];
  const all = candidatesWithin(state, service, undefined);
  const named = candidatesNamed(target, domain, all);
  if (named === undefined) {
    const error = `${service} has no region or address ${to}: its regions are ${domain.regions.join(', ')}`;
    return { rejected: 'unknown-server', error, remedy: 'use one of them, or a host or an address that GET /api/v1/servers lists for it' };
  }
  const available = availableOf(state, all).filter((each) => named.includes(each));
  if (available.length === 0) return unavailable(state, service, to, named);
  // Without a primary, IPv4 selects the region.
  const hasOnlyIpv6 = available[0]?.family === 'AAAA' && named[0]?.family === 'A';
  if (hasOnlyIpv6 && domain.routing_algorithm === 'failover' && !delaysFailback(domain)) return lacksIpv4(to, domain);
  const primaries = primariesOfService(state, service).map((view) => movedTo(available, view, domain, state));
  return { domain, targets: available, event: { type: 'primary.chosen', data: { service, primaries, reason } } };
}

function entryOf({ data: { service, primaries, reason } }: Choice, state: Configured): IntentEntry {
  const previous = { value: toJson({ primaries: primariesOfService(state, service), reason: 'the primary before a failover' }) };
  return { section: 'primary', name: service, value: toJson({ primaries, reason }), previous };
}

function withRegionOfWildcard(
  entries: readonly IntentEntry[],
  { name, regions }: Domain,
  { to, addresses }: Target,
  reason: string,
  state: Configured,
): readonly IntentEntry[] {
  const [first] = entries as [IntentEntry];
  const region = regions.includes(to) ? to : addresses.flatMap((address) => regionOf(state, first.name, address) ?? [])[0];
  const earlier = valueOfPrimary(chosenPrimaryEntry(state.intent, name))?.region;
  const primaries = [{ A: null, AAAA: null }];
  const own = first.name === name ? first : entryOf({ type: 'primary.chosen', data: { service: name, primaries, reason } }, state);
  const previous = { value: toJson({ ...valueOfPrimary(own.previous), region: earlier }) };
  return [...entries.filter((entry) => entry !== own), { ...own, value: toJson({ ...valueOfPrimary(own), region }), previous }];
}

/** The names of a wildcard, by whether a usable server of the target is their primary now. Undefined: no name is derived from it. */
export function namesByPrimary(state: State, wildcard: string, to: string): Record<'switched' | 'left', string[]> | undefined {
  const domains = domainsOfChoice(state, wildcard);
  if (domains.every(({ name }) => name === wildcard)) return undefined;
  const names = { switched: [] as string[], left: [] as string[] };
  const named = targetOf(to, state);
  for (const domain of domains) {
    const [primaries] = primariesOfService(state, domain.name);
    const targets = candidatesNamed(named, domain, candidatesWithin(state, domain.name, undefined)) ?? [];
    const answer = hasOnePrimary(domain) ? undefined : answerOf(state, domain.name);
    const hasRole = (target: Candidate) => primaries?.[target.family] === target.address || (answer && isSelected(target, answer));
    const isSwitched = targets.some((target) => isAvailable(target) && hasRole(target));
    names[isSwitched ? 'switched' : 'left'].push(domain.name);
  }
  return names;
}

/** Undefined: it is no region, address or host of the service. */
function candidatesNamed(
  { to, addresses }: Target,
  { regions }: Domain,
  candidates: readonly Candidate[],
): readonly Candidate[] | undefined {
  if (regions.includes(to)) return candidates.filter((candidate) => candidate.regions.includes(to));
  const named = candidates.filter(({ address }) => addresses.includes(address));
  return named.length === 0 ? undefined : named;
}

const isAvailable = (candidate: Candidate): boolean => isUsable(candidate) && !isLeaving(candidate);

/** Without a healthy server, the checks may be blocked, and a person may know better which server works. */
function availableOf(state: State, all: readonly Candidate[]): readonly Candidate[] {
  return all.filter(all.some(isUsable) ? isAvailable : ({ servers }) => servers.every((each) => mayStepIn(state, each)));
}

function unavailable(state: Configured, service: string, to: string, [first]: readonly Candidate[]): Rejection {
  const why = first === undefined ? 'it has no server' : whyUnavailable(state, first);
  const { configuration, domains } = state.configuration;
  const mayBeBlocked =
    first?.servers[0].condition.reports.rejectsChecks && !hasFallbackAddresses(configuration, domains.get(service) as Domain);
  const step = mayBeBlocked
    ? `if it works and only its check is blocked, let the check through, or run "${shellCommand`opengslb names set ${service} when_all_unhealthy=last_healthy`}" and repeat the command`
    : 'wait until it is healthy, or end its drain';
  const remedy = `${step}. "${shellCommand`opengslb explain ${service}`}" shows all servers`;
  return { rejected: 'target-unavailable', error: `${to} cannot become the primary of ${service}: ${why}`, remedy };
}

function whyUnavailable(state: State, candidate: Candidate): string {
  const [{ server, weight }] = candidate.servers;
  const effectiveStatus = effectiveStatusOf(state, server);
  if (isLeaving(candidate)) return 'its region is being drained';
  if (candidate.leftAtShare !== undefined) return 'clients leave its region because of min_healthy_share';
  return `${candidate.address} ${effectiveStatus.status === 'healthy' && weight === 0 ? 'has weight 0' : `is ${statusText(effectiveStatus)}`}`;
}

/** A primary that is a target already stays. The other family follows into the region, unless the families are independent. */
function movedTo(targets: readonly Candidate[], view: ViewPrimaries, domain: Domain, state: Configured): ViewPrimaries {
  const available = availableOf(state, candidatesWithin(state, domain.name, view.allowed));
  const addresses = new Set(targets.map(({ address }) => address));
  const named = available.filter(({ address }) => addresses.has(address));
  const region = named[0]?.regions[0];
  if (region === undefined) return view;
  const areIndependent = areFamiliesIndependent(state.configuration.configuration, domain);
  const primaryAmong = (candidates: readonly Candidate[], family: Family): string | undefined => {
    const own = candidates.filter((candidate) => candidate.family === family).map(({ address }) => address);
    return own.find((address) => address === view[family]) ?? own[0];
  };
  const inRegion = available.filter(({ regions }) => regions.includes(region));
  const primaryOf = (family: Family): string | null =>
    primaryAmong(named, family) ?? (areIndependent ? view[family] : (primaryAmong(inRegion, family) ?? null));
  return { ...view, A: primaryOf('A'), AAAA: primaryOf('AAAA') };
}

/** By the rules of the failover state, which may prefer another server at once. */
function outcomeOf(
  { data: { service, primaries } }: Choice,
  domain: Domain,
  state: State,
  after: State,
): 'lasts' | 'undone' | 'lacks-ipv4' {
  const [wanted, found] = [primaries[0], primariesOfService(after, service)[0]];
  if (wanted === undefined || found === undefined) return 'lasts';
  if (wanted.A === null && found.A !== null) return 'lacks-ipv4';
  return domain.failback === 'delay' && arePrimariesApart(state, service, wanted, found) ? 'undone' : 'lasts';
}

function lacksIpv4(to: string, { name }: Domain): Rejection {
  const error = `${to} cannot become the primary of ${name}: its region has no healthy IPv4 server`;
  return { rejected: 'target-unavailable', error, remedy: 'wait until an IPv4 server of the region is healthy' };
}

/** An entry applies when it arrives, and never again. */
export function primaryEffects(subject: Subject, state: Configured, isNew: boolean): readonly NewEvent[] {
  const service = serviceOfPrimary(subject);
  if (!isNew || service === undefined) return [];
  const [entry, domain] = [latestPrimaryEntry(state.intent, service), state.configuration.domains.get(service)];
  const value = entry?.section === subject.section ? valueOfPrimary(entry) : undefined;
  if (value === undefined || domain === undefined || !delaysFailback(domain)) return [];
  if (value.primaries.every((view) => leadingAddress(view) === null)) return [];
  return [{ type: 'primary.chosen', data: { service, primaries: value.primaries, reason: value.reason } }];
}

/** Whether this node has applied the same choice already, because several overwatches executed one command. */
export function repeatsPrimary(entry: IntentEntry, { id }: Pick<Entry['change'], 'id'>, { intent }: State): boolean {
  const known = serviceOfPrimary(entry) === undefined ? undefined : wholeEntry(entriesOf(intent, entry));
  return known?.change.id === id && isSame(valueOfPrimary(known)?.primaries, valueOfPrimary(entry)?.primaries);
}

const adoptionCauses = { joining: 'is joining', recovering: 'has lost data', blind: 'reaches no server of the name' } as const;

export function adoptPrimaries({ peer, cause, primaries }: AdoptPrimaries): readonly NewEvent[] {
  const reason = `as on ${peer}, because this overwatch ${adoptionCauses[cause]}`;
  return Array.from(
    Map.groupBy(primaries, ({ service }) => service),
    ([service, views]): NewEvent => ({
      type: 'primary.chosen',
      data: { service, primaries: views.map(({ service: _service, ...view }) => view), reason },
    }),
  );
}
