/** The compiled answers of a name as plain data, by type, variant and region, before they become blocks of bytes. */

import assert from 'node:assert/strict';
import type { Family } from '../../projections/answers/address-family.ts';
import type { AnswerSet, Substitute } from '../../projections/routing/answer-variants.ts';
import { types } from '../protocol/codes.ts';
import type { Failure } from '../protocol/failures.ts';
import { type Name, readCompressedName, readName } from '../protocol/names.ts';
import { locateRecords, type RecordPlace } from '../protocol/records.ts';
import type { Decision, RRset } from '../protocol/reply.ts';
import { headerBytes } from '../protocol/wire.ts';
import type { Dependency } from './contents/dependents.ts';

export interface CompiledVariant {
  readonly weight: number;
  readonly plain: ResponseTemplate;
  /** For queries with DO; the same object if there are no signatures. */
  readonly signed: ResponseTemplate;
  readonly decision: Decision | undefined;
}

export interface CompiledAnswerSet {
  readonly selection: 'none' | 'sequence' | 'random' | 'client' | 'link';
  /** The service whose queries are counted; undefined if there is no selection. */
  readonly selectionKey: SelectionKey | undefined;
  readonly variants: readonly CompiledVariant[];
  /** With the selection `client`: the answer set that the variants were compiled from. */
  readonly sticky?: AnswerSet;
  /** With the selection `link`: the name that selects the response; see `linkPart`. */
  readonly link?: { readonly name: Name; readonly service: string };
  /** Index of its first variant among all of the service and family. Default: 0. */
  readonly firstCounter?: number;
  /** It is NODATA, and its clients receive no address of the other family either. */
  readonly isOutage?: true;
  /** Answers for clients of some client regions, instead of it. */
  readonly regions?: CompiledRegions;
}

export interface SelectionKey {
  readonly service: string;
  readonly family: Family;
  /** See `answerSetKey`; omitted: the default answer set. */
  readonly region?: string | undefined;
}

export interface CompiledRegions {
  readonly usesSubnet: boolean;
  readonly usesLatency: boolean;
  readonly explorations: number;
  readonly answerSets: readonly { readonly region: string; readonly answerSet: CompiledAnswerSet }[];
  readonly substitutes: readonly Substitute[];
  readonly views: readonly { readonly clients: readonly string[]; readonly answerSet: CompiledAnswerSet }[];
}

export interface CompiledAnswers {
  /** Answers that differ from `otherTypes`, by type, lowest first. */
  readonly entries: readonly { readonly type: number; readonly answerSet: CompiledAnswerSet }[];
  readonly otherTypes: CompiledAnswerSet;
}

export interface CompiledName extends CompiledAnswers {
  /** For names below that do not exist: a referral, or the answers of a wildcard. Undefined: NXDOMAIN. */
  readonly below: CompiledAnswers | undefined;
  /** The parts of other names that it contains. When one changes, it is compiled again. */
  readonly dependsOn: ReadonlySet<Dependency>;
  /** The NSEC record of the name, if it was needed. */
  readonly proof?: Proof | undefined;
}

/** The NSEC record of a name and its signatures. */
export interface Proof {
  readonly nsec: RRset;
  readonly signatures: readonly Uint8Array[];
}

/*
 * Response templates: a reply of the reference responder without the question, the SOA (shared by all negative answers of
 * the zone) and the OPT (specific to the query). Asserts that the order of records is the one that the response writer
 * produces.
 */

export interface ResponseTemplate {
  /** AA, TC and rcode, as in the header. */
  readonly flags: number;
  /** The cause of SERVFAIL. */
  readonly failure: Failure | undefined;
  /** Records in answer, authority and additional, without the SOA, its signatures and the OPT. */
  readonly counts: readonly [number, number, number];
  readonly answerBytes: number;
  readonly additionalAt: number;
  readonly body: Uint8Array;
  /** Whether the additional records are required: unsigned ones of a referral. */
  readonly additionalNeeded: boolean;
  readonly soa: TemplateSoa | undefined;
  /** Positions in the body of pointers to the apex that end an owner name. Its position depends on the name in the question. */
  readonly patches: readonly number[];
  /** Owners of its NSEC records that prove something. */
  readonly nsecs: readonly Name[];
}

export interface TemplateSoa {
  readonly use: 'answer' | 'denial';
  readonly apex: Name;
  /** In wire format. */
  readonly owner: Uint8Array;
}

export function responseTemplateOf(reply: Buffer, failure?: Failure): ResponseTemplate {
  const records = locateRecords(reply)!.records.filter(({ type }) => type !== types.OPT);
  const soa = records.find(({ type }) => type === types.SOA);
  const isOfSoa = (record: RecordPlace) =>
    record === soa || (soa !== undefined && record.type === types.RRSIG && reply.readUInt16BE(record.dataAt) === types.SOA);
  const ownerOf = ({ start }: RecordPlace): Name => readCompressedName(reply, start)!.name;
  const kept = records.filter((record) => !isOfSoa(record));
  const bySection = [0, 1, 2].map((section) => kept.filter((record) => record.section === section));
  const has = (section: number, wanted: number) => bySection[section]?.some(({ type }) => type === wanted) ?? false;
  if (soa !== undefined) checkSoaPosition(records.filter(isOfSoa), kept);

  const bodyOf = (section: number) => Buffer.concat((bySection[section] ?? []).map(({ start, end }) => reply.subarray(start, end)));
  const [answer, authority, additional] = [bodyOf(0), bodyOf(1), bodyOf(2)];
  return {
    flags: reply.readUInt16BE(2) & 0x060f,
    failure,
    counts: [bySection[0]?.length ?? 0, bySection[1]?.length ?? 0, bySection[2]?.length ?? 0],
    answerBytes: answer.length,
    additionalAt: answer.length + authority.length,
    body: Buffer.concat([answer, authority, additional]),
    additionalNeeded: has(1, types.NS) && !has(2, types.RRSIG),
    soa: soa && {
      use: soa.section === 0 ? 'answer' : 'denial',
      apex: ownerOf(soa),
      owner: Buffer.from(reply.subarray(soa.start, soa.ownerEnd)),
    },
    patches: patchesOf(reply, kept),
    nsecs: kept.filter(({ type, section }) => type === types.NSEC && section === 1).map(ownerOf),
  };
}

/** The response writer inserts the SOA and its signatures between the answer and everything else. */
function checkSoaPosition(ofSoa: readonly RecordPlace[], others: readonly RecordPlace[]): void {
  const first = Math.min(...ofSoa.map(({ start }) => start));
  const last = Math.max(...ofSoa.map(({ end }) => end));
  assert.ok(
    others.every(({ section, start, end }) => (section === 0 ? end <= first : start >= last)),
    'the SOA is between the answer and everything else',
  );
}

/** Positions are relative to the remaining records. */
function patchesOf(reply: Buffer, kept: readonly RecordPlace[]): number[] {
  const patches: number[] = [];
  let moved = 0;
  for (const { start, ownerEnd, end } of kept) {
    // An owner ends with the root, or with a pointer to the question or the zone.
    const pointer = ownerEnd - 2;
    const isToZone = readName(reply, start) === undefined && reply.readUInt16BE(pointer) !== (0xc000 | headerBytes);
    if (isToZone) patches.push(moved + pointer - start);
    moved += end - start;
  }
  return patches;
}
