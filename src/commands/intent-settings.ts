/**
 * The events that make domains and regions follow their entries. They apply together, because they refer to each other, and the result
 * must be as valid as a configuration file. Those that validation names are suspended, until the others are valid.
 */
import type { Event, NewEvent, NewEventOf } from '../events/event.ts';
import { domainChanged, regionChanged } from '../events/runtime-changes.ts';
import { isSame } from '../projections/configuration.ts';
import { withDiscovered } from '../projections/discovered-domains.ts';
import { entriesOf, type Subject, subjectKey } from '../projections/intent.ts';
import { hasSecretPath, type Settings, settingsIn, withoutFileSecrets } from '../projections/intent-subjects.ts';
import { copyOfServers, evolveRegistry } from '../projections/registry.ts';
import { type ConfigurationChange, configurationAfter, type RuntimeChange } from '../projections/runtime-changes.ts';
import type { Steps } from '../projections/steps.ts';
import { domainConsequences } from './apply-configuration.ts';
import { settingsAfter } from './changed-settings.ts';
import { isRejection } from './command.ts';
import { blamed, inconsistenciesOf } from './consistency.ts';
import { discoveredUnder } from './discovered-domains.ts';
import { type Configured, fittingEntries, liveEntries, settingsWith } from './intent-values.ts';

export const anotherFile = 'the configuration file of this node defines it differently from the file where it was changed';

/** `settings`: null: removed; undefined: as in the file. */
interface Wanted extends Subject {
  readonly section: 'domain' | 'region';
  readonly settings: Settings | null | undefined;
}

interface SettingsEffects {
  readonly events: readonly NewEvent[];
  readonly suspended: ReadonlyMap<string, string>;
  /** With the configuration and the servers after the events. */
  readonly state: Configured;
}

/** If any of the subjects is a domain or region, all are compared: a suspended one may have waited for it. */
export function* settingsEffects(state: Configured, subjects: readonly Subject[]): Steps<SettingsEffects> {
  const suspended = new Map<string, string>();
  let candidates: Wanted[] = [];
  for (const section of subjects.some(isOfSettings) ? (['region', 'domain'] as const) : []) {
    const changes: readonly RuntimeChange<unknown>[] = state.runtimeChanges[`${section}s`];
    const current = new Map(changes.map((change) => [change.name, change]));
    for (const name of state.intent.get(section)?.keys() ?? []) {
      const wanted = differenceOf(state, section, name, current.get(name));
      if (typeof wanted === 'string') suspended.set(subjectKey({ section, name }), wanted);
      else if (wanted !== undefined) candidates.push(wanted);
      yield;
    }
  }
  while (candidates.length > 0) {
    const event = eventOf(candidates, state);
    const { configuration: next = state.configuration } = configurationAfter(state, placed(event, state) as ConfigurationChange);
    const problems = yield* inconsistenciesOf(next);
    if (problems.length === 0) {
      const services = new Set(candidates.flatMap(({ section, name }) => (section === 'domain' ? [name] : [])));
      const events = services.size === 0 ? [event] : yield* domainConsequences(services, event, next, state);
      const configuration = withDiscovered(next, discoveredUnder(next, state).kept);
      return { events, suspended, state: { ...state, configuration, registry: registryAfter(events, state) } };
    }
    for (const [key, reason] of blamed(candidates.map(subjectKey), problems)) suspended.set(key, reason);
    candidates = candidates.filter((candidate) => !suspended.has(subjectKey(candidate)));
  }
  return { events: [], suspended, state };
}

const isOfSettings = ({ section }: Subject) => section === 'domain' || section === 'region';

/** Undefined: the subject follows its entries. A text: why it cannot. */
function differenceOf(
  state: Configured,
  section: Wanted['section'],
  name: string,
  current: RuntimeChange<unknown> | undefined,
): Wanted | string | undefined {
  const subject = { section, name };
  const entries = liveEntries(entriesOf(state.intent, subject), state.at);
  if (entries.length === 0) return undefined;
  const ofFile = settingsIn(state.configuration.file, subject);
  const base = ofFile && withoutFileSecrets(ofFile);
  const wanted = settingsWith(entries, base);
  if (isSame(wanted, base)) return current && { section, name, settings: undefined };
  const applied = current?.settings as Settings | null | undefined;
  if (current !== undefined && current.suspended === undefined && isSame(wanted ?? null, applied && withoutFileSecrets(applied)))
    return undefined;
  if (!isSame(wanted, settingsWith(fittingEntries(entries, state, subject), base))) return anotherFile;
  if ((section === 'domain' ? domainChanged : regionChanged).data.shape.name.safeParse(name).data !== name) return 'its name is invalid';
  if (wanted === undefined) return { section, name, settings: null };
  const secretPath = hasSecretPath(ofFile?.health_check) && { health_check: { path: ofFile?.health_check?.path, ...wanted.health_check } };
  const settings = settingsAfter(section, { action: 'replace', settings: { ...wanted, ...secretPath } }, ofFile);
  if (isRejection(settings)) return settings.error;
  // Defaults were completed.
  if (isSame(settings, ofFile)) return current && { section, name, settings: undefined };
  return current?.suspended === undefined && isSame(settings, applied) ? undefined : { section, name, settings };
}

/** One event for several, because each rebuilds the tables of all names. */
function eventOf(wanted: readonly Wanted[], { intent }: Configured): NewEvent {
  const [newest] = wanted.flatMap((subject) => entriesOf(intent, subject)).sort((a, b) => (a.change.version < b.change.version ? 1 : -1));
  const actor = newest?.change.actor && { actor: newest.change.actor };
  const [only] = wanted;
  if (only !== undefined && wanted.length === 1) {
    const { section, name, settings } = only;
    const event =
      settings === undefined
        ? { type: `${section}.reset`, data: { name, reason: null } }
        : { type: `${section}.changed`, data: { name, settings } };
    return { ...event, ...actor } as NewEvent;
  }
  const of = (section: Wanted['section']) => {
    const all = wanted.filter((each) => each.section === section);
    return {
      changed: all.flatMap(({ name, settings }) => (settings === undefined ? [] : [{ name, settings }])),
      reset: all.flatMap(({ name, settings }) => (settings === undefined ? [name] : [])),
    };
  };
  return {
    type: 'configuration.changed',
    data: { domains: of('domain'), regions: of('region') },
    ...actor,
  } as NewEventOf<'configuration.changed'>;
}

function placed(event: NewEvent, { position, at }: Configured): Event {
  return { ...event, position, at } as Event;
}

function registryAfter(events: readonly NewEvent[], state: Configured): Configured['registry'] {
  const registry = new Map(Array.from(state.registry, ([service, servers]) => [service, copyOfServers(servers)]));
  for (const event of events.map((each) => placed(each, state))) {
    if (event.type === 'server.registered' || event.type === 'server.updated' || event.type === 'server.deregistered')
      evolveRegistry(registry, event);
  }
  return registry;
}
