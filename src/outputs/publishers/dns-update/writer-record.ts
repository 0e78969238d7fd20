/**
 * The writer record is a TXT record of the zone with the fencing token of its last writer, and a random id for each write. An update
 * requires the record as it was read, and replaces it. So updates are executed one after another, each with the knowledge of the one
 * before: that of a writer which was paused, or which a slow network delivers late, is rejected by the nameserver.
 *
 *     opengslb._opengslb-writer.example.com TXT "heritage=opengslb,opengslb/token=7,opengslb/write=5f0c2a9be1d34468"
 *
 * Each owner has its own, because tokens of different lease stores cannot be compared.
 */

import { types } from '../../../dns/protocol/codes.ts';
import { nameOf } from '../../../dns/protocol/names.ts';
import { textRdata } from '../../../dns/protocol/rdata.ts';
import type { WireRecord } from '../../../dns/update/message.ts';
import { allOf, noneOf, updateRecordOf } from './name-updates.ts';

export interface Writer {
  readonly token: number;
  readonly write: string;
}

const ttlSeconds = 60;

export const writerRecordName = (zone: string, owner: string) => `${owner}._opengslb-writer.${zone}`;

const textOf = ({ token, write }: Writer) => `heritage=opengslb,opengslb/token=${token},opengslb/write=${write}`;

/** Undefined: this is not the text of a writer record. A wildcard of the zone may have such texts. */
export function writerIn(text: string): Writer | undefined {
  const [, token, write] = /^heritage=opengslb,opengslb\/token=(\d{1,16}),opengslb\/write=([0-9a-f]{16})$/.exec(text) ?? [];
  return token === undefined || write === undefined ? undefined : { token: Number(token), write };
}

export const isSameWrite = (a: Writer | undefined, b: Writer | undefined) => a?.token === b?.token && a?.write === b?.write;

/** Prerequisite and updates that replace the record. `before`: undefined if there is none. */
export function replaceWriter(
  recordName: string,
  before: Writer | undefined,
  after: Writer,
): { readonly prerequisites: readonly WireRecord[]; readonly updates: readonly WireRecord[] } {
  const name = nameOf(recordName)!;
  return {
    prerequisites: [before === undefined ? noneOf(name, types.TXT) : updateRecordOf(name, types.TXT, textRdata(textOf(before)))],
    updates: [allOf(name, types.TXT), updateRecordOf(name, types.TXT, textRdata(textOf(after)), ttlSeconds)],
  };
}
