/**
 * Compares the zones before and after a change, and names what its author may not intend, with the queries that it concerns. The same
 * list is shown by a dry run, returned with the change, and judged by `name-guard.ts`.
 */

import { isSame } from '../../base/plain-data.ts';
import { shellCommand } from '../../base/shell-command.ts';
import type { NewEvent } from '../../events/event.ts';
import type { QueryMix } from '../../projections/clients/query-mix.ts';
import { providerZoneOf } from '../../projections/configuration/provider-zone.ts';
import { closestZoneName } from '../../projections/configuration/record-sets.ts';
import type { AnyCheck } from '../../projections/health/check-parts.ts';
import { serverName } from '../../projections/intent/intent-subjects.ts';
import { nameserverLabels } from '../../projections/intent/nameserver-names.ts';
import { zonesWithNameservers } from '../../projections/intent/peers.ts';
import { sharedPageOf } from '../../projections/intent/status-page.ts';
import { sectionNoun } from '../../projections/intent/subject-label.ts';
import { foreignKeysOf } from '../../projections/keys/foreign-keys.ts';
import { activeKeyOf, keysOf } from '../../projections/keys/key-rotation.ts';
import type { State } from '../../projections/state.ts';
import type { Command, Rejection } from '../command.ts';
import type { ConfigurationProblem } from '../settings/problem.ts';
import { markWithoutPage } from '../settings/status-page.ts';
import { doubtfulCheck, doubtfulRecord } from '../settings/values/doubtful-values.ts';
import { doubtfulKeys } from '../settings/values/foreign-keys.ts';
import {
  type ComparedZones,
  comparedZones,
  type Finding,
  isLoadBalanced,
  staticRecordsAt,
  type ZoneChange,
  zoneChange,
} from './compared-zones.ts';
import { configurationWith } from './configuration-with.ts';
import { failoverFindings } from './findings/failover-findings.ts';
import { mailFindings } from './findings/mail-findings.ts';
import {
  danglingAliases,
  danglingCnames,
  delegations,
  emptiedZones,
  hiddenWildcards,
  mistypedZones,
  removedNames,
  strayAddresses,
} from './findings/name-findings.ts';

/** Also from `traffic-moves/shift-warnings.ts`, `servers/*-warnings.ts` and `intent/personal-entries.ts`. */
export interface ZoneWarning extends Omit<Finding, 'queried'> {
  /** The recent queries that this node answered with addresses. null: unknown. */
  readonly queries: number | null;
  /** Only for `lost-family`. */
  readonly family?: 'A' | 'AAAA';
}

/** The state before the events. A shallow copy stays valid after them, as far as it is used here. */
type Before = Pick<State, 'configuration' | 'runtimeChanges' | 'intent' | 'registry' | 'keys' | 'position' | 'at'>;

