/**
 * Compiles all answers of a name by querying the reference responder in advance, so that the rules of answering exist
 * once. Each answer variant is queried separately. Plain load-balanced names, the great majority, take a shortcut
 * (load-balanced-names.ts), and a CNAME that leads to a load-balanced name becomes a link (linked-aliases.ts). Pure.
 */

import type { FamilyAnswer, ServiceAnswer } from '../../projections/answers/answers.ts';
import { answerSetKey, answerSetsOf } from '../../projections/answers/client-answers.ts';
import type { AnswerSet } from '../../projections/routing/answer-variants.ts';
import { type AnswerSource, typeForAny } from '../authority/records-at.ts';
import { createResponder, type Outcome, type Responder } from '../authority/responder.ts';
import type { VariantSelector } from '../authority/variant-selector.ts';
import { types } from '../protocol/codes.ts';
import { type Name, suffixesOf, wildcardBelow, wireNameOf } from '../protocol/names.ts';
import { plainQuery, questionBytes } from '../protocol/wire.ts';
import { cutAbove, matchingNode, type Zone, type ZoneNode } from '../zones/zone.ts';
import {
  type CompiledAnswerSet,
  type CompiledAnswers,
  type CompiledName,
  type CompiledVariant,
  type ResponseTemplate,
  responseTemplateOf,
  type SelectionKey,
} from './compiled-name.ts';
import { type Dependency, dependencyOn } from './contents/dependents.ts';
import { aliasChain, type OnRead, readNodes, reportingDnssec } from './contents/read-names.ts';
import { linkFrom } from './linked-aliases.ts';
import { compileLoadBalancedName, isPlainLoadBalancedName, withheldNames } from './load-balanced-names.ts';
import { withRegions } from './with-regions.ts';

export interface Compiler {
  /** `zone`: the closest zone that contains the name. */
  compile(zone: Zone, name: Name): CompiledName;
  /** The same, by querying the reference responder for every type. */
  compileFromReference(zone: Zone, name: Name): CompiledName;
}

export function createCompiler(source: AnswerSource): Compiler {
  /** The name that is compiled now, and what it has read of others. */
  let current: { readonly name: Name; readonly dependsOn: Set<Dependency> } | undefined;
  const onRead: OnRead = (aspect, name) => {
    if (name !== current?.name) current?.dependsOn.add(dependencyOn(aspect, name));
  };
  const trackedSource: AnswerSource = {
    get zones() {
      return source.zones;
    },
    get clients() {
      return source.clients;
    },
    dnssec: source.dnssec && reportingDnssec(source.dnssec, onRead),
    serialOf: (zone) => source.serialOf(zone),
    answerOf: (service) => {
      onRead('answer', wireNameOf(service));
      const answer = source.answerOf(service);
      return answer === undefined ? undefined : withoutRegions(answer, compiledKey);
    },
  };
  /** The key of the answer sets that are compiled now; undefined: the default ones. */
  let compiledKey: string | undefined;
  const responder = createResponder(trackedSource, undefined, false);
  const compiler: Compiler = {
    compile(zone, name) {
      const { withheld } = source.zones;
      if (withheld === 'everything') return withheldNames.recovering;
      if (zone.nodes.get(name)?.isWithheld && withheld === undefined && !source.dnssec?.waitsForKey(zone))
        return { ...withheldNames.noReport, below: undefined };
      const service = isPlainLoadBalancedName(zone, name, source) ? zone.nodes.get(name)?.service : undefined;
      return service === undefined ? compiler.compileFromReference(zone, name) : compileLoadBalancedName(zone, name, service, source);
    },
    compileFromReference(zone, name) {
      current = { name, dependsOn: new Set() };
      const compileType = (type: number, queryName: Name) => {
        let variants = 0;
        return forAllClients(source, (key) => {
          compiledKey = key;
          const answerSet = compileAnswerSet(queryName, type, trackedSource, responder, variants);
          compiledKey = undefined;
          if (answerSet.firstCounter !== undefined) variants += answerSet.variants.length;
          return answerSet;
        });
      };
      /** `owner`: the name that has the records. */
      const answersOf = (owner: Name, queryName: Name): CompiledAnswers => {
        const link = linkFrom(queryName, trackedSource);
        readNodes(source.zones.zones, owner, link?.target, onRead);
        if (link !== undefined) {
          const entryOf = (type: number) =>
            link.known.find((each) => each.type === type) ?? { type, answerSet: compileType(type, queryName) };
          return { entries: link.ownTypes.map(entryOf), otherTypes: link.answerSet };
        }
        const otherTypes = compileType(typeOfOthers, queryName);
        const entries = entriesAt(zone, owner, source, (type) => compileType(type, queryName));
        return { entries: entries.filter(({ answerSet }) => !areEqual(answerSet, otherTypes)), otherTypes };
      };
      const answersBelow = (): CompiledAnswers | undefined => {
        const [below, wildcard] = [nameBelow(zone, name), wildcardBelow(name)];
        const isSameForAll = cutAbove(zone, name) !== undefined || source.dnssec?.waitsForKey(zone) === true;
        if (isSameForAll) return { entries: [], otherTypes: compileType(typeOfOthers, below) };
        if (zone.nodes.has(wildcard)) return answersOf(wildcard, below);
        return source.zones.withheld === undefined ? undefined : withheldNames.restored.below;
      };
      return { ...answersOf(name, name), below: answersBelow(), dependsOn: current.dependsOn };
    },
  };
  return compiler;
}

