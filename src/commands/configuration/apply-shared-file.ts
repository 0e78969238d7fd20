/**
 * Makes the regions, servers, domains and static records of a file the intent. Its entries apply to any configuration file, so that all
 * overwatches serve the same.
 *
 *     in the file   on this node             the intent has that entry   difference   entry
 *     yes           missing or different     any                         added, changed   its settings
 *     yes           the same                 no                          shared           its settings
 *     yes           the same                 yes                         none             none
 *     no            yes, not from an agent   any                         removed, left    "removed", with `prune`
 *
 * The last row applies only to sections that the file has: `domains`, `regions` with their servers, and the zones that it lists.
 * `pruneNames` limits it further. An entry of a command that agrees with the file is replaced too, if it is a conflict, is protected,
 * or has moved a place to a region of the file.
 *
 * Teams share regions. So with `limit`, a region gets no entry if the file has none of its settings, or the present ones.
 */

import { isSame } from '../../base/plain-data.ts';
import { mapInSteps, type Steps } from '../../base/steps.ts';
import { sharedHeadersOf } from '../../base/values/shared-headers.ts';
import { runtimeChangesMax } from '../../events/configuration/runtime-changes.ts';
import type { IntentEntry, Json } from '../../events/intent/intent.ts';
import { type Region, region as regionSchema } from '../../events/settings/regions.ts';
import { closestZoneName, ownerOfSet, recordSetNamesIn, recordSetsIn } from '../../projections/configuration/record-sets.ts';
import { belongsTo, conflictsIn, digestOfValue, type Statement } from '../../projections/intent/assertions.ts';
import { kindOf } from '../../projections/intent/change-kinds.ts';
import { entriesOf, type Subject, subjectKey, subjectOfKey } from '../../projections/intent/intent.ts';
import {
  isNamedServer,
  type Settings,
  serverName,
  settingsIn,
  subjectNameOf,
  targetOfName,
  toJson,
  withoutFileSecrets,
} from '../../projections/intent/intent-subjects.ts';
import { allServers, type Server, serversOf } from '../../projections/servers/registry.ts';
import { inAnswerOrder } from '../../projections/servers/server-order.ts';
import type { Rejection } from '../command.ts';
import { activeSettings, type Configured, currentValue, fieldsOf, isWanted, liveEntries, serverNamed } from '../intent/intent-values.ts';
import { movesIn, withReplacedMoves } from '../intent/moved-places.ts';
import { beyondNames } from '../limited-names.ts';
import { type AppliedFile, type ApplyFile, type Difference, isDrift, type ReviewedPlan } from './applied-file.ts';
import { webhookPlan } from './apply-webhooks.ts';
import { assertionEntries } from './assert-file.ts';
import { isTakenOver, revertedBy, wouldRevert } from './reverted-changes.ts';
import { outdatedPlan, planToReview } from './reviewed-plan.ts';
import { newZoneEntry, newZoneRejection } from './zones.ts';

export interface FileSubject extends Subject {
  readonly settings: Settings;
  /** Of a server among those of its service, from 0. */
  readonly position?: number;
}

/** With their secrets. */
export function* subjectsOfFile({ regions = [], domains = [], zones = [] }: AppliedFile): Iterable<FileSubject> {
  for (const { name, servers: _servers, ...settings } of regions) yield { section: 'region', name, settings };
  for (const { name, ...settings } of domains) yield { section: 'domain', name, settings };
  yield* serverSubjectsOf(regions);
  for (const [name, settings] of recordSetsIn(zones)) yield { section: 'record', name, settings };
}

function* serverSubjectsOf(regions: readonly Region[]): Iterable<FileSubject> {
  const counts = new Map<string, number>();
  for (const { name: region, servers } of regions) {
    for (const { service, address, dns_name: dnsName = '', port, answer, weight, host, health_check } of servers) {
      const position = counts.get(service) ?? 0;
      counts.set(service, position + 1);
      const name = serverName({ service, address: address ?? dnsName, port });
      const subject = { section: 'server', name, settings: { region, weight, host, health_check }, position };
      if (address !== undefined) yield subject;
      else if (isNamedServer(subject)) yield { ...subject, settings: { ...subject.settings, answer } };
    }
  }
}