/** The guarded ones first, then by their queries. `recentQueries` is called only if it is needed; undefined: the node counts none. */
export function zoneWarnings(
  { kind }: Pick<Command, 'kind'>,
  events: readonly NewEvent[],
  state: Before,
  recentQueries?: () => QueryMix,
  next = configurationWith(events, state),
): readonly ZoneWarning[] {
  const { configuration: active } = state;
  const ofServers = events.flatMap(({ type, data }) =>
    (type === 'server.registered' || type === 'server.updated') && (data.host ?? data.health_check)
      ? checkFindings(`server ${serverName(data)}`, data)
      : [],
  );
  const added = new Set(events.flatMap(({ type, data }) => (type === 'server.registered' ? [data.service] : [])));
  const uncounted = (findings: readonly Finding[]) => findings.map((each) => ({ ...each, queries: null }));
  if (active === undefined || next === undefined || (next === active && added.size === 0)) return uncounted(ofServers);
  const labels = nameserverLabels(state);
  const before = comparedZones(active, labels);
  if (next === active) {
    const unchanged = { before, after: before, owners: [], affected: new Set<string>() };
    return uncounted([...failoverFindings(unchanged, events, state.registry), ...ofServers]);
  }
  const change = zoneChange(before, comparedZones(next, labels));
  // `names/provider-guard.ts` finds these with the records of the provider.
  const isOwn = providerZoneOf(active.configuration) === undefined;
  const isOfFile = kind === 'applyFile' || kind === 'applyConfiguration';
  const findings = [
    ...wrongRecords(change),
    ...mistypedZones(change),
    ...wrongKeys(change, state),
    ...(kind === 'setRecords' ? [] : removedKeys(change)),
    ...emptiedZones(change, isOfFile),
    ...mailFindings(change, isOfFile),
    ...failoverFindings(change, events, state.registry),
    ...strayAddresses(change, nameserverAddresses({ ...state, configuration: next })),
    ...danglingCnames(change),
    ...danglingAliases(change),
    ...delegations(change),
    ...(isOwn ? [...hiddenWildcards(change, (domain) => state.registry.has(domain) || added.has(domain)), ...removedNames(change)] : []),
    ...wrongChecks('region', active.regions, next.regions),
    ...wrongChecks('domain', active.domains, next.domains),
    ...(sharedPageOf(state.intent)?.enabled ? [] : marksWithoutPage(change)),
    ...ofServers,
  ];
  const recent = findings.some(({ queried }) => queried?.length) ? recentQueries?.() : undefined;
  return findings
    .map((finding) => withQueries(finding, change.before, recent))
    .filter(({ kind, queries }) => kind !== 'removed-name' || queries !== 0)
    .sort((a, b) => Number(b.isGuarded) - Number(a.isGuarded) || (b.queries ?? 0) - (a.queries ?? 0));
}

const rejectedMax = 5;

export function guardedRejection(warnings: readonly ZoneWarning[]): Rejection | undefined {
  const guarded = warnings.filter(({ isGuarded }) => isGuarded);
  const [first] = guarded;
  if (first === undefined) return undefined;
  const more = guarded.length > rejectedMax ? [`${guarded.length - rejectedMax} more`] : [];
  const error = [...guarded.slice(0, rejectedMax).map(({ message }) => message), ...more].join('; ');
  const remedy = `use force with a reason if that is intended; otherwise ${first.remedy}`;
  return { rejected: 'would-break-zone', error, remedy, names: guarded.map(({ name }) => name) };
}

function nameserverAddresses(state: Before): ReadonlyMap<string, readonly string[]> {
  const addresses = new Map<string, string[]>();
  for (const { name, address } of zonesWithNameservers(state).flatMap(({ nameservers }) => nameservers))
    if (address !== undefined && !addresses.get(name)?.includes(address)) addresses.getOrInsertComputed(name, () => []).push(address);
  return addresses;
}

/** Only the queries of load-balanced names are counted, and those of a wildcard only as a whole. */
function withQueries({ queried, ...finding }: Finding, before: ComparedZones, recent: QueryMix | undefined): ZoneWarning {
  if (queried === undefined) return { ...finding, queries: null };
  const noted = (note: string, queries: number | null) => ({ ...finding, message: `${finding.message} (${note})`, queries });
  const counted = queried.filter((name) => isLoadBalanced(before, name));
  if (counted.length === 0) return noted('queries unknown: only those of load-balanced names are counted', null);
  if (recent === undefined || recent.seconds === 0) return noted('queries unknown: this node has not counted any yet', null);
  const queries = counted.flatMap((name) => recent.names.get(name) ?? []).reduce((sum, each) => sum + each.queries, 0);
  const text = `${queries} ${queries === 1 ? 'query' : 'queries'} answered by this node in the last ${recent.seconds} s`;
  if (finding.kind === 'hidden-wildcard') return noted(`${text}, for the whole wildcard`, queries);
  if (counted.length === queried.length) return noted(text, queries);
  return queries === 0 ? noted('queries of its static records unknown', null) : noted(`${text}, without static records`, queries);
}

