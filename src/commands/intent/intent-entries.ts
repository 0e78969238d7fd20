/**
 * The commands that are older than the intent. Nodes record, stream and return their events, which differ from the effects of the same
 * entries on a peer, so their rules make the events, and this table gives each type of event its entries. A new command makes entries
 * instead: see `decide.ts`.
 *
 * A changed setting has an entry of its own, so that concurrent changes of different settings all hold.
 */

import { isSame } from '../../base/plain-data.ts';
import type { Steps } from '../../base/steps.ts';
import type { EventType, NewEvent, NewEventOf } from '../../events/event.ts';
import type { IntentEntry } from '../../events/intent/intent.ts';
import { withoutFileOnlySettings } from '../../events/settings/connection.ts';
import { mappingOf } from '../../projections/clients/geo-mappings.ts';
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
import { type Authority, overrideOn } from '../../projections/overrides/overrides.ts';
import { serverOf } from '../../projections/servers/registry.ts';
import { revokeAgent } from '../agents/agents.ts';
import { cordonAgent, uncordonAgent } from '../agents/cordons.ts';
import { endedReader } from '../agents/log-readers.ts';
import { removeGeoMapping, setGeoMapping } from '../clients/geo-mappings.ts';
import type { ChangeAtRunTime, Decision, Rejection } from '../command.ts';
import { changeAtRunTime, type RuntimeChangeEvent } from '../configuration/runtime-changes.ts';
import { recordGossipKey } from '../keys/gossip-keys.ts';
import { keyRemovalEntries } from '../keys/key-removals.ts';
import { abortRotation, removeZoneKeys } from '../keys/zone-keys.ts';
import { endedInvitation } from '../kubernetes/cluster-invitations.ts';
import { clearOverride, setOverride } from '../overrides/overrides.ts';
import { deregisterServer, registerServer, updateServer } from '../servers/servers.ts';
import { namedServerTombstones } from '../servers/shared-names.ts';
import {
  agentServerMs,
  type Configured,
  currentValue,
  fieldsOf,
  fileOf,
  liveEntries,
  serverNamed,
  settingsOfServer,
  settingsWith,
  type Valued,
  wholeSubject,
} from './intent-values.ts';
import { possibleMoves, withMoves, withReplacedMoves } from './moved-places.ts';

type Entries = readonly IntentEntry[];

/** States that something has no entry, and why. */
export interface Local {
  readonly local: string;
}

/** A rule, and the entries of each event that it returns. `state`: before the command. */
export interface SharedRule<C> {
  readonly rule: (command: C, state: Configured, authority: Authority) => Decision | Steps<Decision>;
  readonly entriesOfEvent: (event: NewEvent, state: Configured, command: C) => Entries;
}

type Row<C, E> = ((event: E, state: Configured, command: C) => Entries) | Local;

/** The compiler requires a row for each type of event in the return type of the rule. */
function withEntries<C, E extends NewEvent>(
  rule: (command: C, state: Configured, authority: Authority) => readonly E[] | Rejection | Steps<readonly E[] | Rejection>,
  rows: NoInfer<{ readonly [T in E['type']]: Row<C, NewEventOf<T>> }>,
): SharedRule<C> {
  return {
    rule,
    entriesOfEvent(event, state, command) {
      const row = (rows as Record<EventType, Row<C, NewEvent>>)[event.type];
      return 'local' in row ? [] : row(event, state, command);
    },
  };
}

const derived: Local = { local: 'it follows from another event of the command, and each overwatch derives its own' };