/** An answer that has the answer set with this key for all clients, and its full TTL: readers shorten it. */
function withoutRegions({ clientRegions: _others, isDoubted: _now, ...answer }: ServiceAnswer, key: string | undefined): ServiceAnswer {
  const familyAnswer = (of: FamilyAnswer | undefined): FamilyAnswer | undefined => {
    if (of === undefined || key === undefined) return of && { tier: of.tier, answerSet: of.answerSet };
    const found = answerSetsOf(of).find(({ view, region }) => answerSetKey(view, region) === key);
    return { tier: of.tier, answerSet: found?.answerSet ?? of.answerSet };
  };
  return { ...answer, families: { A: familyAnswer(answer.families.A), AAAA: familyAnswer(answer.families.AAAA) } };
}

/** The default answer set, with those of client regions and views if a service answers. */
function forAllClients(source: AnswerSource, compileKey: (key: string | undefined) => CompiledAnswerSet): CompiledAnswerSet {
  const byDefault = compileKey(undefined);
  const { selectionKey } = byDefault;
  const answer = selectionKey && source.answerOf(selectionKey.service);
  const family = selectionKey && answer?.families[selectionKey.family];
  if (selectionKey === undefined || answer === undefined || family === undefined) return byDefault;
  return withRegions(answer, family, byDefault, (region) => ({ ...compileKey(region), selectionKey: { ...selectionKey, region } }));
}

/** A private-use type: its reply is the reply for every type that does not exist at a name. */
const typeOfOthers = 65_534;

type CompileType = (type: number) => CompiledAnswerSet;

function entriesAt(
  zone: Zone,
  name: Name,
  source: AnswerSource,
  compileType: CompileType,
): { type: number; answerSet: CompiledAnswerSet }[] {
  const existingName = { zone, node: zone.nodes.get(name) as ZoneNode, name };
  // ANY returns the first type; its answer variants are compiled once.
  const first = existingName.node.service === undefined ? undefined : typeForAny(existingName, source);
  const queryTypes = [...candidateTypes(zone, name, source)].sort((a, b) => a - b);
  const answerSetByType = new Map<number, CompiledAnswerSet>();
  for (const type of queryTypes)
    answerSetByType.set(type, (type === types.ANY ? answerSetByType.get(first ?? 0) : undefined) ?? compileType(type));
  return [...answerSetByType].map(([type, answerSet]) => ({ type, answerSet }));
}

/**
 * Types whose answers may differ from those of other types. An unnecessary type only costs time; property tests check that none is
 * missing.
 */
function candidateTypes(zone: Zone, name: Name, { zones, dnssec }: AnswerSource): ReadonlySet<number> {
  // Every type gets SERVFAIL, and the key compiles the name again.
  if (name !== zone.apex && dnssec?.waitsForKey(zone)) return new Set();
  const queryTypes = new Set<number>([types.ANY]);
  const cut = cutAbove(zone, name);
  if (cut !== undefined) return cut === name ? new Set([types.DS]) : new Set();
  const signing = dnssec === undefined && zones.withheld === undefined ? [] : [types.NSEC, types.RRSIG];
  for (const type of signing) queryTypes.add(type);
  const ofApex = [types.SOA, types.DS, types.DNSKEY, types.CDS, types.CDNSKEY];
  const chain = aliasChain(zones.zones, name);
  for (const each of chain) {
    for (const suffix of suffixesOf(each)) {
      const parent = zones.zones.get(suffix);
      const node = parent && matchingNode(parent, each)?.node;
      if (node === undefined) continue;
      for (const type of node.rrsets.keys()) queryTypes.add(type);
      if (node.service !== undefined) for (const type of [types.A, types.AAAA]) queryTypes.add(type);
      if (suffix === each || node.rrsets.has(types.NS)) for (const type of ofApex) queryTypes.add(type);
    }
  }
  return queryTypes;
}

