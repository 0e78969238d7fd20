/**
 * Prevents a tool from ending what a person has set. The intent entries of every command of a tool are tested here, even with `force`.
 * The first table shows which entries of a person are protected. The second table shows what happens to the conflicting entry of the tool.
 *
 *     an entry of the tool would end, replace or bypass   result
 *     an override, the drain of an address, a cordon      protected
 *     the drain of a region, a shift, a freeze            protected with `guards.protect_people`; else a warning
 *     a cordon, by `up` for one of its servers            as in the previous row
 *     a cordon, by the revocation of its agent            a warning: a leaked key must not wait for a person
 *
 *     the entry of the tool                                       result
 *     requests no more than the person has                        left out
 *     is one of all that the command ends, as of `freeze --end`   left out; rejected if none remains, except by the undrain of a host
 *     any other                                                   rejected: outranked
 *
 * The configuration and the choice of a primary are not protected, because pipelines exist to change them. `restore-personal.ts` handles
 * concurrent changes.
 */
import type { Actor, NewEvent } from '../../events/event.ts';
import type { IntentChange, IntentEntry } from '../../events/intent/intent.ts';
import { entriesIn, entriesOf, rivalOf, type Subject, wins } from '../../projections/intent/intent.ts';
import { overrideName, targetOfName } from '../../projections/intent/intent-subjects.ts';
import { type Authority, overrideOn } from '../../projections/overrides/overrides.ts';
import { targetText } from '../../projections/servers/endpoint.ts';
import { serversOf } from '../../projections/servers/registry.ts';
import type { State } from '../../projections/state.ts';
import { addressDrainSubjectIn, drainedAddressText } from '../../projections/traffic-moves/address-drains.ts';
import {
  allServices,
  completesAt,
  drainName,
  drainSubjectIn,
  type RegionDrain,
  regionText,
} from '../../projections/traffic-moves/traffic-moves.ts';
import type { Command, CommandEnvelope, Rejection } from '../command.ts';
import type { ZoneWarning } from '../configuration/zone-warnings.ts';
import { type Configured, fieldsOf } from './intent-values.ts';

/** What a person has set, and an entry of a tool would take away. */
interface Conflict {
  /** Such as `the cordon of agent web1`. */
  readonly text: string;
  /** Whether only `guards.protect_people` rejects the entry. */
  readonly needsGuard: boolean;
  /** Whether the entry requests no more than the person has. */
  readonly isCovered: boolean;
}

/** The name of an override or of an address drain includes its authority, so the two kinds of clients have separate subjects. */
const hasHumanName = ({ section, name }: Subject): boolean =>
  (section.endsWith('override') || section === 'address-drain') && name.endsWith(' human');

/** A stored change may lack its actor. */
export const authorityOf = (actor: Actor | undefined): Authority => (actor?.kind === 'tool' ? 'tool' : 'human');

export const authorityOfSender = ({ command, actor }: Pick<CommandEnvelope, 'command' | 'actor'>): Authority =>
  'authority' in command ? command.authority : authorityOf(actor);

type Authored = { readonly actor?: Actor | undefined };

/** Whether a request with the present values needs an entry all the same: a tool could otherwise end what the person has requested. */
export const takesOver = (authority: Authority, known: Authored): boolean => authority === 'human' && authorityOf(known.actor) === 'tool';

const ofPerson = <T extends Authored>(known: T | undefined): T | undefined =>
  known && authorityOf(known.actor) === 'human' ? known : undefined;

const outlasts = (until: number | null, entry: IntentEntry): boolean =>
  until === null || (entry.until !== undefined && entry.until <= until);

function conflictOf(entry: IntentEntry, command: Command | undefined, state: State): Conflict | undefined {
  const { section, name, setting, value } = entry;
  if (setting !== undefined) return undefined;
  if (section.endsWith('override')) return overrideConflict(entry, state);
  if (section === 'drain') return drainConflict(entry, command, state);
  if (section === 'address-drain' && hasHumanName(entry)) return addressConflict(name);
  if (section === 'cordon' && ofPerson(state.cordons.get(name)))
    return { text: cordonText(name), needsGuard: false, isCovered: value !== null };
  if (section === 'shift' && ofPerson(state.shifts.get(name))) return { text: `the shift of ${name}`, needsGuard: true, isCovered: false };
  const freeze = section === 'freeze' ? ofPerson(state.freezes.get(name)) : undefined;
  const text = `the freeze of ${name === allServices ? 'all services' : name}`;
  return freeze && { text, needsGuard: true, isCovered: value !== null && outlasts(freeze.until, entry) };
}

