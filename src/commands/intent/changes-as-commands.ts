/**
 * Changes as commands, for peers and command lines of releases without intent. Those know no revocations, records, secrets or members,
 * and repeat commands of the last 24 hours only.
 */
import type { IntentChange, IntentEntry } from '../../events/intent/intent.ts';
import { type CommandPage, type OperatorCommand, operatorEventsMax, validOperatorEvent } from '../../events/intent/operator-events.ts';
import { rememberedMs } from '../../projections/executed-commands.ts';
import { allEntries, changesOf, entriesOf, isRequested, isShared, isVoid, subjectKey } from '../../projections/intent/intent.ts';
import { type Settings, settingsIn, targetOfName, withoutFileSecrets } from '../../projections/intent/intent-subjects.ts';
import { serverOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import { isOfEarlierRelease, keyOfVersion } from './commands-as-changes.ts';
import { type Configured, liveEntries, serverNamed, settingsOfServer, settingsWith } from './intent-values.ts';

export interface CommandEvent {
  readonly type: string;
  readonly data: object;
}

export interface KeyedChange extends Pick<OperatorCommand, 'key' | 'digest'> {
  readonly change: IntentChange;
  /** Where this node recorded it, or a later position. */
  readonly position: number;
  /** Whether later changes have replaced all its entries. */
  readonly isReplaced: boolean;
}

/** Without the token: earlier releases share all keys. */
export function requestOfChange({ id, version, request }: IntentChange): Pick<OperatorCommand, 'key' | 'digest'> {
  return request === undefined ? { key: keyOfVersion(version), digest: id } : { ...request, digest: request.digest.replace(/@.*/, '') };
}

/** The shared changes that this node knows, at any age, in the order in which it recorded them. */
export function keyedChanges({ intent, history }: State): readonly KeyedChange[] {
  const counting = [...allEntries(intent)].filter(
    (entry) => isShared(entry) && isRequested(entry) && entry.superseded === undefined && !isVoid(entriesOf(intent, entry), entry),
  );
  const applying = new Map(changesOf(counting).map((change) => [change.id, change]));
  const positions = new Map(history.changes.map(({ id, position }) => [id, position]));
  const oldest = Math.min(...positions.values());
  const replaced = history.changes.filter(({ id, entries }) => !applying.has(id) && entries.every(isShared));
  const digests = new Map<string, string>();
  return [...applying.values(), ...replaced]
    .map((change) => ({ change, position: positions.get(change.id) ?? oldest, isReplaced: !applying.has(change.id) }))
    .sort((a, b) => a.position - b.position || (a.change.version < b.change.version ? -1 : 1))
    .map((listed) => {
      const { key, digest } = requestOfChange(listed.change);
      if (!digests.has(key)) digests.set(key, digest);
      // Two tokens may have used one key for different commands.
      return { ...listed, key: digests.get(key) === digest ? key : keyOfVersion(listed.change.version), digest };
    });
}

/** What an earlier release accepts in one response. */
const pageLimits = { commands: 1_000, bytes: 900_000 };
/** One event can record more changes than fit into a page. So a page that is not the last ends at this number plus an index. */
const indexBase = 10 ** 14;

/**
 * The commands after a position. What an earlier release executed without a key is left out: the receiver may have a newer change without
 * one, which it would not compare. Replaced changes are left out on request, for the same reason.
 */
export function commandsAfter(
  state: Configured,
  after: number,
  now: number,
  withReplaced: boolean,
  onTooLarge: (change: IntentChange) => void = () => {},
): CommandPage {
  const commands: OperatorCommand[] = [];
  let bytes = 0;
  for (const [index, { key, digest, change, position, isReplaced }] of after === state.position ? [] : keyedChanges(state).entries()) {
    const { at, request } = change;
    const isSent = now - at < rememberedMs && (withReplaced || !isReplaced) && (request !== undefined || !isOfEarlierRelease(change));
    if (!isSent || (after < indexBase ? position <= after : index < after - indexBase)) continue;
    const parts = commandsOfChange({ key, digest, change }, state, now);
    const size = bytesOf(parts);
    // An earlier release rejects a larger page, and would never receive the changes after it.
    if (size > pageLimits.bytes) {
      onTooLarge(change);
      continue;
    }
    if (bytes + size > pageLimits.bytes || commands.length + parts.length > pageLimits.commands)
      return { commands, position: indexBase + index, complete: false };
    commands.push(...parts);
    bytes += size;
  }
  return { commands, position: state.position, complete: true };
}

/** Whether `commandsAfter` leaves the change out for its size. */
export function isTooLargeForPage(change: IntentChange, state: Configured, now: number): boolean {
  return bytesOf(commandsOfChange({ ...requestOfChange(change), change }, state, now)) > pageLimits.bytes;
}

const bytesOf = (commands: readonly OperatorCommand[]) => Buffer.byteLength(JSON.stringify(commands));

function commandsOfChange(
  { key, digest, change }: Pick<KeyedChange, 'key' | 'digest' | 'change'>,
  state: Configured,
  now: number,
): readonly OperatorCommand[] {
  const { at, actor, reason } = change;
  const subjects = new Map(change.entries.map((entry) => [subjectKey(entry), entry]));
  const events = [...subjects.values()]
    .flatMap((entry) => eventsOfEntry(entry, reason, settingsNow(entry, state)))
    .flatMap((event) => withRegistration(event, state))
    .flatMap((event) => validOperatorEvent(event) ?? []);
  // A large change has several commands, in one page.
  return Array.from({ length: Math.ceil(events.length / operatorEventsMax) }, (_, part) => ({
    key: part === 0 ? key : `${keyOfVersion(change.version)}-${part}`,
    digest,
    at,
    age_ms: Math.max(0, now - at),
    ...(actor !== undefined && { actor }),
    events: events.slice(part * operatorEventsMax, (part + 1) * operatorEventsMax),
  }));
}

/** The receiver repeats only the newest command of a server, and executes the event that fits: the registration, or the update. */
function withRegistration(event: CommandEvent, { registry }: Configured): readonly CommandEvent[] {
  const { service, address, port } = Object(event.data);
  if (event.type !== 'server.updated' || serverOf(registry, service, address, port)?.source !== 'api') return [event];
  return [{ type: 'server.registered', data: { ...event.data, source: 'api' } }, event];
}

/** A command has all settings of its subject. Undefined: the subject does not exist. */
function settingsNow(entry: IntentEntry, { intent, configuration, at, registry }: Configured): Settings | undefined {
  if (entry.setting === undefined) return undefined;
  const server = entry.section === 'server' ? serverNamed({ registry }, entry.name) : undefined;
  const base = settingsIn(configuration.file, entry) ?? (server && settingsOfServer(server));
  return settingsWith(liveEntries(entriesOf(intent, entry), at), base && withoutFileSecrets(base));
}

/** Not validated. `settings`: for the entry of a setting, those of its subject. */
export function eventsOfEntry(
  { section, name, setting, value, until, previous }: IntentEntry,
  reason: string | undefined,
  settings: Settings | undefined,
): readonly CommandEvent[] {
  const one = (type: string, data: object) => [{ type, data }];
  const given = Object(value);
  if (section === 'override') {
    if (value === null) return one('override.cleared', { ...targetOfName(name), reason: reason ?? null });
    return one('override.set', { ...targetOfName(name), ...given, until: until ?? null });
  }
  if (section === 'cordon')
    return one(value === null ? 'agent.uncordoned' : 'agent.cordoned', { agent: name, reason: reason || 'uncordoned', ...given });
  if (section === 'network') return one(value === null ? 'geo_mapping.removed' : 'geo_mapping.set', { cidr: name, ...given });
  if (setting !== undefined && settings === undefined) return [];
  const after: Settings | undefined = setting === undefined ? given.settings : settings;
  if (section === 'domain' || section === 'region') {
    if (setting === undefined && value === null) return one(`${section}.reset`, { name, reason: null });
    return one(`${section}.changed`, { name, settings: after ?? null });
  }
  if (section !== 'server') return [];
  const { service, address, port } = targetOfName(name);
  if (after === undefined) return one('server.deregistered', { service, address, port });
  const isNew = setting === undefined && (previous?.value ?? null) === null && given.position === undefined;
  return one(isNew ? 'server.registered' : 'server.updated', { service, address, port, ...(isNew && { source: 'api' }), ...after });
}
