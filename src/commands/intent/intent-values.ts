/**
 * The values of entries in each section, and the settings that the entries of a domain, region or server add up to. null is a tombstone
 * in every section.
 *
 *     section                    name                       value of the whole subject
 *     override, local-override   SERVICE TARGET AUTHORITY   {action, reason}
 *     cordon                     AGENT                      {reason}
 *     drain                      SERVICE REGION             {to, from, over_ms, reason}: shares that it keeps; * for all services
 *     address-drain              SERVICE TARGET AUTHORITY   {reason}; * for all services
 *     shift                      SERVICE                    {id, to, steps, every_ms, reason}
 *     shift-abort                SERVICE ID                 {node, reason, percent}
 *     freeze                     SERVICE, or * for all      {reason}; always with `until`
 *     primary                    SERVICE                    {primaries, reason}: `projections/intent/primary-entries.ts`
 *     revocation                 AGENT FINGERPRINT          {reason, past}: earlier fingerprints, for a peer that missed a renewal
 *     forgotten-agent            AGENT                      {reason}
 *     gossip-key                 FINGERPRINT, or primary    see `projections/keys/shared-keys.ts`
 *     cluster                    CLUSTER                    see `projections/kubernetes/cluster-terms.ts`
 *     agent-token                SERVICE                    see `projections/agents/shared-tokens.ts`
 *     rekey                      stage, or agent NAME       see `projections/agents/rekey.ts`
 *     cancelled-invitations      OVERWATCH                  {}: `projections/intent/invitations.ts`
 *     network                    CIDR                       {region, comment}
 *     domain, region             NAME                       {settings}, "removed", or null: as in the file
 *     record                     OWNER TYPE                 the same
 *     place                      COUNTRY, or ASNUMBER       {settings: {region}}, "removed": in no region, or null: as in the lists of regions
 *     zone                       NAME                       {settings: {}, nameservers_of}, or null: as in the file
 *     challenge                  OWNER HOLDER               see `projections/intent/challenges.ts`
 *     server                     SERVICE ENDPOINT           the same, with the `order` of its addition or its `position` in an applied file;
 *                                                           the endpoint may have a DNS name; `of_host`: `hosts/change-host.ts`, and then `public`: `servers/public-names.ts`
 *     peer                       FINGERPRINT                {url, name, nameserver, address}, and three settings: `projections/intent/peers.ts`
 *     webhook                    NAME                       see `projections/intent/shared-webhooks.ts`
 *     token-rule                 NAME                       see `base/values/token-rule.ts`
 *     token-block                ID of a subject            {name}
 *     serial                     ZONE, or . for all         a number. Under other names: `projections/intent/assertions.ts`, implied primaries, admissions, arrivals and mutes
 *     upgrade                    log                        the last position before the intent, until `migrations/first-merge.ts` has read it
 *
 * The value of a setting is {to}, {} for its default, or null: as in the whole subject. `value-parts.ts` divides values further.
 */

import { z } from 'zod';
import type { Mutable } from '../../base/mutable.ts';
import { isSame } from '../../base/plain-data.ts';
import type { NewEvent } from '../../events/event.ts';
import type { IntentChange, IntentEntry, Json } from '../../events/intent/intent.ts';
import type { ActiveConfiguration } from '../../projections/configuration/configuration.ts';
import { type Entry, entriesIn, entriesOf, isVoid, type Subject, wholeEntry, withEntry } from '../../projections/intent/intent.ts';
import {
  fileDigestOf,
  isNamedServer,
  type Settings,
  settingsIn,
  targetOfName,
  toJson,
  withoutFileSecrets,
} from '../../projections/intent/intent-subjects.ts';
import { nameserverZoneOf } from '../../projections/intent/peers.ts';
import { isOfSharedName } from '../../projections/servers/dns-names.ts';
import { type Server, serverOf } from '../../projections/servers/registry.ts';
import { appliedPosition, serverOrder } from '../../projections/servers/server-order.ts';
import type { State } from '../../projections/state.ts';

export type Valued = NonNullable<IntentEntry['previous']>;

/** A state with a configuration. */
export type Configured = State & { readonly configuration: ActiveConfiguration };

/** An agent states its servers itself, so a change of them is for the overwatches that are running now. */
export const agentServerMs = 5 * 60_000;

const wholeValue = z.object({ settings: z.record(z.string(), z.unknown()) });

/** None if the value is no object, as one from a peer may be. */
export const fieldsOf = (value: Json): Settings => (typeof value === 'object' && value !== null && !Array.isArray(value) ? value : {});

/** The result for a subject, or why it is suspended. Every start of every peer compares all entries, so an error would stop them all. */
export function unlessFaulty<T>(compute: () => T): T | string {
  try {
    return compute();
  } catch (error) {
    return `this release fails on its value: ${(error as Error).message}`;
  }
}

export const isExpired = ({ until }: Valued, now: number): boolean => until !== undefined && until <= now;

/** The entries of a subject that still count, whether or not they fit the file of this node. */
export function liveEntries(entries: readonly Entry[], now: number): readonly Entry[] {
  return entries.filter((entry) => entry.superseded === undefined && !isExpired(entry, now) && !isVoid(entries, entry));
}

/** Those that were made for the file of this node, or for any. */
export function fittingEntries(entries: readonly Entry[], { configuration }: Configured, subject: Subject): readonly Entry[] {
  const digest = entries.some(({ file }) => file !== undefined) ? fileDigestOf(configuration.file, subject) : undefined;
  return entries.filter(({ file = digest }) => file === digest);
}