const cordonText = (agent: string): string => `the cordon of agent ${agent}`;

function addressConflict(name: string): Conflict {
  return { text: `the drain of ${drainedAddressText(addressDrainSubjectIn(name))}`, needsGuard: false, isCovered: false };
}

function overrideConflict(entry: IntentEntry, { registry, cordons }: State): Conflict | undefined {
  const { service, address, port } = targetOfName(entry.name);
  if (hasHumanName(entry))
    return { text: `the override on ${targetText(address, port)} of ${service}`, needsGuard: false, isCovered: false };
  if (fieldsOf(entry.value).action !== 'up') return undefined;
  const servers = [...serversOf(registry, service)].filter((server) => server.address === address && (port ?? server.port) === server.port);
  const agent = servers.flatMap((server) => server.agent ?? []).find((each) => ofPerson(cordons.get(each)));
  return agent === undefined ? undefined : { text: cordonText(agent), needsGuard: true, isCovered: false };
}

/** The entry of a service applies before that of its region, so it must not let clients stay longer or return. */
function drainConflict(entry: IntentEntry, command: Command | undefined, { regionDrains, at }: State): Conflict | undefined {
  const { region, service = allServices } = drainSubjectIn(entry.name);
  const [own, ofRegion] = [service, allServices].map((scope) => ofPerson(regionDrains.get(region)?.get(scope)));
  const { to, over_ms: overMs } = fieldsOf(entry.value);
  const emptiesAt = to === 0 ? at + Number(overMs) : Number.POSITIVE_INFINITY;
  const conflictWith = (drain: RegionDrain, lasts: boolean): Conflict => ({
    text: `the drain of ${regionText(drain)}`,
    needsGuard: true,
    isCovered: to === 0 && lasts && Math.max(at, completesAt(drain)) <= emptiesAt,
  });
  // After the drain of a service has expired, that of the whole region applies to the service.
  const isPartOfRegion = command?.kind === 'drainRegion' && command.services === null && service !== allServices;
  if (own?.to === 0) return conflictWith(own, isPartOfRegion || outlasts(own.until, entry));
  if (ofRegion?.to !== 0 || entry.value === null || emptiesAt <= Math.max(at, completesAt(ofRegion))) return undefined;
  return conflictWith(ofRegion, outlasts(ofRegion.until, entry));
}

/** Whether the command ends whatever exists for its target, instead of one named thing. */
function endsAll(command: Command): boolean {
  if (command.kind === 'undrainRegion' || command.kind === 'endFreeze') return command.services === null;
  return command.kind === 'undrainHost' || command.kind === 'clearOverride';
}

const isProtected = ({ configuration }: Configured): boolean => configuration.configuration.guards.protect_people === true;

const isEnforced = (conflict: Conflict | undefined, state: Configured): conflict is Conflict =>
  conflict !== undefined && (!conflict.needsGuard || isProtected(state));

function outranked({ text }: Conflict, command: Command | undefined): Rejection {
  if (command?.kind === 'clearOverride')
    return {
      rejected: 'outranked',
      error: `${text} was set by a person, and a tool cannot clear it`,
      remedy: 'clear it with a token of kind human',
    };
  const error = `${text} belongs to a person, and a tool cannot end, replace or bypass it`;
  return { rejected: 'outranked', error, remedy: 'use a token of kind human, or ask that person to end it' };
}

/** The entries that remain of a command. Implements the tables above. */
export function permittedEntries(
  entries: readonly IntentEntry[],
  envelope: CommandEnvelope,
  state: Configured,
): readonly IntentEntry[] | Rejection {
  const { command } = envelope;
  // A reload follows a file, which no token can write.
  if (authorityOfSender(envelope) === 'human' || command.kind === 'revokeAgent' || command.kind === 'applyConfiguration') return entries;
  const conflicts = entries.map((entry) => conflictOf(entry, command, state)).map((each) => (isEnforced(each, state) ? each : undefined));
  const kept = entries.filter((_entry, index) => conflicts[index] === undefined);
  const unmet = conflicts.find((conflict) => conflict !== undefined && (!conflict.isCovered || command.kind === 'undoChange'));
  const mayRemain = command.kind === 'undrainHost' || (endsAll(command) && kept.length > 0);
  return unmet === undefined || mayRemain ? kept : outranked(unmet, command);
}

