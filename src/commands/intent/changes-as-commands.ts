/** Changes in the form of commands, as `opengslb sync --json` lists them. */
import type { IntentChange, IntentEntry } from '../../events/intent/intent.ts';
import { type Settings, targetOfName } from '../../projections/intent/intent-subjects.ts';

export interface CommandEvent {
  readonly type: string;
  readonly data: object;
}

/** The key of a command that stands for a change without one. It contains the version, so a repetition keeps the original time. */
export const keyOfVersion = (version: string): string => `change-${version}`;

/** The digest is without the token. */
export function requestOfChange({ id, version, request }: IntentChange): NonNullable<IntentChange['request']> {
  return request === undefined ? { key: keyOfVersion(version), digest: id } : { ...request, digest: request.digest.replace(/@.*/, '') };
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
