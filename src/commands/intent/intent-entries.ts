/**
 * The entries that describe the events of an operator's command for other overwatches. A changed setting has an entry of its own, so that
 * concurrent changes of different settings all hold. Events that only follow from another one, such as those of the servers in the file,
 * have none: each overwatch derives them itself.
 */
import type { NewEvent, NewEventOf } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { isSame } from '../../projections/configuration/configuration.ts';
import { entriesOf, nextTime, rivalOf, type Subject } from '../../projections/intent/intent.ts';
import {
  overrideName,
  type Settings,
  serverName,
  settingsIn,
  toJson,
  withoutFileSecrets,
} from '../../projections/intent/intent-subjects.ts';
import { gossipKeyEntries } from '../../projections/keys/shared-keys.ts';
import { overrideOn } from '../../projections/overrides/overrides.ts';
import { serverOf } from '../../projections/servers/registry.ts';
import type { Command } from '../command.ts';
import {
  type Configured,
  currentValue,
  fieldsOf,
  fileOf,
  liveEntries,
  settingsOfServer,
  settingsWith,
  type Valued,
} from './intent-values.ts';

/** An agent states its servers itself, so a change of them is for the overwatches that are running now. */
export const agentServerMs = 5 * 60_000;

export function entriesFor(command: Command, events: readonly NewEvent[], state: Configured): readonly IntentEntry[] {
  return events.flatMap((event) => entriesOfEvent(command, event, state));
}

function entriesOfEvent(command: Command, event: NewEvent, state: Configured): readonly IntentEntry[] {
  if (event.type === 'override.set' || event.type === 'override.cleared') return [overrideEntry(event, state)];
  if (event.type === 'agent.cordoned') return [cordonEntry(event.data.agent, { reason: event.data.reason }, state)];
  if (event.type === 'agent.uncordoned') return [cordonEntry(event.data.agent, null, state)];
  if (event.type === 'agent.revoked') {
    const { agent, fingerprint, reason } = event.data;
    const value = { reason, past: [...(state.trust.get(agent)?.past ?? [])] };
    return [{ section: 'revocation', name: `${agent} ${fingerprint}`, value }, cordonEntry(agent, null, state)];
  }
  if (event.type === 'gossip_key.rotated' && command.kind === 'recordGossipKey') return gossipKeyEntries(event.data, command.secret);
  if (event.type === 'geo_mapping.set' || event.type === 'geo_mapping.removed') {
    const { cidr: name, ...mapping } = event.data;
    const before = state.geoMappings.find(({ cidr }) => cidr === name);
    const previous = { value: before === undefined ? null : { region: before.region, comment: before.comment } };
    return [{ section: 'network', name, value: event.type === 'geo_mapping.set' ? mapping : null, previous }];
  }
  if (command.kind === 'changeAtRunTime' && event.type.startsWith(`${command.subject}.`) && 'name' in event.data) {
    const subject = { section: command.subject, name: command.name };
    const after = 'settings' in event.data ? (event.data.settings as Settings | null) : settingsIn(state.configuration.file, subject);
    const before = settingsIn(state.configuration, subject);
    const isUpdate = command.change.action === 'update' && after && before;
    const value = 'settings' in event.data ? toJson(after ? { settings: withoutFileSecrets(after) } : 'removed') : null;
    return (isUpdate && updateEntries(subject, before, after, state)) || [wholeSubject(subject, value, state)];
  }
  if (event.type === 'server.registered' || event.type === 'server.updated' || event.type === 'server.deregistered') {
    return serverEntries(command, event, state);
  }
  return [];
}

function overrideEntry({ type, data }: NewEventOf<'override.set' | 'override.cleared'>, { overrides }: Configured): IntentEntry {
  const valued = (override: NewEventOf<'override.set'>['data'] | undefined): Valued => {
    if (override === undefined) return { value: null };
    return { value: { action: override.action, reason: override.reason }, ...(override.until !== null && { until: override.until }) };
  };
  const previous = valued(overrideOn(overrides, data.authority, data.service, data.address, data.port));
  return { section: 'override', name: overrideName(data), ...valued(type === 'override.set' ? data : undefined), previous };
}

function cordonEntry(agent: string, value: { reason: string } | null, { cordons }: Configured): IntentEntry {
  const before = cordons.get(agent);
  return { section: 'cordon', name: agent, value, previous: { value: before === undefined ? null : { reason: before.reason } } };
}

function serverEntries(
  { kind }: Command,
  { type, data }: NewEventOf<'server.registered' | 'server.updated' | 'server.deregistered'>,
  state: Configured,
): readonly IntentEntry[] {
  const subject = { section: 'server', name: serverName(data) };
  const known = serverOf(state.registry, data.service, data.address, data.port);
  const until = state.at + agentServerMs;
  if (type === 'server.deregistered') {
    if (known?.source === 'api') return [wholeSubject(subject, null, state)];
    return kind === 'deregisterServer' ? [{ ...subject, value: 'removed', until }] : [];
  }
  const { region, weight, host, health_check } = data;
  const settings = { region, weight, host, health_check };
  if (kind === 'registerServer') return [wholeSubject(subject, toJson({ settings, order: nextTime(state) }), state)];
  if (kind !== 'updateServer' || known === undefined) return [];
  const before = settingsOfServer(known);
  if (known.source === 'api' || settingsIn(state.configuration.file, subject) !== undefined) {
    const whole = toJson({ order: nextTime(state), ...fieldsOf(currentValue(state, subject)), settings: withoutFileSecrets(settings) });
    return updateEntries(subject, before, settings, state) ?? [wholeSubject(subject, whole, state)];
  }
  return changedSettings(subject, before, settings).map((entry) => ({
    ...entry,
    previous: { value: toJson({ to: withoutFileSecrets(before)[entry.setting] }) },
    ...(known.source === 'agent' && { until }),
  }));
}

/** The entry of a whole domain, region or server, for the file of this node. */
export function wholeSubject(subject: Subject, value: IntentEntry['value'], state: Configured): IntentEntry {
  return { ...subject, value, previous: { value: currentValue(state, subject) }, ...(value !== null && fileOf(state, subject)) };
}

/** Undefined: the intent does not describe the settings before the change, so the entries would lead to others. */
function updateEntries(subject: Subject, before: Settings, after: Settings, state: Configured): readonly IntentEntry[] | undefined {
  const { file } = state.configuration;
  const all = liveEntries(entriesOf(state.intent, subject), state.at);
  const described = settingsWith(all, settingsIn(file, subject));
  const isDescribed = described !== undefined && isSame(withoutFileSecrets(described), withoutFileSecrets(before));
  if (!isDescribed) return undefined;
  return changedSettings(subject, before, after).map((entry) => ({
    ...entry,
    previous: { value: rivalOf(all, entry)?.value ?? null },
    ...fileOf(state, subject),
  }));
}

/** The health check of a region changes setting by setting, that of a server as a whole. */
function changedSettings(subject: Subject, before: Settings, after: Settings, prefix = ''): readonly (IntentEntry & { setting: string })[] {
  return Object.keys({ ...before, ...after }).flatMap((name) => {
    if (isSame(before[name], after[name])) return [];
    if (name === 'health_check' && subject.section === 'region')
      return changedSettings(subject, { ...before.health_check }, { ...after.health_check }, `${name}.`);
    return [{ ...subject, setting: `${prefix}${name}`, value: toJson({ to: after[name] }) }];
  });
}
