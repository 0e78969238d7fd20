/**
 * Reduces the response of a nameserver to what a resolver learns about one name and type. Records after a CNAME are left out, and so is
 * their response code: servers differ in how far they follow a chain, and its target is compared under its own name.
 */

import { absoluteNameText, mnemonicOfType, recordDataText } from '../export/record-text.ts';
import { rcodes, types } from '../protocol/codes.ts';
import { isAtOrBelow, type Name, readCompressedName } from '../protocol/names.ts';
import { locateRecords, type RecordPlace } from '../protocol/records.ts';

export interface NameOutcome {
  /** `error`: another response code, or a response that is not authoritative. `failure`: no usable response. */
  readonly kind: 'records' | 'cname' | 'referral' | 'nodata' | 'nxdomain' | 'error' | 'failure';
  /** Such as `NXDOMAIN`, or the cause of a failure. */
  readonly response: string;
  /** Sorted, each as its type and data. Glue begins with its name. */
  readonly records: readonly string[];
  readonly ttlSeconds?: number;
}

const none: readonly string[] = [];
const nodata: NameOutcome = { kind: 'nodata', response: 'NODATA', records: none };
const nxdomain: NameOutcome = { kind: 'nxdomain', response: 'NXDOMAIN', records: none };

export const failedOutcome = (response: string): NameOutcome => ({ kind: 'failure', response, records: none });

/**
 * | the response has                                  | outcome            |
 * |---------------------------------------------------|--------------------|
 * | no answer, and the NS of a child above the name   | referral           |
 * | AA, and a CNAME at the name                       | cname              |
 * | another code than NOERROR and NXDOMAIN, or no AA  | error              |
 * | NXDOMAIN                                          | nxdomain           |
 * | records of the type at the name, or none          | records, or nodata |
 */
export function outcomeOfResponse(message: Buffer, zone: Name, name: Name, type: number): NameOutcome {
  const located = locateRecords(message);
  if (located === undefined) return failedOutcome('invalid response');
  const { 0: answers = [], 1: authorities = [], 2: additionals = [] } = Object.groupBy(located.records, ({ section }) => section);
  const rcode = message.readUInt8(3) & 0x0f;
  const isAuthoritative = (message.readUInt8(2) & 0x04) !== 0;
  const referral = rcode === rcodes.NOERROR && answers.length === 0 && referralIn(message, authorities, additionals, zone, name);
  if (referral) return referral;
  const own = answers.filter((record) => ownerOf(message, record) === name);
  const [cnames, asked] = [own.filter((record) => record.type === types.CNAME), own.filter((record) => record.type === type)];
  if (isAuthoritative && cnames.length > 0) return withRecords('cname', message, cnames);
  if (rcode !== rcodes.NOERROR && rcode !== rcodes.NXDOMAIN) return { kind: 'error', response: rcodeText(rcode), records: none };
  if (!isAuthoritative) return { kind: 'error', response: `${rcodeText(rcode)} without the authoritative flag`, records: none };
  if (rcode === rcodes.NXDOMAIN) return nxdomain;
  return asked.length === 0 ? nodata : withRecords('records', message, asked);
}

const rcodeText = (rcode: number): string => Object.entries(rcodes).find(([, value]) => value === rcode)?.[0] ?? `RCODE${rcode}`;

const ownerOf = (message: Buffer, { start }: RecordPlace): Name | undefined => readCompressedName(message, start)?.name;

const lineOf = (message: Buffer, { type, dataAt, end }: RecordPlace): string =>
  `${mnemonicOfType(type)} ${recordDataText(type, message, dataAt, end)}`;

function withRecords(kind: NameOutcome['kind'], message: Buffer, records: readonly RecordPlace[]): NameOutcome {
  const lines = [...new Set(records.map((record) => lineOf(message, record)))].sort();
  return {
    kind,
    response: 'NOERROR',
    records: lines,
    ttlSeconds: Math.min(...records.map(({ ownerEnd }) => message.readUInt32BE(ownerEnd + 4))),
  };
}

/** Only glue inside the child counts, because a server may leave out any other address (RFC 9471). */
function referralIn(
  message: Buffer,
  authorities: readonly RecordPlace[],
  additionals: readonly RecordPlace[],
  zone: Name,
  name: Name,
): NameOutcome | undefined {
  const nameservers = authorities.filter(({ type }) => type === types.NS);
  const cut = nameservers[0] && ownerOf(message, nameservers[0]);
  if (cut === undefined || cut === zone || !isAtOrBelow(cut, zone) || !isAtOrBelow(name, cut)) return undefined;
  if (authorities.some(({ type }) => type === types.SOA)) return undefined;
  const glue = additionals.flatMap((record) => {
    const host = record.type === types.A || record.type === types.AAAA ? ownerOf(message, record) : undefined;
    return host !== undefined && isAtOrBelow(host, cut) ? `${absoluteNameText(host)} ${lineOf(message, record)}` : [];
  });
  const outcome = withRecords('referral', message, nameservers);
  return { ...outcome, response: `referral for ${absoluteNameText(cut)}`, records: [...outcome.records, ...[...new Set(glue)].sort()] };
}
