/**
 * Judges a change by the answers that it leads to, for each address family. It compares the static records or the answer of each name
 * with those at the end of all moves, and assumes that new servers pass their checks.
 *
 *     before                             after                              result
 *     some clients get the family        none does, but the other family    the name loses the family
 *     all clients get IPv4               some get only IPv6                 the same for these clients, of which many have no IPv6
 *     all clients get IPv6               a shift gives some only IPv4       the same
 *     a CNAME or an ALIAS record         servers of one family              the name may lose the other family
 *     any                                no address at all                  no finding: `guard.ts` protects the last server
 */

import { shellCommand } from '../../base/shell-command.ts';
import type { Steps } from '../../base/steps.ts';
import type { DataOf, NewEvent } from '../../events/event.ts';
import { type Family, families, familyOf, otherFamily } from '../../projections/answers/address-family.ts';
import { answerOf, type ServiceAnswer } from '../../projections/answers/answers.ts';
import { answerSetsOf, variantsOf } from '../../projections/answers/client-answers.ts';
import { hasPlainlyBothFamilies } from '../../projections/answers/plainly-healthy.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { changedOwners, zonesByName } from '../../projections/configuration/record-sets.ts';
import { isSelected } from '../../projections/explain/candidates.ts';
import { affectedServices, stateAfterInSteps } from '../../projections/preview.ts';
import { ipv4FirstCommand, joinCommand, unansweredIpv4Of } from '../../projections/problems/unanswered-ipv4.ts';
import { counted } from '../../projections/problems/words.ts';
import { hasNodata } from '../../projections/routing/answer-variants.ts';
import { serverOf, serversOf } from '../../projections/servers/registry.ts';
import { familyNames } from '../../projections/situation/failed-servers.ts';
import type { State } from '../../projections/state.ts';
import { completed } from '../../projections/traffic-moves/traffic-moves.ts';
import type { Command, Rejection } from '../command.ts';
import { addressOwner, recordsOfType } from '../configuration/compared-zones.ts';
import { configurationWith } from '../configuration/configuration-with.ts';
import type { ZoneWarning } from '../configuration/zone-warnings.ts';
import { areAboutClients } from '../guard.ts';
import type { ProviderChange } from '../names/provider-change.ts';

/** The state before or after a change. A preview has the new configuration only if a service is affected. */
interface Side {
  readonly state: State;
  readonly active: ActiveConfiguration;
}

interface Loss {
  readonly name: string;
  readonly family: Family;
  /** This continues "loses". */
  readonly what: string;
  /** Losses with the same family and cause share a warning. */
  readonly cause: 'records' | 'shift' | 'routing' | 'server-out' | 'no-server';
  readonly remedy: string;
  /** Whether servers without IPv4 replace static records that had it. */
  readonly isGuarded: boolean;
}

/** `state`: before the events. IPv4 comes first. */
export function* familyWarnings(events: readonly NewEvent[], state: State, served?: ProviderChange): Steps<readonly ZoneWarning[]> {
  const [active, next] = [served?.before ?? state.configuration, served?.after ?? configurationWith(events, state)];
  if (active === undefined || next === undefined || areAboutClients(events)) return [];
  const before = { state, active };
  const added = events.flatMap(({ type, data }) => (type === 'server.registered' ? [data] : []));
  const names = yield* namesAtRisk(events, before, next, added);
  if (names.size === 0) return [];
  const unchecked = added.filter(({ service, address, port }) => names.has(service) && !serverOf(state.registry, service, address, port));
  const { after } = yield* stateAfterInSteps(state, [...events.map(completed), ...unchecked.map(passedCheck)]);
  const groups = new Map<string, Loss[]>();
  for (const name of names) {
    yield;
    const loss = hasPlainlyBothFamilies(after, name) ? undefined : lossOf(name, before, { state: after, active: next });
    if (loss !== undefined) groups.getOrInsertComputed(`${loss.family} ${loss.cause} ${loss.isGuarded}`, () => []).push(loss);
  }
  return families.flatMap((family) => [...groups.values()].filter(([first]) => first?.family === family).map(warningOf));
}

/**
 * The commands for hosts reject every loss, but the drain of a host only that of IPv4, without which most clients fail. Any other
 * change is rejected only if it replaces records with IPv4 addresses by servers without one.
 */
export function familyGuard(command: Command, warnings: readonly ZoneWarning[]): Rejection | undefined {
  const { kind } = command;
  if (kind === 'drainHost' && 'name' in command.host) return rejectionOf(warnings.filter(({ family }) => family === 'A'));
  if (kind === 'changeHost' || kind === 'removeHost') return rejectionOf(warnings);
  return rejectionOf(warnings.filter(({ isGuarded }) => isGuarded));
}

function rejectionOf(warnings: readonly ZoneWarning[]): Rejection | undefined {
  const [first] = warnings;
  if (first === undefined) return undefined;
  const error = warnings.map(({ message }) => message).join('; ');
  return { rejected: 'would-break-zone', error, remedy: `use force with a reason if that is intended; otherwise, ${first.remedy}` };
}

type Registration = DataOf<'server.registered'>;

/** A preview with this event shows the answers after the first check of a new server. */
export function passedCheck({ service, address, port }: Registration): NewEvent {
  const times = { dnsUs: null, connectUs: null, tlsUs: null, firstByteUs: null, totalUs: 0 };
  return { type: 'validation.recorded', data: { service, address, port, ok: true, status: null, error: null, ...times } };
}

const addressRecordsOf = (active: ActiveConfiguration, name: string) =>
  recordsOfType({ active, nameservers: new Set() }, name, 'A', 'AAAA', 'ALIAS', 'CNAME');