/** A name below that does not exist, for the answers that all of them get. */
function nameBelow(zone: Zone, name: Name): Name {
  for (let code = 0; ; code += 1) {
    const below = `\x01${String.fromCharCode(code)}${name}` as Name;
    if (!zone.nodes.has(below)) return below;
  }
}

/** A selector that always returns the variant at `index`, and records what it selected from. */
interface RecordingSelector extends VariantSelector {
  selected?: { readonly answerSet: AnswerSet; readonly selectionKey: SelectionKey };
}

function selectorAt(index: number): RecordingSelector {
  const selector: RecordingSelector = {
    sequence: () => 0,
    random: () => 0,
    select(answerSet, service, family) {
      selector.selected = { answerSet, selectionKey: { service, family } };
      return answerSet.variants[index];
    },
  };
  return selector;
}

function compileAnswerSet(name: Name, type: number, source: AnswerSource, responder: Responder, firstCounter: number): CompiledAnswerSet {
  const selector = selectorAt(0);
  const first = variantFor(name, type, source, responder, selector, 1);
  if (selector.selected === undefined) return { selection: 'none', selectionKey: undefined, variants: [first] };
  const { answerSet, selectionKey } = selector.selected;
  const { selection } = answerSet;
  if (answerSet.variants.length === 0) return { selection, selectionKey, variants: [first] };
  const variants = answerSet.variants.map(({ weight }, index) =>
    index === 0 ? { ...first, weight } : variantFor(name, type, source, responder, selectorAt(index), weight),
  );
  return { selection, selectionKey, variants, firstCounter, ...(selection === 'client' && { sticky: answerSet }) };
}

const client = { address: '::', port: 0, transport: 'tcp' } as const;
const withDnssec = { edns: { udpSizeBytes: 0, dnssecOk: true } };

function variantFor(
  name: Name,
  type: number,
  source: AnswerSource,
  responder: Responder,
  selector: VariantSelector,
  weight: number,
): CompiledVariant {
  const question = questionBytes(name, type);
  const { reply: bytes, decision, failure } = queryResponder(responder, plainQuery(question), selector);
  const plain = responseTemplateOf(bytes, failure);
  if (source.dnssec === undefined) return { weight, plain, signed: plain, decision };
  const signed = responseTemplateOf(queryResponder(responder, plainQuery(question, withDnssec), selector).reply, failure);
  return { weight, plain, signed: sameParts(plain, signed) ? plain : signed, decision };
}

function queryResponder(responder: Responder, packet: Buffer, selector: VariantSelector): Extract<Outcome, { readonly reply: Buffer }> {
  const outcome = responder.respond(packet, client, selector);
  // The question is valid, so there is always a reply.
  if (outcome.reply === null) throw new Error(`the reference responder did not answer: ${outcome.reason}`);
  return outcome;
}

/** Whether there is no selection, and both answers are equal for all clients. */
function areEqual(one: CompiledAnswerSet, other: CompiledAnswerSet): boolean {
  if (one.selection !== 'none' || other.selection !== 'none') return false;
  const [[first], [second]] = [one.variants, other.variants];
  return first !== undefined && second !== undefined && sameParts(first.plain, second.plain) && sameParts(first.signed, second.signed);
}

function sameParts(one: ResponseTemplate, other: ResponseTemplate): boolean {
  return (
    one.flags === other.flags &&
    one.failure === other.failure &&
    one.counts.every((count, section) => count === other.counts[section]) &&
    one.soa?.use === other.soa?.use &&
    one.soa?.apex === other.soa?.apex &&
    Buffer.compare(one.soa?.owner ?? one.body, other.soa?.owner ?? other.body) === 0 &&
    Buffer.compare(one.body, other.body) === 0
  );
}