export function* fileEntries(command: ApplyFile, state: Configured): Steps<readonly IntentEntry[] | Rejection> {
  const { regions = [], domains = [] } = command.file;
  if (Math.max(regions.length, domains.length) > runtimeChangesMax) {
    const error = `the file has more than ${runtimeChangesMax} names or regions`;
    return { rejected: 'too-many-changes', error, remedy: 'use it as part of the configuration file of each overwatch' };
  }
  const invalid = newZones(command, state)
    .map((zone) => newZoneRejection(zone, state, command.sharesNameservers))
    .find(Boolean);
  if (invalid !== undefined) return invalid;
  const { entries, differences } = yield* planOf(command, state);
  // The remedies of the following rejections would not help.
  const ofOthers = command.limit && beyondNames(command.limit, { entries, events: [] }, state);
  if (ofOthers !== undefined) return ofOthers;
  const outdated = command.plan && outdatedPlan(command.plan, currentPlan(command, differences, state), state);
  const rejection = outdated ?? (command.force ? undefined : wouldRevert(revertedBy(differences, state)));
  if (rejection !== undefined) return rejection;
  return command.assertion === undefined ? entries : entries.concat(assertionEntries(command.assertion, entries.length > 0, state));
}

export function currentPlan(command: ApplyFile, differences: readonly Difference[], state: Configured): ReviewedPlan {
  const plan = planToReview(statementOf({ ...command, made: [] }), differences, state);
  return command.limit === undefined ? plan : { ...plan, services: [...command.limit.services] };
}

const valueOfSubject = ({ settings, position }: FileSubject): Json => toJson({ settings: withoutFileSecrets(settings), position });

/** What the file demands, whatever a node has. */
export function statementOf({ file, prune, pruneNames, limit, webhooks, made = [] }: Omit<ApplyFile, 'kind' | 'force'>): Statement {
  const subjects = Object.fromEntries([
    ...Array.from(subjectsOfFile(file))
      .filter((subject) => belongsTo(limit?.services, subject))
      .map((subject) => [subjectKey(subject), digestOfValue(valueOfSubject(subject))]),
    ...(webhooks ?? []).map(({ name, settings }, index) => [`webhook ${name}`, digestOfValue({ settings, secret: made[index] })]),
  ]);
  const listed = { region: file.regions, server: file.regions, domain: file.domains, webhook: webhooks };
  const sections = Object.entries(listed).flatMap(([section, list]) => (list === undefined ? [] : [section]));
  const stated = {
    subjects,
    ...(prune && { prune: { sections, names: pruneNames && [...pruneNames], zones: (file.zones ?? []).map(({ name }) => name) } }),
  };
  return { digest: digestOfValue(stated), ...stated };
}

function newZones({ file, addsZones }: Pick<ApplyFile, 'file' | 'addsZones'>, state: Configured): readonly string[] {
  const names = addsZones ? (file.zones ?? []).map(({ name }) => name) : [];
  return names.filter((name) => activeSettings(state, { section: 'zone', name }) === undefined);
}