function wrongValue(subject: string, { path, message, remedy = '' }: ConfigurationProblem, isGuarded: boolean): Finding {
  const name = subject.split(' ')[1] ?? '';
  return { kind: 'wrong-value', name, message: `${subject}, ${path.join('.')}: ${message}`, remedy, isGuarded };
}

/** A value that the name had before is not judged again. */
function* wrongRecords({ before, after, owners }: ZoneChange): Iterable<Finding> {
  for (const owner of owners) {
    const zone = closestZoneName(after.active.zones, owner) ?? owner;
    const findingsIn = (zones: ComparedZones) =>
      staticRecordsAt(zones, owner).flatMap((record) =>
        Array.from(doubtfulRecord({ ...record, name: `${owner}.` }, zone), (problem) => ({
          finding: wrongValue(`record ${owner} ${record.type}`, problem, true),
          key: JSON.stringify([record.type, problem.path, [Reflect.get(record, problem.path[0] ?? '')].flat().join(''), problem.message]),
        })),
      );
    const found = findingsIn(after);
    const known = new Set(found.length === 0 ? [] : findingsIn(before).map(({ key }) => key));
    for (const { finding, key } of found) if (!known.has(key)) yield finding;
  }
}

/** Not guarded: the keys of another signer do no harm before the parent has its DS record. */
function* wrongKeys({ before, after, owners }: ZoneChange, state: Before): Iterable<Finding> {
  for (const zone of owners) {
    const keys = foreignKeysOf(after.active, zone);
    if (keys.length === 0 || isSame(keys, foreignKeysOf(before.active, zone))) continue;
    for (const problem of doubtfulKeys(keys, zone, after.active.configuration, activeKeyOf(keysOf(state, zone))?.algorithm))
      yield wrongValue(`record ${zone} DNSKEY`, problem, false);
  }
}

/** A file lacks the keys that a step of a move has added, and an `undo` may be meant for another change. */
function* removedKeys({ before, after, owners }: ZoneChange): Iterable<Finding> {
  for (const zone of owners) {
    const kept = new Set(foreignKeysOf(after.active, zone).map((key) => key.public_key));
    if (!after.active.zones.has(zone) || foreignKeysOf(before.active, zone).every((key) => kept.has(key.public_key))) continue;
    const message = `${zone} loses a key of another signer, so lookups fail while resolvers use that signer or its cached answers`;
    const remedy = `keep the DNSKEY records until "${shellCommand`opengslb zones check ${zone}`}" prints their removal`;
    yield { kind: 'removed-key', name: zone, message, remedy, isGuarded: true };
  }
}

function* wrongChecks(section: string, before: ReadonlyMap<string, CheckSettings>, after: typeof before): Iterable<Finding> {
  for (const [name, { health_check }] of before === after ? [] : after) {
    if (health_check !== undefined && !isSame(health_check, before.get(name)?.health_check))
      yield* checkFindings(`${sectionNoun(section)} ${name}`, { health_check });
  }
}

function* marksWithoutPage({ before: { active: was }, after: { active: is } }: ZoneChange): Iterable<Finding> {
  if (was.domains === is.domains || is.configuration.overwatch.status_page !== undefined) return;
  for (const [name, domain] of is.domains)
    if (domain.public && !was.domains.get(name)?.public) yield wrongValue(`name ${name}`, markWithoutPage, false);
}

interface CheckSettings {
  readonly host?: string | undefined;
  readonly health_check?: AnyCheck | undefined;
}

/** Not guarded: the results of a check show whether it works. */
function checkFindings(subject: string, { host, health_check: check }: CheckSettings): readonly Finding[] {
  const problems = [...(host === undefined ? [] : doubtfulCheck({ host })), ...(check ? doubtfulCheck(check, ['health_check']) : [])];
  return problems.map((problem) => wrongValue(subject, problem, false));
}
