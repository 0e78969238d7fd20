/**
 * The pulse of the main thread, which DNS workers serve as a TXT record of the class CH. Workers keep answering from their last table
 * while the main thread is stuck, and only the pulse tells that from a node whose peers cannot reach it (`cluster/peers/stuck-peers.ts`).
 * The name contains the fingerprint of the node, so another node behind the same address refuses the query.
 */
import { rcodes, types } from '../protocol/codes.ts';
import { type Control, pulseWords } from './control.ts';
import type { PacketBuffer } from './parsed-query.ts';
import { authoritative, writeHeader, writeOpt } from './response-writer.ts';
import { countResponse, type TableReader } from './table-reader.ts';

const classChaos = 3;
/** The pointer to the question, the type, the class, and a TTL of 0. */
const recordHead = [0xc0, 12, 0, types.TXT, 0, classChaos, 0, 0, 0, 0] as const;

export const pulseNameOf = (fingerprint: string): string => `${fingerprint.slice(-16)}.pulse`;

export function setPulseIn({ buffer, words }: Control, fingerprint: string, seconds: number): void {
  const labels = pulseNameOf(fingerprint).split('.');
  new Uint8Array(buffer, 4 * pulseWords.name).set(labels.flatMap((label) => [label.length, ...Buffer.from(label)]));
  Atomics.store(words, pulseWords.seconds, seconds);
}

export function asksForPulse({ query, control }: TableReader): boolean {
  if (query.class !== classChaos || query.type !== types.TXT || query.labels !== 2) return false;
  for (let word = 0; 4 * word < query.nameBytes; word += 1)
    if (query.nameWords[word] !== control.words[pulseWords.name + word]) return false;
  return true;
}

/** Counts and writes the response, and returns its length. */
export function answerPulse(buffer: PacketBuffer, overTcp: boolean, table: TableReader): number {
  const { query, control } = table;
  const text = Buffer.from(String(Atomics.load(control.words, pulseWords.seconds) >>> 0));
  const record = [...recordHead, 0, text.length + 1, text.length, ...text];
  countResponse(table, overTcp, query.type, rcodes.NOERROR);
  writeHeader(buffer, authoritative, 1, 0, query.hasOpt ? 1 : 0);
  buffer.bytes.set(record, query.questionEnd);
  return writeOpt(buffer, query.questionEnd + record.length, query);
}
