/**
 * Prevents a tool from ending what a person has set. The intent entries of every command of a tool are tested here, even with `force`.
 * The first table shows which entries of a person are protected. The second table shows what happens to the conflicting entry of the tool.
 *
 *     an entry of the tool would end, replace or bypass   result
 *     an override, a drain, a cordon, a shift, a freeze   protected
 *     a cordon, by `up` for one of its servers            protected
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
import type { Actor } from '../../events/event.ts';
import type { IntentChange, IntentEntry } from '../../events/intent/intent.ts';
import { entriesIn, entriesOf, rivalOf, type Subject, wins } from '../../projections/intent/intent.ts';
import { targetOfName } from '../../projections/intent/intent-subjects.ts';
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
  if (section === 'cordon' && ofPerson(state.cordons.get(name))) return { text: cordonText(name), isCovered: value !== null };
  if (section === 'shift' && ofPerson(state.shifts.get(name))) return { text: `the shift of ${name}`, isCovered: false };
  const freeze = section === 'freeze' ? ofPerson(state.freezes.get(name)) : undefined;
  const text = `the freeze of ${name === allServices ? 'all names' : name}`;
  return freeze && { text, isCovered: value !== null && outlasts(freeze.until, entry) };
}

const cordonText = (agent: string): string => `the cordon of agent ${agent}`;

function addressConflict(name: string): Conflict {
  return { text: `the drain of ${drainedAddressText(addressDrainSubjectIn(name))}`, isCovered: false };
}

function overrideConflict(entry: IntentEntry, { registry, cordons }: State): Conflict | undefined {
  const { service, address, port } = targetOfName(entry.name);
  if (hasHumanName(entry)) return { text: `the override on ${targetText(address, port)} of ${service}`, isCovered: false };
  if (fieldsOf(entry.value).action !== 'up') return undefined;
  const servers = [...serversOf(registry, service)].filter((server) => server.address === address && (port ?? server.port) === server.port);
  const agent = servers.flatMap((server) => server.agent ?? []).find((each) => ofPerson(cordons.get(each)));
  return agent === undefined ? undefined : { text: cordonText(agent), isCovered: false };
}

/** The entry of a service applies before that of its region, so it must not let clients stay longer or return. */
function drainConflict(entry: IntentEntry, command: Command | undefined, { regionDrains, at }: State): Conflict | undefined {
  const { region, service = allServices } = drainSubjectIn(entry.name);
  const [own, ofRegion] = [service, allServices].map((scope) => ofPerson(regionDrains.get(region)?.get(scope)));
  const { to, over_ms: overMs } = fieldsOf(entry.value);
  const emptiesAt = to === 0 ? at + Number(overMs) : Number.POSITIVE_INFINITY;
  const conflictWith = (drain: RegionDrain, lasts: boolean): Conflict => ({
    text: `the drain of ${regionText(drain)}`,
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
  return command.kind === 'undrainHost';
}

/** Tokens are of kind `tool` by default, so the sender may well be a person. */
const humanToken =
  'a token of kind human, which an administrator creates with "opengslb tokens create NAME --role operator --kind human", or with "kind: human" in api.tokens';

function outranked({ text }: Conflict, command: Command | undefined): Rejection {
  if (command?.kind === 'clearOverride')
    return {
      rejected: 'outranked',
      error: `${text} was set by a person, and a tool cannot clear it`,
      remedy: `clear it with ${humanToken}`,
    };
  const error = `${text} belongs to a person, and a tool cannot end, replace or bypass it`;
  return { rejected: 'outranked', error, remedy: `ask that person to end it, or use ${humanToken}` };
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
  const conflicts = entries.map((entry) => conflictOf(entry, command, state));
  const kept = entries.filter((_entry, index) => conflicts[index] === undefined);
  const unmet = conflicts.find((conflict) => conflict !== undefined && (!conflict.isCovered || command.kind === 'undoChange'));
  const mayRemain = command.kind === 'undrainHost' || (endsAll(command) && kept.length > 0);
  return unmet === undefined || mayRemain ? kept : outranked(unmet, command);
}

/**
 * For changes that a tool passes on from another node. Their authors cannot be verified, so they end nothing of a person even in the
 * name of a person.
 */
export function relayRejection(changes: readonly IntentChange[], sender: Actor, state: Configured): Rejection | undefined {
  if (authorityOf(sender) === 'human') return undefined;
  for (const entry of changes.flatMap(entriesIn)) {
    if (!wins(entry, rivalOf(entriesOf(state.intent, entry), entry))) continue;
    const conflict = hasHumanName(entry) && !exists(entry, state) ? undefined : conflictOf(entry, undefined, state);
    if (conflict !== undefined) return outranked(conflict, undefined);
  }
  return undefined;
}

function exists({ section, name }: Subject, { overrides, addressDrains }: State): boolean {
  if (section === 'address-drain') return addressDrains.get(addressDrainSubjectIn(name).address)?.has(name) === true;
  const { service, address, port } = targetOfName(name);
  return overrideOn(overrides, 'human', service, address, port) !== undefined;
}

/** What a command of a tool takes from a person, or leaves in place. Call it before the command, which changes the state. */
export function personalWarnings(envelope: CommandEnvelope, state: State): readonly ZoneWarning[] {
  if (authorityOfSender(envelope) === 'human') return [];
  const { command } = envelope;
  const warning = (name: string, message: string, remedy: string): ZoneWarning => ({
    kind: 'set-by-person',
    name,
    message,
    remedy,
    isGuarded: false,
    queries: null,
  });
  if (command.kind === 'revokeAgent' && ofPerson(state.cordons.get(command.agent))) {
    const message = `the change of a tool overrules ${cordonText(command.agent)}, which a person has set`;
    return [warning(command.agent, message, 'drain the addresses that must stay out')];
  }
  return (endsAll(command) ? endsRequestedBy(command, state) : []).flatMap((entry) => {
    const text = conflictOf(entry, command, state)?.text;
    return text === undefined ? [] : warning(entry.name, `${text} stays, because a person has set it`, `end it with ${humanToken}`);
  });
}

function endsRequestedBy(command: Command, { freezes, regionDrains }: State): readonly IntentEntry[] {
  if (command.kind === 'endFreeze') return Array.from(freezes.keys(), (name) => ({ section: 'freeze', name, value: null }));
  const drains = command.kind === 'undrainRegion' ? regionDrains.get(command.region)?.values() : undefined;
  return Array.from(drains ?? [], (drain) => ({ section: 'drain', name: drainName(drain), value: null }));
}