/**
 * For changes that a tool passes on from another node. Their authors cannot be verified, so with `guards.protect_people` they end nothing
 * of a person even in the name of a person.
 */
export function relayRejection(changes: readonly IntentChange[], sender: Actor, state: Configured): Rejection | undefined {
  if (authorityOf(sender) === 'human') return undefined;
  for (const entry of changes.flatMap(entriesIn)) {
    const isOfPerson = entry.change.actor?.kind === 'human';
    if ((isOfPerson && !isProtected(state)) || !wins(entry, rivalOf(entriesOf(state.intent, entry), entry))) continue;
    const conflict = hasHumanName(entry) && !exists(entry, state) ? undefined : conflictOf(entry, undefined, state);
    if (isEnforced(conflict, state)) return outranked(conflict, undefined);
  }
  return undefined;
}

function exists({ section, name }: Subject, { overrides, addressDrains }: State): boolean {
  if (section === 'address-drain') return addressDrains.get(addressDrainSubjectIn(name).address)?.has(name) === true;
  const { service, address, port } = targetOfName(name);
  return overrideOn(overrides, 'human', service, address, port) !== undefined;
}

/**
 * Returns the warnings about the events of the command: what it took from a person, and what it left in place. Call it before the
 * command, which changes the state.
 */
export function personalWarnings(envelope: CommandEnvelope, state: State): (events: readonly NewEvent[]) => readonly ZoneWarning[] {
  if (authorityOfSender(envelope) === 'human') return () => [];
  const { command } = envelope;
  const regionDrains = new Map(Array.from(state.regionDrains, ([region, drains]) => [region, new Map(drains)]));
  const before = {
    ...state,
    regionDrains,
    cordons: new Map(state.cordons),
    shifts: new Map(state.shifts),
    freezes: new Map(state.freezes),
  };
  const warningsOf = (entries: readonly IntentEntry[], messageOf: (text: string) => string, remedy: string): readonly ZoneWarning[] =>
    entries.flatMap((entry) => {
      const conflict = conflictOf(entry, command, before);
      const rest = { remedy, isGuarded: false, queries: null };
      return conflict === undefined ? [] : [{ kind: 'set-by-person', name: entry.name, message: messageOf(conflict.text), ...rest }];
    });
  const remedy =
    command.kind === 'revokeAgent' ? 'drain the addresses that must stay out' : 'set guards.protect_people to reject such a change';
  const left = isProtected(state as Configured) && endsAll(command) ? endsRequestedBy(command, before) : [];
  return (events) => [
    ...warningsOf(events.flatMap(entriesOfEffect), (text) => `the change of a tool overrules ${text}, which a person has set`, remedy),
    ...warningsOf(left, (text) => `${text} stays, because a person has set it`, 'end it with a token of kind human'),
  ];
}

function endsRequestedBy(command: Command, { freezes, regionDrains }: State): readonly IntentEntry[] {
  if (command.kind === 'endFreeze') return Array.from(freezes.keys(), (name) => ({ section: 'freeze', name, value: null }));
  const drains = command.kind === 'undrainRegion' ? regionDrains.get(command.region)?.values() : undefined;
  return Array.from(drains ?? [], (drain) => ({ section: 'drain', name: drainName(drain), value: null }));
}

/** As much of its entry as `conflictOf` reads. A dry run has only events. */
function entriesOfEffect({ type, data }: NewEvent): readonly IntentEntry[] {
  if (type === 'agent.revoked') return [{ section: 'cordon', name: data.agent, value: null }];
  if (type === 'override.set') return [{ section: 'override', name: overrideName(data), value: { action: data.action } }];
  if (type === 'shift.started' || type === 'shift.ended') return [{ section: 'shift', name: data.service, value: null }];
  if (type === 'freeze.started' || type === 'freeze.ended') return [{ section: 'freeze', name: data.service ?? allServices, value: null }];
  if (type !== 'region.drained' && type !== 'region.undrained') return [];
  const value = data.until === data.startedAt ? null : { to: type === 'region.drained' ? 0 : 1, over_ms: data.overMs };
  return [{ section: 'drain', name: drainName(data), value }];
}