/** A name that is new, or has IPv6 neither before nor after, loses no family. So most installations need no preview. */
function* namesAtRisk(events: readonly NewEvent[], before: Side, next: ActiveConfiguration, added: readonly Registration[]) {
  const { state, active } = before;
  const isIpv6 = ({ address }: { readonly address: string }) => familyOf(address) === 'AAAA';
  const gainsIpv6 = new Set(added.filter(isIpv6).map(({ service }) => service));
  const hasIpv6 = (service: string) => gainsIpv6.has(service) || [...serversOf(state.registry, service)].some(isIpv6);
  const names = new Set<string>();
  for (const service of affectedServices(state, events)) {
    yield;
    if (state.registry.has(service) && hasIpv6(service)) names.add(service);
  }
  const [these, those] = [zonesByName(active.configuration.dns.zones), zonesByName(next.configuration.dns.zones)];
  for (const [zone, records] of these === those ? [] : those) {
    for (const owner of changedOwners(these.get(zone) ?? { name: zone, records: [] }, records)) {
      yield;
      const service = next.aliases.get(owner) ?? active.aliases.get(owner) ?? owner;
      const mayHaveIpv6 = [active, next].some((each) => addressRecordsOf(each, owner).some(({ type }) => type !== 'A'));
      if (mayHaveIpv6 || hasIpv6(service)) names.add(owner);
    }
  }
  return names;
}

/** Static records come first, because an alias or a domain of the same name exists only on the other side of the change. */
function addressesOf({ state, active }: Side, name: string) {
  const records = addressRecordsOf(active, name);
  const found = records.length === 0 ? answerOf(state, active.aliases.get(name) ?? name) : undefined;
  const answer = found?.behind === undefined ? found : undefined;
  // An alias within the zones has only the families of its target.
  const owner = records.some(({ type }) => type === 'CNAME') ? addressOwner({ active, nameservers: new Set() }, name) : undefined;
  const lacks = (family: Family): boolean => owner !== undefined && addressesOf({ state, active }, owner).clientsOf(family) === 'none';
  const recordOf = (family: Family) => (lacks(family) ? undefined : records.find(({ type }) => type !== otherFamily(family)));
  function clientsOf(family: Family): 'all' | 'some' | 'none' {
    const own = answer?.families[family];
    if (own === undefined || variantsOf(own).length === 0) return recordOf(family) === undefined ? 'none' : 'all';
    return answerSetsOf(own).some(({ answerSet }) => hasNodata(answerSet)) ? 'some' : 'all';
  }
  return { answer, recordOf, clientsOf };
}

/** Implements the table above. */
function lossOf(name: string, before: Side, after: Side): Loss | undefined {
  const [was, is] = [addressesOf(before, name), addressesOf(after, name)];
  const isLost = (family: Family): boolean => {
    if (is.clientsOf(family) === 'none') return was.clientsOf(family) !== 'none' && is.clientsOf(otherFamily(family)) !== 'none';
    return (family === 'A' || after.state.shifts.has(name)) && is.clientsOf(family) === 'some' && was.clientsOf(family) === 'all';
  };
  const family = families.find(isLost);
  if (family === undefined) return undefined;
  const [version, record] = [familyNames[family], was.recordOf(family)];
  const isPartial = is.clientsOf(family) === 'some';
  let what = isPartial ? `${version} for some clients` : version;
  if (record !== undefined && !isPartial)
    what = 'target' in record ? `any ${version} address of ${record.target}` : `its ${version} address ${record.address}`;
  if (is.answer !== undefined) {
    const isGuarded = family === 'A' && record !== undefined && is.answer.families.A === undefined;
    return { name, family, what, isGuarded, ...remedyFor(after.state, is.answer, family) };
  }
  // A person who replaces a CNAME by an address has chosen its families.
  if (record !== undefined && 'target' in record) return undefined;
  return { name, family, what, isGuarded: false, cause: 'records', remedy: `give the name an ${family} record` };
}

function remedyFor(state: State, answer: ServiceAnswer, family: Family): Pick<Loss, 'cause' | 'remedy'> {
  const { service, candidates } = answer;
  const version = familyNames[family];
  if (family === 'A' && unansweredIpv4Of(state, answer)?.mayBorrow)
    return { cause: 'routing', remedy: `run "${ipv4FirstCommand(service)}", which answers IPv4 from another region` };
  if (state.shifts.get(service)?.aborted === undefined && state.shifts.has(service))
    return { cause: 'shift', remedy: `shift to a target with ${version}, or run "${shellCommand`opengslb shift ${service} --end`}"` };
  const selected = candidates.filter((each) => isSelected(each, answer));
  const withFamily = new Set(selected.flatMap((each) => (each.family === family ? each.regions : [])));
  const alone = selected.find(({ regions }) => !regions.some((region) => withFamily.has(region)));
  const out = candidates.find((each) => each.family === family && each.regions.some((region) => alone?.regions.includes(region)));
  if (out !== undefined)
    return { cause: 'server-out', remedy: `return ${out.address} to DNS, or take out the other servers of its region too` };
  const example = joinCommand(service, alone?.address ?? 'ADDRESS', family);
  return { cause: 'no-server', remedy: `join the addresses of each host with a comma, as in "${example}"` };
}

function warningOf(losses: readonly Loss[]): ZoneWarning {
  const { name, family, what, remedy, isGuarded } = losses[0] as Loss;
  const others = losses.length === 1 ? '' : `, and so ${losses.length === 2 ? 'does' : 'do'} ${counted(losses.length - 1, 'more name')}`;
  const message = `${name} loses ${what}${others}`;
  return {
    kind: 'lost-family',
    name,
    family,
    message,
    remedy: `if clients need ${familyNames[family]}, ${remedy}`,
    isGuarded,
    queries: null,
  };
}