/** Implements the table above, one subject per step. */
export function* planOf(
  {
    file,
    prune,
    pruneNames,
    addsZones,
    sharesNameservers,
    limit,
    ...ofWebhooks
  }: Pick<ApplyFile, 'file' | 'prune' | 'pruneNames' | 'sharesNameservers' | 'addsZones' | 'limit' | 'webhooks' | 'made'>,
  state: Configured,
): Steps<{ readonly entries: readonly IntentEntry[]; readonly differences: readonly Difference[] }> {
  const subjects = yield* mapInSteps(subjectsOfFile(file), (subject) => subject);
  const moves = yield* movedServers(subjects, state);
  const entries: IntentEntry[] = [];
  const differences: Difference[] = [];
  const addEntry = (subject: Subject, value: Json) =>
    entries.push({ ...subject, value, previous: { value: currentValue(state, subject) } });
  for (const name of newZones({ file, ...(addsZones && { addsZones }) }, state)) {
    differences.push({ section: 'zone', name, action: 'added', after: {} });
    entries.push(newZoneEntry(name, state, sharesNameservers));
  }
  const targets = movesIn(state).flatMap(({ entry, region }) => (kindOf(entry) === 'command' && region ? `region ${region}` : []));
  const contested = new Set([...conflictsIn(state).map(({ entry }) => subjectKey(entry)), ...targets]);
  for (const ofFile of subjects) {
    yield;
    const { settings: written, position: _position, ...subject } = ofFile;
    // `local-settings.ts` has compared it with the configuration file.
    if (isNamedServer(subject) && settingsIn(state.configuration.file, subject) !== undefined) continue;
    const move = subject.section === 'server' ? moves.get(subject.name) : undefined;
    const current = activeSettings(state, subject);
    if (limit !== undefined && isRegionReference(ofFile, current)) continue;
    const settings = withSharedHeaders(written, current);
    const before = current && { ...current, ...(move && { preference: move.before }) };
    const after = { ...withoutFileSecrets(settings), ...(move && { preference: move.after }) };
    const value = valueOfSubject({ ...ofFile, settings });
    const action = actionOf(before, after);
    const isContested = contested.has(subjectKey(subject)) || isTakenOver(state, subject);
    // The subject of another team gets an entry, and so a rejection, before that team changes it.
    if (action === 'shared' && hasEntry(state, subject, value) && !isContested && belongsTo(limit?.services, subject)) continue;
    differences.push({
      ...subject,
      action,
      ...(action === 'changed' && { before: before as Settings }),
      ...(action !== 'shared' && { after }),
    });
    addEntry(subject, value);
  }
  const listed = new Set(subjects.map(subjectKey));
  for (const subject of subjectsBeside(file, state)) {
    yield;
    if (listed.has(subjectKey(subject)) || !belongsTo(pruneNames, subject)) continue;
    listed.add(subjectKey(subject));
    const before = activeSettings(state, subject);
    differences.push({ ...subject, action: prune ? 'removed' : 'left', ...(prune && before !== undefined && { before }) });
    if (prune) addEntry(subject, 'removed');
  }
  const webhooks = webhookPlan({ ...ofWebhooks, prune, pruneNames }, state.intent);
  return { entries: withReplacedMoves(entries, state).concat(webhooks.entries), differences: differences.concat(webhooks.differences) };
}

/** An applied file cannot contain the headers that a command has set, so they stay. */
function withSharedHeaders(written: Settings, current: Settings | undefined): Settings {
  const shared = sharedHeadersOf(current?.health_check);
  return shared.headers === undefined ? written : { ...written, health_check: { ...written.health_check, ...shared } };
}

function isRegionReference({ section, name, settings }: FileSubject, current: Settings | undefined): boolean {
  if (section !== 'region' || current === undefined) return false;
  const { name: _name, servers: _servers, ...defaults } = regionSchema.parse({ name });
  return isSame(settings, defaults) || isSame(withoutFileSecrets(withSharedHeaders(settings, current)), current);
}

/** The services whose answers may change with these differences. */
export function servicesIn(differences: readonly Difference[], { configuration }: Configured): readonly string[] {
  const names = (wanted: string) => differences.filter((each) => each.section === wanted && isDrift(each)).map(({ name }) => name);
  const regions = new Set(names('region'));
  const inRegions = [...configuration.domains.values()].filter((domain) => domain.regions.some((region) => regions.has(region)));
  return [
    ...new Set([...names('domain'), ...names('server').map((name) => targetOfName(name).service), ...inRegions.map(({ name }) => name)]),
  ];
}

