/**
 * The words of a cause, for a reader who knows nothing of opengslb: what happened to which host, what visitors get, what to do, and the
 * evidence. They are written when somebody reads them.
 */

import { shellCommand } from '../../base/shell-command.ts';
import { shortError } from '../../events/health/check-errors.ts';
import { familyOf } from '../answers/address-family.ts';
import { answerOf } from '../answers/answers.ts';
import { isDrained } from '../decision/condition.ts';
import { isGenerated } from '../hosts/host-labels.ts';
import { counted, firstThree, type Words } from '../problems/words.ts';
import { serversOf } from '../servers/registry.ts';
import type { State } from '../state.ts';
import { percentAt, type TrafficShift } from '../traffic-moves/traffic-moves.ts';
import type { Cause, Causes } from './causes.ts';
import { type FailedServer, familyNames } from './failed-servers.ts';
import { type HostWords, hostWordsOf, shortened } from './host-words.ts';
import { namesMax } from './kinds.ts';
import { type Sight, serviceOf } from './service.ts';
import { visitorText } from './visitor-text.ts';

export interface CauseWords extends Words {
  /** The title without the error, and the beginning of the message about its end, such as `web1 works again`. */
  readonly failure: string;
  readonly recovery: string;
  /** The most frequent error of its servers, or why a shift was rolled back. */
  readonly error: string;
  readonly hosts: HostWords;
}

export interface CauseDetails extends CauseWords {
  /** Names whose clients receive no address, not even a fallback. */
  readonly withoutAddress: number;
  /** Of a host that has one. */
  readonly agent: string | undefined;
  /** Other problems that the failure of its hosts explains, as `CODE:SUBJECT`. */
  readonly explains: string[];
}

/** A reminder puts some words in front, and must stay within 140 characters too. */
const titleMax = 114;

const distinct = (texts: readonly string[]) => [...new Set(texts)];

export function causeWords(state: State, cause: Cause, { served, compared }: Causes, sight: Sight = { served, compared }): CauseWords {
  const { kind, subject, members, names } = cause;
  const hosts = hostsOfCause(state, cause);
  const effect = visitorText(
    state,
    names.flatMap((name) => serviceOf(state, name, sight) ?? []),
  );
  const shift = kind === 'shift' ? state.shifts.get(names[0] ?? '') : undefined;
  const [worst] = [...Map.groupBy(members, ({ error }) => error).values()].sort((a, b) => b.length - a.length);
  if (worst?.[0] === undefined) return { ...rollbackWords(state, hosts, shift), effect, hosts };

  const [{ error, errorKind }, addresses] = [worst[0], distinct(members.map(({ server }) => server.address))];
  const { failure, recovery } = headlinesOf(state, cause, hosts, addresses, errorKind);
  const additions = [` (${plainError(worst[0])})`, kind === 'change' ? ` after ${subject}` : ''];
  const title = additions.reduce((text, more) => (text.length + more.length > titleMax ? text : text + more), failure);
  const failing = `${counted(members.length, 'server')} ${members.length === 1 ? 'fails' : 'fail'} on ${addressesText(hosts, addresses)}`;
  const share = worst.length === members.length ? '' : `, ${worst.length} of them`;
  const details = `${failing}${share} with "${error}"${names.length > 1 ? `, for ${firstThree(names)}` : ''}`;
  const words = { failure, recovery, error, hosts, effect, details };
  const union = members.every(({ server }) => served?.worksForPeer(server.service, server.address)) ? served?.union : undefined;
  if (union === undefined) return { ...words, title, advice: `${adviceOf(state, cause, hosts, worst[0], served !== undefined)}.` };
  const advice = 'All working addresses are published until five minutes after the network between the hosts works again.';
  return { ...words, title: `${firstThree(union.hosts)} ${union.isCutOff ? 'are' : 'were'} cut off from each other`, advice };
}

const hostsOfCause = (state: State, { names, members }: Cause): HostWords =>
  hostWordsOf(state, distinct([...names.slice(0, namesMax), ...members.slice(0, namesMax).map(({ server }) => server.service)]));

/** Returns only the `failure` of a cause with servers, which needs no judgement of its names. */
export function failureText(state: State, cause: Cause): string {
  const addresses = distinct(cause.members.map(({ server }) => server.address));
  return headlinesOf(state, cause, hostsOfCause(state, cause), addresses, cause.members[0]?.errorKind ?? 'other').failure;
}

function plainError({ checkError, errorKind }: FailedServer): string {
  if (errorKind === 'silence') return 'no heartbeat';
  return errorKind === 'claim' ? 'by its own report' : shortError(checkError ?? '');
}

/** Undefined: both families fail, or the hosts serve these names with only one. */
function onlyFamily(state: State, hosts: HostWords, addresses: readonly string[], names: readonly string[]): string | undefined {
  const [family, other] = new Set(addresses.map(familyOf));
  if (family === undefined || other !== undefined) return undefined;
  const failed = new Set(addresses.map(hosts.nameAt));
  const servers = names.slice(0, namesMax).flatMap((name) => [...serversOf(state.registry, name)]);
  return servers.some(({ address }) => familyOf(address) !== family && failed.has(hosts.nameAt(address))) ? familyNames[family] : undefined;
}

