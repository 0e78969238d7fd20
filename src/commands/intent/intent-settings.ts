/**
 * The events that make domains, regions, static records and servers with a DNS name follow their entries. They apply together, because they refer to each other, and the result
 * must be as valid as a configuration file. Those that validation names are suspended, until the others are valid.
 */

import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import { domainName, port as portSchema, recordName, serviceName } from '../../base/values/scalars.ts';
import { domainChanged, namedServerChange, recordSettings, recordType, regionChanged } from '../../events/configuration/runtime-changes.ts';
import type { Event, NewEvent } from '../../events/event.ts';
import { withDiscovered } from '../../projections/configuration/discovered-domains.ts';
import { recordSetOf } from '../../projections/configuration/record-sets.ts';
import {
  type ConfigurationChange,
  changedSections,
  configurationAfter,
  type Edit,
  editEvent,
  type RuntimeChange,
} from '../../projections/configuration/runtime-changes.ts';
import { secretPathsOf } from '../../projections/health/check-parts.ts';
import { entriesOf, type Subject, subjectKey } from '../../projections/intent/intent.ts';
import {
  hasSecretPath,
  isNamedServer,
  type Settings,
  serverName,
  settingsIn,
  targetOfName,
  withoutFileSecrets,
} from '../../projections/intent/intent-subjects.ts';
import { copyOfServers, evolveRegistry } from '../../projections/servers/registry.ts';
import { isRejection } from '../command.ts';
import { domainConsequences } from '../configuration/apply-own-configuration.ts';
import { settingsAfter } from '../configuration/changed-settings.ts';
import { blamed, inconsistenciesOf } from '../configuration/consistency.ts';
import { discoveredUnder } from '../configuration/discovered-domains.ts';
import { nameserverProblems } from '../configuration/nameserver-guard.ts';
import { zoneInUse } from '../configuration/zones.ts';
import { domainCheckProblem, regionCheckProblem } from '../servers/server-networks.ts';
import { type Configured, fittingEntries, liveEntries, settingsWith, unlessFaulty } from './intent-values.ts';
import { type Move, possibleMoves, regionsOfIntent, withMoves } from './moved-places.ts';

export const anotherFile = 'the configuration file of this node defines it differently from the file where it was changed';

/** `settings`: null: removed; undefined: as in the file. */
interface Wanted extends Subject {
  readonly section: Edit['section'];
  readonly settings: Settings | null | undefined;
}

export interface Effects {
  readonly events: readonly NewEvent[];
  /** By `subjectKey`, why the subject does not apply here. */
  readonly suspended: ReadonlyMap<string, string>;
  /** The same for what to do about it, where that is known. */
  readonly remedies: ReadonlyMap<string, string>;
}

export interface SettingsEffects extends Effects {
  /** With the configuration and the servers after the events. */
  readonly state: Configured;
}

/** If any of the subjects is of these sections, all are compared: a suspended one may have waited for it. */
export function* settingsEffects(state: Configured, subjects: readonly Subject[]): Steps<SettingsEffects> {
  if (!subjects.some((subject) => subject.section === 'place' || isOfSettings(subject)))
    return { events: [], suspended: new Map(), remedies: new Map(), state };
  const moves = possibleMoves(state);
  const first = yield* effectsWithMoves(state, moves);
  // A place must not leave its region while the other one cannot take it.
  const fitting = moves.filter(({ region }) => region === undefined || !first.suspended.has(`region ${region}`));
  if (fitting.length === moves.length) return first;
  const { suspended, remedies, ...second } = yield* effectsWithMoves(state, fitting);
  return { ...second, suspended: new Map([...suspended, ...first.suspended]), remedies: new Map([...remedies, ...first.remedies]) };
}

function* effectsWithMoves(state: Configured, moves: readonly Move[]): Steps<SettingsEffects> {
  const suspended = new Map<string, string>();
  const remedies = new Map<string, string>();
  let candidates: Wanted[] = [];
  for (const section of changedSections) {
    const changes: readonly RuntimeChange<unknown>[] = state.runtimeChanges[`${section}s`] ?? [];
    const current = new Map(changes.map((change) => [change.name, change]));
    for (const name of section === 'region' ? regionsOfIntent(state) : (state.intent.get(section)?.keys() ?? [])) {
      if (!isOfSettings({ section, name })) continue;
      const wanted = unlessFaulty(() => differenceOf(state, section, name, current.get(name), section === 'region' ? moves : []));
      if (typeof wanted === 'string') suspended.set(subjectKey({ section, name }), wanted);
      else if (wanted !== undefined) candidates.push(wanted);
      yield;
    }
  }
  while (candidates.length > 0) {
    const event = eventOf(candidates, state);
    yield;
    const { configuration: next = state.configuration } = configurationAfter(state, placed(event, state) as ConfigurationChange);
    const inUse = candidates.flatMap((candidate) => zoneInUse(candidate, next) ?? []);
    const sets = candidates.every(({ section }) => section === 'record') ? candidates.map(({ name }) => name) : undefined;
    yield;
    const invalid = inUse.length > 0 ? inUse : yield* inconsistenciesOf(next, undefined, sets);
    const problems = invalid.length > 0 ? invalid : nameserverProblems(next, state);
    if (problems.length === 0) {
      const services = new Set(candidates.flatMap(({ section, name }) => (section === 'domain' ? [name] : [])));
      const events = candidates.every(({ section }) => section === 'region')
        ? [event]
        : yield* domainConsequences(services, event, next, state);
      const configuration = withDiscovered(next, discoveredUnder(next, state).kept);
      return { events, suspended, remedies, state: { ...state, configuration, registry: registryAfter(events, state) } };
    }
    const remedyOf = new Map(problems.map(({ error, remedy }) => [error, remedy]));
    // The error that no domain is left names none.
    const suspects = next.configuration.domains.length === 0 ? candidates.filter(({ section }) => section === 'domain') : [];
    const all = [...blamed((suspects.length > 0 ? suspects : candidates).map(subjectKey), problems)];
    // Domains may fit once the removal of their region is suspended.
    const regions = all.filter(([key]) => key.startsWith('region '));
    for (const [key, reason] of regions.length > 0 ? regions : all) {
      suspended.set(key, reason);
      remedies.set(key, remedyOf.get(reason) ?? 'change the settings');
    }
    candidates = candidates.filter((candidate) => !suspended.has(subjectKey(candidate)));
  }
  return { events: [], suspended, remedies, state };
}

