/**
 * Rejects a change that affects names outside the `services` of its token. The rule reads the intent entries and events that a command
 * would write, so the rule holds for every command and for every form of a file. `force` does not skip the rule.
 *
 *     the change                                                              requires among the services
 *     has an entry or event of a name                                         that name
 *     has any other entry or event, such as that of a region                  is rejected
 *     adds or removes an alias                                                the alias
 *     makes a wildcard a proxy for domains `behind` it, or ends that          the wildcard
 *     begins or ends a delegation, except that of an ACME challenge           all names below
 *     makes a host name exist that a wildcard answered, also as an ancestor   that name, and all names below (RFC 4592)
 *
 * Another token may have pointed a name at one of the services: by an alias, a CNAME, or an existing delegation above the name. Such a name
 * follows the changes of the service, and need not be among the `services`.
 */
import { affects, type Event, type NewEvent } from '../events/event.ts';
import type { IntentEntry } from '../events/intent/intent.ts';
import { type ActiveConfiguration, isInZone } from '../projections/configuration/configuration.ts';
import { hasRecordSet } from '../projections/configuration/record-sets.ts';
import { type Edit, editsIn } from '../projections/configuration/runtime-changes.ts';
import { matchesAny, proxyDomains } from '../projections/configuration/wildcards.ts';
import { isAssertion } from '../projections/intent/assertions.ts';
import { isEndOfHold, isHandover, isMute, type Section, type Subject, shownSubject } from '../projections/intent/intent.ts';
import { targetOfName } from '../projections/intent/intent-subjects.ts';
import { subjectLabel } from '../projections/intent/subject-label.ts';
import { firstOf } from '../projections/problems/words.ts';
import type { Rejection } from './command.ts';
import { hasRecords, isLoadBalanced } from './configuration/compared-zones.ts';
import { changesZones, configurationWith } from './configuration/configuration-with.ts';
import { type Configured, fieldsOf, type IntentDecision } from './intent/intent-values.ts';
import type { NameLimit } from './name-limit.ts';
import type { ReadZone } from './names/name-commands.ts';
import { type ProviderChange, providerChange } from './names/provider-change.ts';
import { answeringWildcard, hasWildcards, isHostName } from './settings/hidden-names.ts';
import { ancestorsOf } from './settings/zones.ts';

/** Something that a change does. `names`: those that it concerns. Undefined: it belongs to no name. */
interface Effect {
  readonly text: string;
  readonly names: readonly string[] | undefined;
  readonly remedy?: string;
}

/** In these sections, the name of a subject begins with a DNS name. */
const defining: ReadonlySet<string> = new Set<Section>(['domain', 'server', 'record', 'challenge']);
const steering: ReadonlySet<string> = new Set<Section | 'hold'>([
  'hold',
  'override',
  'local-override',
  'drain',
  'address-drain',
  'shift',
  'freeze',
  'primary',
]);

/** `zones`: those at a provider. */
export function beyondNames(
  limit: NameLimit,
  decision: IntentDecision,
  state: Configured,
  zones?: readonly ReadZone[],
): Rejection | undefined {
  for (const { text, names, remedy } of effectsOf(decision, state, zones)) {
    const other = names?.find((name) => !matchesAny(name, limit.services));
    if (names === undefined || other !== undefined) return otherName(limit, text, other, remedy);
  }
  return undefined;
}

const listedMax = 5;

/** `text` begins the message, so that `apply` finds the line of a subject in its file. */
export function otherName({ token, services }: NameLimit, text: string, name: string | undefined, remedy?: string): Rejection {
  const otherwise = `use a token ${name === undefined ? 'that is not limited to names' : `that may change ${name}`}`;
  return {
    rejected: 'token-limited',
    error: `${text}: token ${token} changes only ${firstOf(services, listedMax, ' and ')}`,
    remedy: remedy === undefined ? otherwise : `${remedy}, or ${otherwise}`,
  };
}

function* effectsOf(decision: IntentDecision, state: Configured, zones: readonly ReadZone[] = []): Iterable<Effect> {
  const { entries, events } = decision;
  // The assertion of a file states only the names of its token: `statementOf`.
  for (const entry of entries) if (!isAssertion(entry)) yield entryEffect(entry, state);
  const edits = events.filter(changesZones).flatMap((event) => editsIn(event as Event));
  for (const edit of edits) yield subjectEffect(edit, state);
  if (edits.length > 0) {
    const own = { before: state.configuration, after: configurationWith(events, state) as ActiveConfiguration };
    yield* zoneEffects(edits, own, providerChange(decision, state, zones.map(withAssumedWildcard)) ?? own, zones);
  }
  for (const event of events) if (!changesZones(event) && !affects(event, 'nothing')) yield eventEffect(event, state);
}

