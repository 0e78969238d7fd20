/** Sets the outcomes of the other provider for one name against those of the overwatches, without I/O. */
import { absoluteNameText, mnemonicOfType } from '../export/record-text.ts';
import { types } from '../protocol/codes.ts';
import type { NameOutcome } from './outcome.ts';
import type { PlannedName } from './planned-names.ts';

/** What one nameserver returned for each type of the name, in the order of the plan. It may end early. */
export interface ServerOutcomes {
  readonly server: string;
  readonly outcomes: readonly NameOutcome[];
}

/** What some nameservers of one side returned. */
export interface ShownOutcome {
  readonly servers: readonly string[];
  readonly response: string;
  readonly records: readonly string[];
  readonly ttl: number | null;
}

const differenceKinds = ['missing', 'extra', 'changed', 'response'] as const;
const expectedKinds = ['apex', 'nameserver', 'nested-zone', 'empty-name'] as const;
type DifferenceKind = (typeof differenceKinds)[number] | (typeof expectedKinds)[number] | 'ttl';

export interface NameDifference {
  readonly name: string;
  readonly type: string;
  readonly kind: DifferenceKind;
  readonly provider: readonly ShownOutcome[];
  readonly overwatch: readonly ShownOutcome[];
}

/** By the reason why something was not compared: whether the result is unknown then, or no comparison could do more. */
export const leavesUnknown = {
  'no-response': true,
  'not-served': true,
  'both-fail': true,
  'zone-incomplete': true,
  'addresses-only': false,
  flattened: false,
  'nested-zone': false,
  'hidden-referral': false,
  occluded: false,
  'no-route': false,
  'other-nameservers': false,
  'unlisted-names': false,
} as const;

export interface NotCompared {
  /** Null: it concerns the whole zone. */
  readonly name: string | null;
  readonly reason: keyof typeof leavesUnknown;
  readonly message: string;
}

/** Something that the move changes for clients, although both sides may give equal answers. */
export interface Loss {
  readonly name: string;
  readonly type: string;
  readonly message: string;
}

export interface NameFindings {
  readonly differences: NameDifference[];
  readonly ttl_differences: NameDifference[];
  readonly expected: NameDifference[];
  readonly not_compared: NotCompared[];
}

const messages = {
  'both-fail': 'both sides respond with an error',
  'addresses-only': 'load-balanced or an alias: both sides have addresses, and no more was checked',
  flattened: 'a CNAME, for which the provider has addresses as an alias of Route 53 does; no more was checked',
  'nested-zone': 'another zone of these overwatches: compare it separately',
  'hidden-referral': 'the provider serves the child too, so the NS records of the child were compared in place of the referral',
} as const;

type PairResult = DifferenceKind | keyof typeof messages | 'equal';

/** Adds what it finds to `findings`. */
export function judgeName(
  planned: PlannedName,
  provider: readonly ServerOutcomes[],
  overwatch: readonly ServerOutcomes[],
  findings: NameFindings,
): void {
  const found: NameDifference[] = [];
  const notes = new Map<string, NotCompared['reason']>();
  if (planned.role === 'nested-zone') notes.set(messages['nested-zone'], 'nested-zone');
  for (const { server, outcomes } of [...provider, ...overwatch])
    for (const { kind, response } of outcomes) if (kind === 'failure') notes.set(`${server}: ${response}`, 'no-response');
  for (let at = 0; at < (provider[0]?.outcomes.length ?? 0); at += 1) {
    const results: PairResult[] = [];
    for (const before of provider) for (const after of overwatch) results.push(judgePair(planned, at, before.outcomes, after.outcomes));
    if (results.every((result) => result === 'equal')) continue;
    for (const reason of ['both-fail', 'addresses-only', 'flattened', 'hidden-referral'] as const)
      if (results.includes(reason)) notes.set(messages[reason], reason);
    const kind = [...differenceKinds, ...expectedKinds, 'ttl' as const].find((each) => results.includes(each));
    if (kind !== undefined) found.push(differenceAt(planned, at, kind, provider, overwatch));
  }
  const listOf = (kinds: readonly DifferenceKind[]) => withoutRepetitions(found.filter(({ kind }) => kinds.includes(kind)));
  if (found.length > 0) {
    findings.differences.push(...listOf(differenceKinds));
    findings.expected.push(...listOf(expectedKinds));
    findings.ttl_differences.push(...listOf(['ttl']));
  }
  for (const [message, reason] of notes) findings.not_compared.push({ name: shownName(planned.name), reason, message });
}

export const shownName = (name: PlannedName['name']): string => absoluteNameText(name).slice(0, -1);

const isPositive = ({ kind }: NameOutcome): boolean => kind === 'records' || kind === 'cname' || kind === 'referral';
const isDenial = ({ kind }: NameOutcome): boolean => kind === 'nodata' || kind === 'nxdomain';
const isAddressType = (type: number | undefined): boolean => type === types.A || type === types.AAAA;
const isSameList = (one: readonly string[], other: readonly string[]): boolean =>
  one.length === other.length && one.every((line, at) => line === other[at]);

/**
 * | provider and overwatch                                       | result                       |
 * |--------------------------------------------------------------|------------------------------|
 * | one has not responded                                        | nothing; the caller notes it |
 * | both have an error, or one                                   | both-fail, or response       |
 * | a changing name, for which both lead to addresses            | addresses-only               |
 * | addresses, and a CNAME that may lead to them                 | flattened                    |
 * | the same records                                             | equal, or ttl                |
 * | the SOA or NS of the apex, a delegated child, an overwatch   | expected                     |
 * | an empty name that the provider denies, as some do           | expected                     |
 * | the NS of the child itself, and a referral to the same hosts | hidden-referral              |
 * | records at the provider only, at the overwatch only, or both | missing, extra, or changed   |
 * | NXDOMAIN and NODATA                                          | response                     |
 */