/** The settings after these live entries, not validated; undefined: the subject does not exist. `base`: the settings without entries. */
export function settingsWith(entries: readonly Entry[], base: Settings | undefined): Settings | undefined {
  const value = wholeEntry(entries)?.value ?? null;
  const whole = value === null ? base : wholeValue.safeParse(value).data?.settings;
  return whole && entries.reduce(withSetting, whole);
}

/** `health_check.interval` names a setting inside another. */
export function withSetting(settings: Settings, { setting, value }: Pick<Entry, 'setting' | 'value'>): Settings {
  if (setting === undefined || value === null) return settings;
  const [name = '', inner] = setting.split('.');
  const { [name]: before, ...others } = settings;
  const after = inner === undefined ? fieldsOf(value).to : withSetting({ ...(before as Settings) }, { setting: inner, value });
  return after === undefined ? others : { ...others, [name]: after };
}

/** An address of a shared DNS name is no subject: its entries would define another server, which takes its place. */
export function serverNamed({ registry }: Pick<State, 'registry'>, name: string): Server | undefined {
  const { service, address, port } = targetOfName(name);
  const server = port === null ? undefined : serverOf(registry, service, address, port);
  return server !== undefined && isOfSharedName(server) ? undefined : server;
}

export function settingsOfServer({ region, weight, host, healthCheck }: Server): Settings {
  return { region, weight, host, health_check: healthCheck };
}

/** Whether an entry defines the whole subject, even if it is suspended here. */
export function isWanted({ intent, at }: Configured, subject: Subject): boolean {
  return wholeValue.safeParse(wholeEntry(liveEntries(entriesOf(intent, subject), at))?.value).success;
}

/** Whether an entry replaces the subject in any configuration file, as those of an applied file do. */
function isForAnyFile({ intent, at }: Configured, subject: Subject): boolean {
  const whole = wholeEntry(liveEntries(entriesOf(intent, subject), at));
  return whole !== undefined && whole.value !== null && whole.file === undefined;
}

/** For an entry that changes the subject as it is on this node. */
export function fileOf(state: Configured, subject: Subject): Pick<IntentEntry, 'file'> {
  return isForAnyFile(state, subject) ? {} : { file: fileDigestOf(state.configuration.file, subject) };
}

/** The entry of a whole domain, region, server or record set that describes it as it is on this node. */
export function currentValue(state: Configured, subject: Subject): Json {
  const { configuration: active, intent } = state;
  if (isNamedServer(subject)) return isWanted(state, subject) ? (wholeEntry(entriesOf(intent, subject))?.value ?? null) : null;
  const ofFile = settingsIn(active.file, subject);
  const server = subject.section === 'server' ? serverNamed(state, subject.name) : undefined;
  const isDiscovered = subject.section === 'domain' && state.discovered.has(subject.name);
  const settings = subject.section === 'server' ? server && settingsOfServer(server) : settingsIn(active, subject);
  const isOfAgent = isDiscovered || (server !== undefined && server.source !== 'api' && ofFile === undefined);
  if (isOfAgent || (isSame(settings, ofFile) && !isForAnyFile(state, subject))) return null;
  // A server of the file is also missing while its domain does not use its region.
  if (settings === undefined)
    return subject.section !== 'server' || wholeEntry(entriesOf(intent, subject))?.value === 'removed' ? 'removed' : null;
  const position = server && appliedPosition(intent, server);
  const order = server && position === undefined ? (serverOrder(intent, server) ?? server.registeredAt) : undefined;
  const shared = subject.section === 'zone' ? nameserverZoneOf(intent, subject.name) : undefined;
  return toJson({ settings: withoutFileSecrets(settings), order, position, nameservers_of: shared });
}

/** The entry of a whole domain, region or server, for the file of this node. */
export function wholeSubject(subject: Subject, value: IntentEntry['value'], state: Configured): IntentEntry {
  return { ...subject, value, previous: { value: currentValue(state, subject) }, ...(value !== null && fileOf(state, subject)) };
}

/** Undefined: it does not exist, or an agent added the domain. */
export function activeSettings(state: Configured, subject: Subject): Settings | undefined {
  if (subject.section === 'domain' && state.discovered.has(subject.name)) return undefined;
  const isRegistered = subject.section === 'server' && !isNamedServer(subject);
  const server = isRegistered ? serverNamed(state, subject.name) : undefined;
  const settings = isRegistered ? server && settingsOfServer(server) : settingsIn(state.configuration, subject);
  return settings && withoutFileSecrets(settings);
}

/** A view of the state with these changes. Only the sections that they touch are copied. */
export function withChanges(state: Configured, changes: readonly IntentChange[]): Configured {
  const copies: Mutable<Configured['intent']> = new Map();
  for (const entry of changes.flatMap(entriesIn)) {
    const section = copies.getOrInsertComputed(entry.section, () => new Map(state.intent.get(entry.section)));
    section.set(entry.name, withEntry(section.get(entry.name) ?? [], entry));
  }
  return { ...state, intent: new Map([...state.intent, ...copies]) };
}

/** The effects of a change, and the entries that describe it. */
export interface IntentDecision {
  readonly events: readonly NewEvent[];
  readonly entries: readonly IntentEntry[];
}