function headlinesOf(state: State, cause: Cause, hosts: HostWords, addresses: readonly string[], errorKind: FailedServer['errorKind']) {
  const { kind, key, subject, predicate, names, areHostsDown } = cause;
  const family = onlyFamily(state, hosts, addresses, names);
  const count = distinct(addresses.map(hosts.nameAt)).length;
  const isNamed = count === 1 && (isGenerated(key.slice('region:'.length)) || !addresses.includes(hosts.nameAt(addresses[0] ?? '')));
  const isGroup = kind === 'view' || kind === 'hosts' || (kind === 'region' && !isNamed) || (kind === 'port' && count > 1);
  const who = isGroup ? shortened(subject, 60) : `${family ? `${family} of ` : ''}${hosts.listed(addresses) ?? `${count} hosts`}`;
  const [is, has, s] = isGroup || count === 1 || family ? ['is', 'has', 's'] : ['are', 'have', ''];
  function verb(): string {
    if (errorKind === 'silence' && kind !== 'view') return `${has} stopped reporting${kind === 'hosts' ? ' in part' : ''}`;
    if (isGroup) return shortened(predicate, 52);
    if (areHostsDown) return `${is} down`;
    return `fail${s} for ${names.length === 1 && `${names[0]}`.length <= 40 ? names[0] : counted(names.length, 'name')}`;
  }
  return { failure: `${who} ${verb()}`, recovery: kind === 'view' ? `${who} reaches the servers again` : `${who} work${s} again` };
}

function adviceOf(state: State, cause: Cause, hosts: HostWords, { errorKind }: FailedServer, isAtProvider: boolean): string {
  const { kind, key, subject, members } = cause;
  const who = hosts.listed(members.map(({ server }) => server.address)) ?? 'the failed servers';
  if (kind === 'view')
    return `Check the network and the firewall of this overwatch, which ${isAtProvider ? '' : 'is the DNS server that '}tests the others`;
  if (kind === 'held') return `If ${who} is really down, take it out with "opengslb drain"`;
  if (key === 'change:reload')
    return `If that change is the reason, correct the configuration file and reload it, or else repair ${who}. "${shellCommand`opengslb changes ${subject.slice(subject.indexOf(' ') + 1)}`}" shows what changed`;
  if (kind === 'change')
    return `If that change is the reason, preview its undo with "${shellCommand`opengslb undo ${key.slice('change:'.length)} --dry-run`}", or else repair ${who}`;
  const spare = hosts.listed(drainedSpares(state, cause));
  if (spare !== undefined) return `Repair ${who}, or end the drain of ${spare} if its maintenance is over`;
  if (errorKind === 'closed') return `Check the firewall and the network of ${who}, where the site itself works`;
  // One overwatch cannot tell a dead host from a broken path to it.
  return errorKind === 'timeout' || errorKind === 'no-connection' ? `Repair ${who}, or the network to it` : `Repair ${who}`;
}

/** The drained addresses that work, of the first names that have no other server. */
function drainedSpares(state: State, { members }: Cause): readonly string[] {
  const lost = distinct(members.flatMap(({ server, loss }) => (loss === 'all' ? server.service : [])));
  const candidates = lost.slice(0, namesMax).flatMap((name) => answerOf(state, name)?.candidates ?? []);
  return candidates.flatMap(({ address, servers }) =>
    servers.every(({ condition }) => isDrained(condition.administrative) && condition.operational === 'working') ? address : [],
  );
}

/** Such as `web1 (192.0.2.10, 2001:db8::10)`. */
function addressesText(hosts: HostWords, addresses: readonly string[]): string {
  const byHost = Map.groupBy(addresses, (address) => hosts.nameAt(address));
  return firstThree(Array.from(byHost, ([name, own]) => (own.includes(name) ? firstThree(own) : `${name} (${firstThree(own)})`)));
}

/** The shift is undefined if it has ended since the causes were found. */
function rollbackWords(state: State, hosts: HostWords, shift: TrafficShift | undefined): Omit<CauseWords, 'effect' | 'hosts'> {
  const { kind, name } = shift?.to ?? { kind: 'server', name: 'its target' };
  const addresses = [...serversOf(state.registry, shift?.service ?? '')].flatMap(({ address, region }) => (region === name ? address : []));
  const who = kind === 'region' ? (isGenerated(name) && hosts.listed(addresses)) || `region ${shortened(name, 40)}` : hosts.nameAt(name);
  const { at = state.at, reason = '' } = shift?.aborted ?? {};
  const title = `${who} failed, so the shift of visitors to it was rolled back${shift ? ` at ${percentAt(shift, at)} %` : ''}`;
  const advice = `Repair ${who}, and then start the shift again or end it.`;
  return { title, failure: title, recovery: `The shift to ${who} has ended`, advice, error: reason, details: reason };
}