const isOfSettings = (subject: Subject): boolean =>
  subject.section === 'server' ? isNamedServer(subject) : changedSections.some((each) => each === subject.section);

/** Undefined: the subject follows its entries. A text: why it cannot. */
function differenceOf(
  state: Configured,
  section: Wanted['section'],
  name: string,
  current: RuntimeChange<unknown> | undefined,
  moves: readonly Move[],
): Wanted | string | undefined {
  const subject = { section, name };
  const entries = liveEntries(entriesOf(state.intent, subject), state.at);
  const ofFile = settingsIn(state.configuration.file, subject);
  const base = ofFile && withoutFileSecrets(ofFile);
  const wanted = withMoves(settingsWith(entries, base), name, moves);
  if (isSame(wanted, base)) return current && { section, name, settings: undefined };
  const applied = current?.settings as Settings | null | undefined;
  if (current !== undefined && current.suspended === undefined && isSame(wanted ?? null, applied && withoutFileSecrets(applied)))
    return undefined;
  if (!isSame(wanted, withMoves(settingsWith(fittingEntries(entries, state, subject), base), name, moves))) return anotherFile;
  if (!isValidName(section, name)) return 'its name is invalid';
  if (section === 'server' && ofFile !== undefined) return 'the configuration file of this node has this server, and takes precedence';
  if (wanted === undefined) return { section, name, settings: null };
  if (section === 'zone') return isSame(wanted, {}) ? { section, name, settings: {} } : 'this release cannot apply its settings';
  const settings =
    section === 'record' || section === 'server' ? validValue(section, name, wanted) : validSettings(section, wanted, ofFile);
  if (typeof settings === 'string') return settings;
  const checkProblem = section === 'region' ? regionCheckProblem : domainCheckProblem;
  const outside = section === 'server' ? undefined : checkProblem(state.configuration, name, settings.health_check);
  if (outside !== undefined) return outside.error;
  // Defaults were completed.
  if (isSame(settings, ofFile)) return current && { section, name, settings: undefined };
  return current?.suspended === undefined && isSame(settings, applied) ? undefined : { section, name, settings };
}

function isValidName(section: Wanted['section'], name: string): boolean {
  if (section === 'zone') return domainName.safeParse(name).data === name;
  if (section === 'server') {
    const { service, address, port } = targetOfName(name);
    const isValid = serviceName.safeParse(service).data === service && domainName.safeParse(address).data === address;
    return isValid && port !== null && portSchema.safeParse(port).success && serverName({ service, address, port }) === name;
  }
  if (section !== 'record') return (section === 'domain' ? domainChanged : regionChanged).data.shape.name.safeParse(name).data === name;
  const [owner, type] = name.split(' ');
  return `${recordName.safeParse(owner).data} ${recordType.safeParse(type).data}` === name;
}

function validSettings(section: 'domain' | 'region', wanted: Settings, ofFile: Settings | undefined): Settings | string {
  const secretPath = hasSecretPath(ofFile?.health_check) && {
    health_check: { ...secretPathsOf(ofFile?.health_check), ...wanted.health_check },
  };
  const settings = settingsAfter(section, { action: 'replace', settings: { ...wanted, ...secretPath } }, ofFile);
  return isRejection(settings) ? settings.error : settings;
}

function validValue(section: 'record' | 'server', name: string, wanted: Settings): Settings | string {
  if (section === 'server')
    return namedServerChange.shape.settings.safeParse(withoutFileSecrets(wanted)).data ?? 'its settings are invalid';
  const [owner = '', type] = name.split(' ');
  const records = recordSettings.safeParse(wanted).data?.records;
  return records?.every((record) => record.type === type) ? recordSetOf(owner, records) : 'its records are invalid';
}

function eventOf(wanted: readonly Wanted[], { intent }: Configured): NewEvent {
  const ofPlaces = wanted.some(({ section }) => section === 'region') ? [...(intent.get('place')?.values() ?? [])].flat() : [];
  const changes = [...wanted.flatMap((subject) => entriesOf(intent, subject)), ...ofPlaces].map(({ change }) => change);
  const { actor } = changes.reduce((newest, change) => (change.version > newest.version ? change : newest));
  const edits = wanted.map(
    ({ section, name, settings }): Edit =>
      settings === undefined ? { section, name, action: 'reset', reason: null } : { section, name, action: 'changed', settings },
  );
  return { ...editEvent(edits), ...(actor && { actor }) };
}

function placed(event: NewEvent, { position, at }: Configured): Event {
  return { ...event, position, at } as Event;
}

function registryAfter(events: readonly NewEvent[], state: Configured): Configured['registry'] {
  if (!events.some(({ type }) => type.startsWith('server.'))) return state.registry;
  const registry = new Map(Array.from(state.registry, ([service, servers]) => [service, copyOfServers(servers)]));
  for (const event of events.map((each) => placed(each, state))) {
    if (event.type === 'server.registered' || event.type === 'server.updated' || event.type === 'server.deregistered')
      evolveRegistry(registry, event);
  }
  return registry;
}