function judgePair(planned: PlannedName, at: number, provider: readonly NameOutcome[], overwatch: readonly NameOutcome[]): PairResult {
  const [before, after] = [provider[at], overwatch[at]] as [NameOutcome, NameOutcome];
  const { role, isApex } = planned;
  const type = planned.types[at];
  if (before.kind === 'failure' || after.kind === 'failure') return 'equal';
  if (before.kind === 'error' || after.kind === 'error') return before.kind === after.kind ? 'both-fail' : 'response';
  const ofChanging = role === 'changing' ? judgeChanging(planned, at, provider, overwatch) : undefined;
  if (ofChanging !== undefined) return ofChanging;
  if (
    after.kind === 'cname' &&
    (before.kind === 'nodata' || (before.kind === 'records' && isAddressType(type))) &&
    isFlattened(planned, provider)
  )
    return 'flattened';
  if (before.response === after.response && isSameList(before.records, after.records))
    return before.ttlSeconds === after.ttlSeconds ? 'equal' : 'ttl';
  if (isApex && (type === types.SOA || type === types.NS) && after.kind === 'records') return 'apex';
  // Without its delegation, a child zone that stays here is lost when its parent moves away.
  if ((role === 'nested-zone' && isPositive(before)) || (role === 'nameserver' && after.kind !== 'nxdomain')) return role;
  if ((role === 'empty' || isApex) && before.kind === 'nxdomain' && after.kind === 'nodata') return 'empty-name';
  if (type === types.NS && before.kind === 'records' && after.kind === 'referral' && isSameList(before.records, nameserversIn(after)))
    return 'hidden-referral';
  if (isPositive(before)) return isPositive(after) ? 'changed' : 'missing';
  return isDenial(after) ? 'response' : 'extra';
}

/** Whether the provider has addresses, and exactly those that the CNAME here leads to in each of their families. */
function isFlattened({ types: asked, flattened }: PlannedName, provider: readonly NameOutcome[]): boolean {
  const families = provider.filter(({ kind }, at) => kind === 'records' && isAddressType(asked[at]));
  if (flattened === undefined || families.length === 0) return false;
  return (
    flattened === 'any' ||
    families.every(({ records }) => {
      const prefix = records[0]?.startsWith('A ') ? 'A ' : 'AAAA ';
      return isSameList(records, [...flattened].filter((line) => line.startsWith(prefix)).sort());
    })
  );
}

const nameserversIn = ({ records }: NameOutcome): readonly string[] => records.filter((line) => line.startsWith('NS '));

/** A CNAME does not show which families its target has. Undefined: the usual rules apply, so a family that one side lacks is a difference. */
function judgeChanging(
  { types: asked }: PlannedName,
  at: number,
  provider: readonly NameOutcome[],
  overwatch: readonly NameOutcome[],
): PairResult | undefined {
  const kinds = [provider[at]?.kind, overwatch[at]?.kind];
  if (!kinds.includes('cname')) return isAddressType(asked[at]) && kinds.every((kind) => kind === 'records') ? 'addresses-only' : undefined;
  const hasAddresses = (outcomes: readonly NameOutcome[]): boolean =>
    outcomes.some(({ kind }, index) => isAddressType(asked[index]) && (kind === 'records' || kind === 'cname'));
  if (!hasAddresses(provider) || !hasAddresses(overwatch)) return undefined;
  if (isAddressType(asked[at])) return 'addresses-only';
  return kinds.includes('records') ? undefined : 'equal';
}

function differenceAt(
  { name, types: asked }: PlannedName,
  at: number,
  kind: DifferenceKind,
  provider: readonly ServerOutcomes[],
  overwatch: readonly ServerOutcomes[],
): NameDifference {
  const kinds = [...provider, ...overwatch].map(({ outcomes }) => outcomes[at]?.kind);
  const ofName = typesOfOutcomes.find(([outcome]) => kinds.includes(outcome))?.[1];
  const type = (kinds.includes('records') ? undefined : ofName) ?? mnemonicOfType(asked[at] as number);
  return { name: shownName(name), type, kind, provider: groupedOutcomes(provider, at), overwatch: groupedOutcomes(overwatch, at) };
}

/** The type of a difference in whether the name exists. */
const anyType = 'ANY';
/** These outcomes do not depend on the type that was asked, so they are listed under one of their own. */
const typesOfOutcomes = [
  ['cname', 'CNAME'],
  ['referral', 'NS'],
  ['nxdomain', anyType],
] as const;

/** Servers with the same outcome are shown together. */
export function groupedOutcomes(side: readonly ServerOutcomes[], at: number): readonly ShownOutcome[] {
  const groups = new Map<string, ShownOutcome & { readonly servers: string[] }>();
  for (const { server, outcomes } of side) {
    const { response, records, ttlSeconds: ttl = null } = outcomes[at] as NameOutcome;
    groups
      .getOrInsertComputed(JSON.stringify([response, records, ttl]), () => ({ servers: [], response, records, ttl }))
      .servers.push(server);
  }
  return [...groups.values()];
}

/** A CNAME, a referral and NXDOMAIN answer every type. Each record that the other side has there shows them already. */
function withoutRepetitions(found: readonly NameDifference[]): readonly NameDifference[] {
  const distinct = found.filter(({ type }, at) => found.findIndex((other) => other.type === type) === at);
  const ofRecords = distinct.filter(({ type }) => type !== anyType && type !== 'CNAME');
  return ofRecords.length > 0 ? ofRecords : distinct;
}