export const sharedRules = {
  setOverride: withEntries(setOverride, { 'override.set': overrideEntries }),
  clearOverride: withEntries(clearOverride, { 'override.cleared': overrideEntries }),
  registerServer: withEntries(registerServer, { 'server.registered': registrationEntries }),
  updateServer: withEntries(updateServer, { 'server.updated': serverUpdateEntries }),
  deregisterServer: withEntries(deregisterServer, { 'server.deregistered': deregistrationEntries }),
  changeAtRunTime: withEntries(changeAtRunTime, {
    'domain.changed': runtimeChangeEntries,
    'domain.reset': runtimeChangeEntries,
    'region.changed': regionEntries,
    'region.reset': regionEntries,
    'server.deregistered': tombstoneIfRegistered,
    'server.registered': derived,
    'server.updated': derived,
    'domain.discovered': derived,
    'domain.derived': derived,
    'domain.removed': derived,
    'agent.rejected': derived,
  }),
  cordonAgent: withEntries(cordonAgent, {
    'agent.cordoned': ({ data }, state) => [cordonEntry(data.agent, { reason: data.reason }, state)],
  }),
  uncordonAgent: withEntries(uncordonAgent, { 'agent.uncordoned': ({ data }, state) => [cordonEntry(data.agent, null, state)] }),
  revokeAgent: withEntries(revokeAgent, { 'agent.revoked': revocationEntries, 'server.updated': derived, 'server.deregistered': derived }),
  recordGossipKey: withEntries(recordGossipKey, { 'gossip_key.rotated': ({ data }, _state, { secret }) => gossipKeyEntries(data, secret) }),
  abortRotation: withEntries(abortRotation, { 'key.removed': keyRemovalEntries }),
  removeZoneKeys: withEntries(removeZoneKeys, { 'key.removed': keyRemovalEntries }),
  setGeoMapping: withEntries(setGeoMapping, { 'geo_mapping.set': networkEntries }),
  removeGeoMapping: withEntries(removeGeoMapping, { 'geo_mapping.removed': networkEntries }),
};

export function overrideEntries({ type, data }: NewEventOf<'override.set' | 'override.cleared'>, { overrides }: Configured): Entries {
  const valued = (override: NewEventOf<'override.set'>['data'] | undefined): Valued => {
    if (override === undefined) return { value: null };
    return { value: { action: override.action, reason: override.reason }, ...(override.until !== null && { until: override.until }) };
  };
  const previous = valued(overrideOn(overrides, data.authority, data.service, data.address, data.port));
  return [{ section: 'override', name: overrideName(data), ...valued(type === 'override.set' ? data : undefined), previous }];
}

export function cordonEntry(agent: string, value: { reason: string } | null, { cordons }: Configured): IntentEntry {
  const before = cordons.get(agent);
  return { section: 'cordon', name: agent, value, previous: { value: before === undefined ? null : { reason: before.reason } } };
}

export function presentCordonEntry(agent: string, state: Configured): IntentEntry {
  const known = state.cordons.get(agent);
  return cordonEntry(agent, known === undefined ? null : { reason: known.reason }, state);
}

function revocationEntries({ data: { agent, fingerprint, reason } }: NewEventOf<'agent.revoked'>, state: Configured): Entries {
  const value = { reason, past: [...(state.trust.get(agent)?.past ?? [])] };
  return [
    { section: 'revocation', name: `${agent} ${fingerprint}`, value },
    cordonEntry(agent, null, state),
    ...endedInvitation(state, agent),
    ...endedReader(state, agent),
  ];
}

function networkEntries({ type, data }: NewEventOf<'geo_mapping.set' | 'geo_mapping.removed'>, { geoMappings }: Configured): Entries {
  const { cidr: name, ...mapping } = data;
  const before = mappingOf(geoMappings, name);
  const previous = { value: before === undefined ? null : { region: before.region, comment: before.comment } };
  return [{ section: 'network', name, value: type === 'geo_mapping.set' ? mapping : null, previous }];
}

function runtimeChangeEntries(
  { data }: RuntimeChangeEvent,
  state: Configured,
  { subject: section, name, change }: ChangeAtRunTime,
): Entries {
  const subject = { section, name };
  const after = 'settings' in data ? (data.settings as Settings | null) : settingsIn(state.configuration.file, subject);
  const before = settingsIn(state.configuration, subject);
  const ofSettings = change.action === 'update' && after && before ? updateEntries(subject, before, after, state) : undefined;
  if (ofSettings !== undefined) return ofSettings;
  const named = section === 'domain' && !after ? namedServerTombstones(name, state) : [];
  if (!('settings' in data)) return [wholeSubject(subject, null, state), ...named];
  return [wholeSubject(subject, after ? toJson({ settings: withoutFileSecrets(after) }) : 'removed', state), ...named];
}