function entryEffect(entry: IntentEntry, state: Configured): Effect {
  if (isHandover(entry)) return { text: 'the records at the provider', names: [shownSubject(entry).name] };
  if (isEndOfHold(entry)) return subjectEffect(shownSubject(entry), state);
  // A host may be called like a name of the token.
  if (isMute(entry)) return { text: 'the mute', names: 'host' in fieldsOf(entry.value) ? undefined : [shownSubject(entry).name] };
  if (entry.section !== 'forced-check') return subjectEffect(entry, state);
  return servicesEffect('check.forced', fieldsOf(entry.value).services as readonly string[], state);
}

function subjectEffect(subject: Subject, state: Configured): Effect {
  const [text, { service }] = [subjectLabel(subject), targetOfName(subject.name)];
  if (defining.has(subject.section)) return { text, names: [service] };
  if (steering.has(subject.section)) return { text, names: [deciderOf(service, state)] };
  if (subject.section !== 'region') return { text, names: undefined };
  return { text, names: undefined, remedy: 'write only the name of an existing region, and its servers' };
}

function eventEffect({ type, data }: NewEvent, state: Configured): Effect {
  if ('service' in data && typeof data.service === 'string') return servicesEffect(type, [data.service], state);
  return 'services' in data && Array.isArray(data.services) ? servicesEffect(type, data.services, state) : { text: type, names: undefined };
}

function servicesEffect(type: string, services: readonly string[], state: Configured): Effect {
  return { text: `the event ${type} would concern another name`, names: services.map((service) => deciderOf(service, state)) };
}

/** Agents may add a service at or below an alias of a wildcard. That service follows the wildcard, as the alias does. */
function deciderOf(service: string, { discovered }: Configured): string {
  const wildcard = discovered.get(service)?.behind;
  return wildcard === undefined || matchesAny(service, [wildcard]) ? service : wildcard;
}

/** A zone that was never read may have a wildcard, and a limit must hold then too. */
function withAssumedWildcard(zone: ReadZone): ReadZone {
  const records = [{ name: `*.${zone.name}.`, type: 'CNAME', target: zone.name } as const];
  return { ...zone, contents: zone.contents ?? (() => ({ records, owned: new Set(), foreign: new Map() })) };
}

type Sides = Pick<ProviderChange, 'before' | 'after'>;

/** What the edits do to names that they do not mention. `served`: with the records that clients get. */
function* zoneEffects(edits: readonly Edit[], { before, after }: Sides, served: Sides, zones: readonly ReadZone[]): Iterable<Effect> {
  for (const edit of edits) {
    const [text, { service: name }] = [subjectLabel(edit), targetOfName(edit.name)];
    const aliases = edit.section === 'domain' ? inOnlyOne(aliasesOf(before, name), aliasesOf(after, name)) : [];
    for (const alias of aliases) yield { text: `${text}, alias ${alias}`, names: [alias] };
    if (isDelegated(before, name) !== isDelegated(after, name) && !name.startsWith('_acme-challenge.'))
      yield { text: `${text}, which decides who answers for all names below ${name}`, names: [`*.${name}`] };
    const isUnread = zones.some((zone) => zone.contents === undefined && isInZone(name, zone.name));
    const subject = isUnread ? `${text}, in a zone that cannot be read and may have a wildcard` : text;
    for (const each of hasWildcards(served.before.configuration) ? [name, ...aliases] : []) yield* takenNames(subject, each, served);
  }
  for (const wildcard of before.domains === after.domains ? [] : inOnlyOne(proxiesOf(before), proxiesOf(after)))
    yield { text: `behind would change whether the servers of ${wildcard} are proxies`, names: [wildcard] };
}

function* takenNames(text: string, name: string, { before, after }: Sides): Iterable<Effect> {
  const zones = { active: before, nameservers: new Set<string>() };
  for (const each of [...ancestorsOf(name)].filter(isHostName)) {
    const wildcard = answeringWildcard(before.configuration, each);
    if (wildcard === undefined || !(isLoadBalanced(zones, wildcard) || hasRecords(zones, wildcard))) continue;
    if (answeringWildcard(after.configuration, each) === undefined)
      yield { text: `${text}, which takes ${each} and the names below it from ${wildcard} (RFC 4592)`, names: [each, `*.${each}`] };
  }
}

const aliasesOf = ({ domains }: ActiveConfiguration, name: string): ReadonlySet<string> => new Set(domains.get(name)?.aliases);
const proxiesOf = ({ configuration }: ActiveConfiguration): ReadonlySet<string> => proxyDomains(configuration.domains);
const isDelegated = ({ configuration }: ActiveConfiguration, name: string): boolean => hasRecordSet(configuration.dns.zones, `${name} NS`);

function inOnlyOne(one: ReadonlySet<string>, other: ReadonlySet<string>): readonly string[] {
  return [...one, ...other].filter((name) => one.has(name) !== other.has(name));
}
