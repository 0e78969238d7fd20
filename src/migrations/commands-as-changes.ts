/** The commands in a log of release 0.1.0, which had no intent, as changes. */

import { createHash } from 'node:crypto';
import { isSame } from '../base/plain-data.ts';
import { keyOfVersion, requestOfChange } from '../commands/intent/changes-as-commands.ts';
import { changeId } from '../commands/intent/intent.ts';
import { agentServerMs, type Configured, fileOf, serverNamed } from '../commands/intent/intent-values.ts';
import type { NewEvent } from '../events/event.ts';
import type { IntentChange, IntentEntry } from '../events/intent/intent.ts';
import {
  allEntries,
  changesOf,
  entriesOf,
  isRequested,
  isShared,
  isVoid,
  type Subject,
  timeOfVersion,
  versionOf,
} from '../projections/intent/intent.ts';
import { overrideName, type Settings, serverName, settingsIn, toJson, withoutFileSecrets } from '../projections/intent/intent-subjects.ts';
import type { State } from '../projections/state.ts';

/** An upgraded peer has sent its changes to release 0.1.0 as commands, with the key of `keyOfVersion`. */
export function timeInKey(key: string | undefined): number | undefined {
  return /^change-\d{15}-/.test(key ?? '') ? timeOfVersion(String(key).slice(keyOfVersion('').length)) : undefined;
}

const earlierOrigin = '000000';

export type Unversioned = Omit<IntentChange, 'id' | 'version'>;

/** The same change and time always have the same version. */
export function withVersion(change: Unversioned, time: number): IntentChange {
  const text = JSON.stringify([change.node, change.entries.map(({ section, name }) => [section, name])]);
  const version = versionOf(Math.max(0, time), earlierOrigin + createHash('sha256').update(text).digest('hex').slice(0, 6));
  return { id: changeId(version, change.request), version, ...change };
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

/** The shared changes that this node knows, at any age, in the order in which it recorded them. */
export function keyedChanges({ intent, history }: State): readonly { readonly key: string; readonly change: IntentChange }[] {
  const counting = [...allEntries(intent)].filter(
    (entry) => isShared(entry) && isRequested(entry) && entry.superseded === undefined && !isVoid(entriesOf(intent, entry), entry),
  );
  const applying = new Map(changesOf(counting).map((change) => [change.id, change]));
  const positions = new Map(history.changes.map(({ id, position }) => [id, position]));
  const oldest = Math.min(...positions.values());
  const replaced = history.changes.filter(({ id, entries }) => !applying.has(id) && entries.every(isShared));
  const digests = new Map<string, string>();
  return [...applying.values(), ...replaced]
    .map((change) => ({ change, position: positions.get(change.id) ?? oldest }))
    .sort((a, b) => a.position - b.position || (a.change.version < b.change.version ? -1 : 1))
    .map(({ change }) => {
      const { key, digest } = requestOfChange(change);
      if (!digests.has(key)) digests.set(key, digest);
      // Two tokens may have used one key for different commands.
      return { change, key: digests.get(key) === digest ? key : keyOfVersion(change.version) };
    });
}
