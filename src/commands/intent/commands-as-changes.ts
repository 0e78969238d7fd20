/** Commands of releases without intent, as changes. They come from the log of this node, from a peer, or from a command line. */
import { createHash } from 'node:crypto';
import { isSame } from '../../base/plain-data.ts';
import type { NewEvent } from '../../events/event.ts';
import type { IntentChange, IntentEntry } from '../../events/intent/intent.ts';
import type { OperatorCommand } from '../../events/intent/operator-events.ts';
import { entriesOf, type Subject, timeOfVersion, versionOf } from '../../projections/intent/intent.ts';
import {
  overrideName,
  type Settings,
  serverName,
  settingsIn,
  toJson,
  withoutFileSecrets,
} from '../../projections/intent/intent-subjects.ts';
import { changeId } from './intent.ts';
import { agentServerMs, type Configured, fileOf, serverNamed } from './intent-values.ts';

/** The key of a command that stands for a change without one. It contains the version, so a repetition keeps the original time. */
export const keyOfVersion = (version: string): string => `change-${version}`;

export function timeInKey(key: string | undefined): number | undefined {
  return /^change-\d{15}-/.test(key ?? '') ? timeOfVersion(String(key).slice(keyOfVersion('').length)) : undefined;
}

const earlierOrigin = '000000';

/** Whether an earlier release executed the change. */
export const isOfEarlierRelease = ({ version }: Pick<IntentChange, 'version'>): boolean => version.includes(`-${earlierOrigin}`);

export type Unversioned = Omit<IntentChange, 'id' | 'version'>;

/** The same change and time always have the same version. */
export function withVersion(change: Unversioned, time: number): IntentChange {
  const text = JSON.stringify([change.node, change.entries.map(({ section, name }) => [section, name])]);
  const version = versionOf(Math.max(0, time), earlierOrigin + createHash('sha256').update(text).digest('hex').slice(0, 6));
  return { id: changeId(version, change.request), version, ...change };
}

/**
 * The command of another node, at its original time. Clocks differ, so its age places it among the changes of the same subjects. The copy
 * of a change loses to the original.
 */
export function changeOfCommand(command: OperatorCommand, node: string, state: Configured, now: number): IntentChange {
  const { key, digest, actor, events } = command;
  const at = Math.max(0, now - command.age_ms);
  const entries = events
    .flatMap((event) => entriesOfEvent(event, command.at, state))
    .map((entry) => (entry.until === undefined ? entry : { ...entry, until: Math.max(0, entry.until - command.at + at) }));
  const rivals = entries.flatMap((entry) => entriesOf(state.intent, entry)).map(({ change }) => change);
  const before = rivals.reduce((time, rival) => (rival.at > at ? Math.min(time, timeOfVersion(rival.version) - 1) : time), at);
  const between = rivals.reduce((time, rival) => (rival.at <= at ? Math.max(time, timeOfVersion(rival.version) + 1) : time), before);
  const change = { node, at, ...(actor && { actor }), ...reasonOfEvents(events), request: { key, digest }, entries };
  return withVersion(change, (timeInKey(key) ?? between + 1) - 1);
}

export function reasonOfEvents([event]: readonly NewEvent[]): Pick<IntentChange, 'reason'> {
  return event !== undefined && 'reason' in event.data && event.data.reason ? { reason: event.data.reason } : {};
}

/** `at`: the time of the event. The value before it is unknown, so the entries cannot be undone. */
export function entriesOfEvent(event: NewEvent, at: number, state: Configured): readonly IntentEntry[] {
  const { type, data } = event;
  if (type === 'override.set') {
    const { action, reason, until } = data;
    return [{ section: 'override', name: overrideName(data), value: { action, reason }, ...(until !== null && { until }) }];
  }
  if (type === 'override.cleared') return [{ section: 'override', name: overrideName(data), value: null }];
  if (type === 'agent.cordoned') return [{ section: 'cordon', name: data.agent, value: { reason: data.reason } }];
  if (type === 'agent.uncordoned') return [{ section: 'cordon', name: data.agent, value: null }];
  if (type === 'agent.revoked') {
    return [
      { section: 'revocation', name: `${data.agent} ${data.fingerprint}`, value: { reason: data.reason, past: [] } },
      { section: 'cordon', name: data.agent, value: null },
    ];
  }
  if (type === 'geo_mapping.set') return [{ section: 'network', name: data.cidr, value: { region: data.region, comment: data.comment } }];
  if (type === 'geo_mapping.removed') return [{ section: 'network', name: data.cidr, value: null }];
  if (type === 'domain.reset' || type === 'region.reset')
    return [{ section: type.slice(0, type.indexOf('.')), name: data.name, value: null }];
  if (type === 'domain.changed' || type === 'region.changed') {
    const subject = { section: type.slice(0, type.indexOf('.')), name: data.name };
    const value = data.settings === null ? 'removed' : toJson({ settings: withoutFileSecrets(data.settings) });
    return [{ ...subject, value, ...fileOf(state, subject) }];
  }
  if (type !== 'server.registered' && type !== 'server.updated' && type !== 'server.deregistered') return [];
  const subject = { section: 'server', name: serverName(data) };
  if (type === 'server.deregistered') return [{ ...subject, value: null }];
  const settings = withoutFileSecrets({ region: data.region, weight: data.weight, host: data.host, health_check: data.health_check });
  if (type === 'server.updated') return settingEntries(subject, settings, data.agent === undefined ? undefined : at + agentServerMs, state);
  return data.source === 'api' ? [{ ...subject, value: toJson({ settings, order: at }), ...fileOf(state, subject) }] : [];
}

/** An update has an entry for each setting, so it never adds a server. `until`: for a server that only an agent defines. */
function settingEntries(subject: Subject, settings: Settings, until: number | undefined, state: Configured): readonly IntentEntry[] {
  const ofFile = settingsIn(state.configuration.file, subject);
  const base = ofFile && withoutFileSecrets(ofFile);
  const isOfAgent = until !== undefined && base === undefined && serverNamed(state, subject.name)?.source !== 'api';
  return Object.entries(settings).map(([setting, to]) => ({
    ...subject,
    setting,
    value: base !== undefined && isSame(base[setting], to) ? null : toJson({ to }),
    ...(isOfAgent ? { until } : fileOf(state, subject)),
  }));
}