/** Whether the intent of the subject is this value for any file, and nothing else. */
function hasEntry({ intent, at }: Configured, subject: Subject, value: Json): boolean {
  const entries = liveEntries(entriesOf(intent, subject), at).filter((entry) => entry.setting === undefined || entry.value !== null);
  const { public: _public, ...stated } = fieldsOf(entries[0]?.value ?? null);
  return entries.length === 1 && entries[0]?.file === undefined && isSame(stated, value);
}

/** The subjects in the sections of the file, also those that are suspended here. */
function* subjectsBeside({ regions, domains, zones = [] }: AppliedFile, state: Configured): Iterable<Subject> {
  const { configuration: active, intent, discovered, registry } = state;
  const all = (section: string, existing: Iterable<string>): readonly Subject[] => [
    ...Array.from(existing, (name) => ({ section, name })),
    ...Array.from(intent.get(section)?.keys() ?? [], (name) => ({ section, name })).filter((subject) => isWanted(state, subject)),
  ];
  if (regions !== undefined) yield* all('region', active.regions.keys());
  if (domains !== undefined) yield* all('domain', active.domains.keys()).filter(({ name }) => !discovered.has(name));
  const servers = regions === undefined ? undefined : allServers(registry);
  if (servers) yield* all('server', servers.filter(({ source, dnsName }) => source !== 'agent' && dnsName === undefined).map(serverName));
  const apexes = new Set(zones.map(({ name }) => name));
  const records = all(
    'record',
    recordSetNamesIn(active.configuration.dns.zones, () => true),
  );
  yield* records.filter(({ name }) => apexes.has(closestZoneName(active.zones, ownerOfSet(name)) ?? ''));
}

/** The existing servers whose order within their region changes, with their places from 1. */
function* movedServers(subjects: readonly FileSubject[], state: Configured): Steps<ReadonlyMap<string, { before: number; after: number }>> {
  const byService = new Map<string, Map<unknown, string[]>>();
  for (const { section, name, settings } of subjects) {
    yield;
    if (section !== 'server' || presentServer(name, state)?.region !== settings.region) continue;
    const byRegion = byService.getOrInsertComputed(targetOfName(name).service, () => new Map<unknown, string[]>());
    byRegion.getOrInsertComputed(settings.region, () => []).push(name);
  }
  const moves = new Map<string, { before: number; after: number }>();
  for (const [service, byRegion] of byService) {
    yield;
    const domain = state.configuration.domains.get(service);
    const lists = [...byRegion.values()].filter(({ length }) => length > 1);
    if (domain === undefined || lists.length === 0) continue;
    const now = inAnswerOrder(state.intent, state.configuration, domain, [...serversOf(state.registry, service)]).map(subjectNameOf);
    for (const names of lists) {
      const wanted = new Map(names.map((name, index) => [name, index + 1]));
      for (const [index, name] of [...new Set(now)].filter((each) => wanted.has(each)).entries()) {
        if (wanted.get(name) !== index + 1) moves.set(name, { before: index + 1, after: wanted.get(name) ?? 0 });
      }
    }
  }
  return moves;
}

/** Of a shared DNS name, its first address. */
function presentServer(name: string, state: Configured): Server | undefined {
  if (!isNamedServer({ section: 'server', name })) return serverNamed(state, name);
  return [...serversOf(state.registry, targetOfName(name).service)].find((server) => subjectNameOf(server) === name);
}

function actionOf(before: Settings | undefined, after: Settings): 'added' | 'shared' | 'changed' {
  if (before === undefined) return 'added';
  return isSame(before, after) ? 'shared' : 'changed';
}

/** A misspelled name would prune nothing, and hide drift. */
export function unusedPruneNames(command: Omit<ApplyFile, 'kind' | 'force'>, differences: readonly Difference[]): readonly string[] {
  if (command.pruneNames === undefined || command.pruneNames === command.limit?.services) return [];
  const subjects = [...Object.keys(statementOf(command).subjects).map(subjectOfKey), ...differences];
  return command.pruneNames
    .filter((name) => !subjects.some((subject) => belongsTo([name], subject)))
    .map((name) => `the name to prune ${name} matches nothing in the file, and nothing to remove: check its spelling`);
}
