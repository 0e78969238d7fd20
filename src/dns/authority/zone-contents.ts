/**
 * All RRsets of a zone at this moment, as input for signing. A service contributes one RRset for each answer variant, or only the
 * first.
 */
import { families } from '../../projections/answers/address-family.ts';
import { answerSetsOf, variantsOf } from '../../projections/answers/client-answers.ts';
import { hasNodata } from '../../projections/routing/answer-variants.ts';
import { types } from '../protocol/codes.ts';
import type { Name } from '../protocol/names.ts';
import type { RRset } from '../protocol/reply.ts';
import { cutAbove, type Zone } from '../zones/zone.ts';
import { type AnswerSource, cnameRecord, type ExistingName, fixedRecords, typesAt, variantRecords } from './records-at.ts';

export interface ZoneContent {
  readonly rrset: RRset;
  /** Whether the zone is authoritative for it. Delegations and glue are not, and are not signed. */
  readonly isAuthoritative: boolean;
}

export function* zoneContents(zone: Zone, source: AnswerSource, answers: 'every' | 'first'): Generator<ZoneContent> {
  for (const name of zone.nodes.keys()) yield* contentsAt(zone, name, source, answers);
}

/**
 * | name               | authoritative records                   | others                      |
 * |--------------------|-----------------------------------------|-----------------------------|
 * | above every cut    | all records, and its NSEC               | -                           |
 * | a cut              | DS, and its NSEC                        | NS, addresses that are glue |
 * | below a cut        | -                                       | addresses that are glue     |
 */
function* contentsAt(zone: Zone, name: Name, source: AnswerSource, answers: 'every' | 'first'): Generator<ZoneContent> {
  const node = zone.nodes.get(name);
  if (node === undefined) return;
  const existingName: ExistingName = { zone, node, name };
  const cut = cutAbove(zone, name);
  for (const rrset of cut === undefined ? [] : node.rrsets.values()) {
    if (rrset.type !== types.DS) yield { rrset, isAuthoritative: false };
  }

  if (cut === undefined) for (const rrset of selectedCnames(existingName, source, answers)) yield { rrset, isAuthoritative: true };
  if (cut !== undefined && cut !== name) return;
  const own = cut === undefined ? typesAt(existingName, source) : [types.DS];
  for (const type of [...own, types.NSEC]) {
    for (const rrset of recordsOf(existingName, type, source, answers)) yield { rrset, isAuthoritative: true };
  }
}

function selectedCnames({ node, name }: ExistingName, source: AnswerSource, answers: 'every' | 'first'): readonly RRset[] {
  const answer = node.service === undefined ? undefined : source.answerOf(node.service);
  if (answer?.cname === undefined || answer.families.A === undefined) return [];
  const targets = [...new Set(variantsOf(answer.families.A).flatMap(({ cname }) => cname ?? []))];
  const listed = answers === 'every' ? targets : targets.slice(0, answer.cname === 'always' ? 1 : 0);
  return listed.map((target) => cnameRecord(name, target, answer.ttlSeconds));
}

function recordsOf(existingName: ExistingName, type: number, source: AnswerSource, answers: 'every' | 'first'): readonly RRset[] {
  const { service } = existingName.node;
  const family = families.find((each) => types[each] === type);
  if (service === undefined || family === undefined) {
    const fixed = fixedRecords(existingName, type, source);
    return fixed === undefined ? [] : [fixed];
  }
  const answer = source.answerOf(service);
  const ofFamily = answer?.families[family];
  if (ofFamily === undefined) return [];
  const variants = variantsOf(ofFamily).filter(({ addresses, cname }) => cname === undefined && addresses.length > 0);
  const records = (answers === 'first' ? variants.slice(0, 1) : variants).map((variant) =>
    variantRecords(existingName.name, family, variant.addresses, answer?.ttlSeconds ?? 0),
  );
  const isDenied = answers === 'every' && answerSetsOf(ofFamily).some(({ answerSet }) => hasNodata(answerSet));
  const denial = isDenied ? source.dnssec?.denialOf(existingName.zone)?.without(existingName.name, type) : undefined;
  return denial === undefined ? records : [...records, denial];
}

/** The records that `signMany` signs in advance, so that no answer waits for its signature. `zones`: only these. */
export function* recordsToSign(source: AnswerSource, zones?: ReadonlySet<string>): Generator<readonly [zone: Zone, rrset: RRset]> {
  for (const zone of source.zones.zones.values()) {
    if (zones?.has(zone.name) === false || source.dnssec?.signingOf(zone) === undefined) continue;
    for (const { rrset, isAuthoritative } of zoneContents(zone, source, 'every')) if (isAuthoritative) yield [zone, rrset];
  }
}