function regionEntries(event: RuntimeChangeEvent, state: Configured, command: ChangeAtRunTime): Entries {
  return withReplacedMoves(runtimeChangeEntries(event, state, command), state);
}

function registrationEntries({ data }: NewEventOf<'server.registered'>, state: Configured): Entries {
  const value = toJson({ settings: settingsOfEvent(data), order: nextTime(state) });
  return [wholeSubject({ section: 'server', name: serverName(data) }, value, state)];
}

function serverUpdateEntries({ data }: NewEventOf<'server.updated'>, state: Configured): Entries {
  const subject = { section: 'server', name: serverName(data) };
  const known = serverOf(state.registry, data.service, data.address, data.port);
  if (known === undefined) throw new Error(`update of the unknown server ${subject.name}`);
  const [before, after] = [settingsOfServer(known), settingsOfEvent(data)];
  if (known.source === 'api' || settingsIn(state.configuration.file, subject) !== undefined) {
    const whole = toJson({ order: nextTime(state), ...fieldsOf(currentValue(state, subject)), settings: withoutFileSecrets(after) });
    return updateEntries(subject, before, after, state) ?? [wholeSubject(subject, whole, state)];
  }
  return changedSettings(subject, before, after).map((entry) => ({
    ...entry,
    previous: { value: toJson({ to: withoutFileSecrets(before)[entry.setting] }) },
    ...(known.source === 'agent' && { until: state.at + agentServerMs }),
  }));
}

function settingsOfEvent({ region, weight, host, health_check }: NewEventOf<'server.updated'>['data']): Settings {
  return { region, weight, host, health_check };
}

function deregistrationEntries(event: NewEventOf<'server.deregistered'>, state: Configured): Entries {
  const tombstones = tombstoneIfRegistered(event, state);
  if (tombstones.length > 0) return tombstones;
  return [{ section: 'server', name: serverName(event.data), value: 'removed', until: state.at + agentServerMs }];
}

/** A server that was registered by API does not return with a later domain of the same name. Others follow from the file or an agent. */
function tombstoneIfRegistered({ data }: NewEventOf<'server.deregistered'>, state: Configured): Entries {
  const isRegistered = serverNamed(state, serverName(data))?.source === 'api';
  return isRegistered ? [wholeSubject({ section: 'server', name: serverName(data) }, null, state)] : [];
}

/** Undefined: the intent does not describe the settings before the change, so the entries would lead to others. */
export function updateEntries(subject: Subject, before: Settings, after: Settings, state: Configured): readonly IntentEntry[] | undefined {
  const { file } = state.configuration;
  const all = liveEntries(entriesOf(state.intent, subject), state.at);
  const moves = subject.section === 'region' ? possibleMoves(state) : [];
  const described = withMoves(settingsWith(all, settingsIn(file, subject)), subject.name, moves);
  const isDescribed = described !== undefined && isSame(withoutFileSecrets(described), withoutFileSecrets(before));
  if (!isDescribed) return undefined;
  return changedSettings(subject, before, after).map((entry) => ({
    ...entry,
    previous: { value: rivalOf(all, entry)?.value ?? null },
    ...fileOf(state, subject),
  }));
}

const sharedCheckOf = ({ health_check: check = {} }: Settings): Settings => withoutFileOnlySettings(check);

/** The health check of a region changes setting by setting, that of a server or domain as a whole. */
function changedSettings(subject: Subject, before: Settings, after: Settings, prefix = ''): readonly (IntentEntry & { setting: string })[] {
  return Object.keys({ ...before, ...after }).flatMap((name) => {
    if (isSame(before[name], after[name])) return [];
    if (name === 'health_check' && subject.section === 'region')
      return changedSettings(subject, sharedCheckOf(before), sharedCheckOf(after), `${name}.`);
    const to = (subject.section === 'domain' ? withoutFileSecrets(after) : after)[name];
    return [{ ...subject, setting: `${prefix}${name}`, value: toJson({ to }) }];
  });
}
