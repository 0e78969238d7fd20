/**
 * The reference answer table: configured zones and the current answer of each service, written by one writer and read by
 * the responder. The shared answer table is tested against it.
 */

import { isDeepStrictEqual } from 'node:util';
import { families } from '../../projections/answers/address-family.ts';
import { type FamilyAnswer, nodataAnswer, type ServiceAnswer } from '../../projections/answers/answers.ts';
import { type AnswerSet, type AnswerVariant, isSameAnswerSet } from '../../projections/routing/answer-variants.ts';
import { type AnswerSource, type ZoneSigningSource, zoneDnssec } from '../authority/records-at.ts';
import { type ClientMap, noClientRegions } from '../geography/client-map.ts';
import type { Name } from '../protocol/names.ts';
import { loadBalancedName, type Zone, type ZoneSet } from '../zones/zone.ts';

export interface AnswerTable extends AnswerSource {
  /** Stores answers that may have changed. Services without a name in the zones are ignored. */
  publish(answers: Iterable<ServiceAnswer>): void;
  /** Changes only `isDoubted` of a stored answer. */
  setDoubt(service: string, isDoubted: boolean): void;
  /** Reads the serials of these zones again. */
  updateSerials(zones: Iterable<Name>): void;
  /** Replaces the regions of clients. Their names stay valid, so it does not matter whether answers change before or after it. */
  setClients(clients: ClientMap): void;
  /** Replaces the zones; answers of services that still exist are kept. `perhapsGone`: all services that may be gone, if known. */
  replaceZones(zones: ZoneSet, perhapsGone?: Iterable<string>): void;
}

/** `signed`: keys and signatures; without it no zone is signed. `currentSerial` is read at a zone's first use, and by `updateSerials`. */
export function createAnswerTable(initialZones: ZoneSet, signed?: ZoneSigningSource, currentSerial = (_zone: Zone) => 1): AnswerTable {
  let zones = initialZones;
  const answers = new Map<string, PackedAnswer>();
  /** Apart from the answers, because one failed check can change it for thousands of them. */
  const doubted = new Set<string>();
  const serials = new Map<Name, number>();
  let clients: ClientMap = noClientRegions;

  /** Compiling or signing a name reads its answer many times in a row. */
  let last: { readonly packed: PackedAnswer; readonly answer: ServiceAnswer } | undefined;
  const table: AnswerTable = {
    get zones() {
      return zones;
    },
    get clients() {
      return clients;
    },
    answerOf(service) {
      const answer = answers.get(service);
      if (answer === undefined) return undefined;
      if (last?.packed !== answer || last.answer.service !== service) last = { packed: answer, answer: unpackAnswer(service, answer) };
      return doubted.has(service) ? { ...last.answer, isDoubted: true } : last.answer;
    },
    // Serials wrap around at 32 bits (RFC 1982).
    serialOf: (zone) => serials.getOrInsertComputed(zone.apex, () => currentSerial(zone) >>> 0),
    dnssec: signed === undefined ? undefined : zoneDnssec(signed, () => table),
    publish(published) {
      for (const { isDoubted = false, ...answer } of published) {
        if (!answers.has(answer.service) && loadBalancedName(zones, answer.service) === undefined) continue;
        last = { packed: packAnswer(answer), answer };
        answers.set(answer.service, last.packed);
        table.setDoubt(answer.service, isDoubted);
      }
    },
    setDoubt(service, isDoubted) {
      if (isDoubted) doubted.add(service);
      else doubted.delete(service);
    },
    updateSerials(apexes) {
      for (const apex of apexes) serials.delete(apex);
    },
    setClients(replacement) {
      clients = replacement;
    },
    replaceZones(replacement, perhapsGone = answers.keys()) {
      zones = replacement;
      for (const service of perhapsGone) {
        if (loadBalancedName(zones, service) !== undefined) continue;
        answers.delete(service);
        doubted.delete(service);
      }
    },
  };
  return table;
}

/* Whether two answers of a service need the same entries in the table, and are counted in the same way. */

export function isSameAnswer(one: ServiceAnswer, other: ServiceAnswer): boolean {
  if (one.ttlSeconds !== other.ttlSeconds || one.algorithm !== other.algorithm || one.cname !== other.cname) return false;
  if (one.isIncomplete !== other.isIncomplete) return false;
  if (one.clientRegions?.usesSubnet !== other.clientRegions?.usesSubnet) return false;
  if (one.clientRegions?.explorations !== other.clientRegions?.explorations) return false;
  return families.every((family) => isSameFamily(one.families[family], other.families[family]));
}

function isSameFamily(one: FamilyAnswer | undefined, other: FamilyAnswer | undefined): boolean {
  if (!isSameAnswerSet(one?.answerSet, other?.answerSet) || !isDeepStrictEqual(one?.substitutes, other?.substitutes)) return false;
  const [regions = [], others = []] = [one?.regionAnswerSets, other?.regionAnswerSets];
  const [views = [], otherViews = []] = [one?.views, other?.views];
  if (regions.length !== others.length || views.length !== otherViews.length) return false;
  return (
    regions.every(
      ({ region, answerSet }, index) => region === others[index]?.region && isSameAnswerSet(answerSet, others[index]?.answerSet),
    ) &&
    views.every(
      ({ clients, answer }, index) =>
        isDeepStrictEqual(clients, otherViews[index]?.clients) && isSameFamily(answer, otherViews[index]?.answer),
    )
  );
}

/*
 * Packed answers: one short text for each of a hundred thousand services instead of some 700 bytes of objects. Answers with
 * client regions, candidates or many variants stay objects; there are few of them.
 */

declare const packed: unique symbol;
export type PackedAnswer = (string & { readonly [packed]: true }) | ServiceAnswer;

/** One address with weight 1; otherwise the weight and the addresses. */
type PackedVariant = string | readonly [weight: number, ...addresses: string[]];
/** null: the service has no server of the family. */
type PackedFamily =
  readonly [tier: FamilyAnswer['tier'] | null, selection: AnswerSet['selection'], ...variants: PackedVariant[]] | 'nodata' | null;
type PackedFields = readonly [ServiceAnswer['ttlSeconds'], PackedFamily, PackedFamily, ServiceAnswer['algorithm'], isIncomplete?: true];

const noCandidates: ServiceAnswer['candidates'] = [];

/** Larger answers are smaller and faster to read as objects. */
const packedVariantsMax = 64;

export function packAnswer(answer: ServiceAnswer): PackedAnswer {
  const { ttlSeconds, algorithm, families, candidates, clientRegions: clients } = answer;
  const isPlain =
    clients === undefined && candidates.length === 0 && [families.A, families.AAAA].every((of) => !of?.regionAnswerSets && !of?.views);
  if (!isPlain || answer.cname !== undefined || isLarge(families.A) || isLarge(families.AAAA)) return answer;
  const fields: PackedFields = [ttlSeconds, packFamily(families.A), packFamily(families.AAAA), algorithm];
  return JSON.stringify(answer.isIncomplete ? [...fields, true] : fields) as PackedAnswer;
}

const isLarge = (family: FamilyAnswer | undefined) => family !== undefined && family.answerSet.variants.length > packedVariantsMax;

export function unpackAnswer(service: string, answer: PackedAnswer): ServiceAnswer {
  if (typeof answer !== 'string') return answer;
  const [ttlSeconds, a, aaaa, algorithm, isIncomplete] = JSON.parse(answer) as PackedFields;
  const unpacked = { service, ttlSeconds, algorithm, families: { A: unpackFamily(a), AAAA: unpackFamily(aaaa) }, candidates: noCandidates };
  return isIncomplete ? { ...unpacked, isIncomplete } : unpacked;
}

function packFamily(answer: FamilyAnswer | undefined): PackedFamily {
  if (answer === undefined) return null;
  if (answer.answerSet.isNodata) return 'nodata';
  const { variants, selection } = answer.answerSet;
  return [answer.tier ?? null, selection, ...variants.map(packVariant)];
}

function packVariant({ addresses, weight }: AnswerVariant): PackedVariant {
  const [first, ...others] = addresses;
  return first !== undefined && others.length === 0 && weight === 1 ? first : [weight, ...addresses];
}

function unpackFamily(family: PackedFamily): FamilyAnswer | undefined {
  if (family === null) return undefined;
  if (family === 'nodata') return nodataAnswer;
  const [tier, selection, ...variants] = family;
  return { tier: tier ?? undefined, answerSet: { selection, variants: variants.map(unpackVariant) } };
}

function unpackVariant(variant: PackedVariant): AnswerVariant {
  if (typeof variant === 'string') return { addresses: [variant], weight: 1 };
  const [weight, ...addresses] = variant;
  return { addresses, weight };
}
