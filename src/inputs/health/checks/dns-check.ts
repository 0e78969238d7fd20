/**
 * Checks a DNS server with one query: it must answer with records of the type, and with those that the check names. The query is sent over
 * UDP, and again over TCP if the response was truncated.
 */

import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { domainToASCII } from 'node:url';
import { type DecodedPacket, decode } from 'dns-packet';
import { tryOr } from '../../../base/try-or.ts';
import { canonicalAddress } from '../../../base/values/addresses.ts';
import { type DnsQuestion, dnsQuestionOf } from '../../../base/values/monitor-url.ts';
import { encodeQuery, headerBytes, isResponseTo, isTruncated, otherQueryText, sendOverTcp } from '../../../dns/resolution/exchange.ts';
import { type Attempt, attempt } from '../attempt.ts';
import type { Check } from '../check.ts';
import { openTcp } from '../connection/connection.ts';
import { exchangeDatagrams } from '../connection/datagrams.ts';
import { quotedReply } from '../failure-reasons.ts';

const withoutName = 'the check has no name to query: set health_check.query_name';

export const checkDns: Check = (target, signal) =>
  attempt(target, signal, (attempt) => {
    const question = target.monitor === undefined ? (target.question ?? withoutName) : dnsQuestionOf(target);
    if (typeof question === 'string') return attempt.end(question);
    const query = encodeQuery(randomInt(65_536), { type: question.type, name: question.name }, { withRecursion: true });
    exchangeDatagrams(attempt, {
      openSocket: (family) => createSocket(`udp${family}`),
      port: target.port,
      request: () => query,
      receive(message, address) {
        const isResponse = isResponseTo(query, message);
        // What is no DNS at all fails the check at once: another service has the port.
        if (!isResponse && isDns(message)) return false;
        if (isResponse && isTruncated(message)) queryOverTcp({ ...attempt, target: { ...target, address } }, query, question);
        else attempt.end(problemOf(decodeResponse(message), question));
        return true;
      },
    });
  });

function queryOverTcp(attempt: Attempt, query: Buffer, question: DnsQuestion): void {
  openTcp(attempt, (socket) => {
    attempt.enter('firstByte');
    sendOverTcp(socket, query, (message) => {
      attempt.end(!isResponseTo(query, message) && isDns(message) ? otherQueryText : problemOf(decodeResponse(message), question));
      socket.end();
    });
  });
}

function isDns(message: Buffer): boolean {
  return decodeResponse(message) !== undefined || (message.length >= headerBytes && isTruncated(message));
}

/** The decoder sets `rcode`, but its type omits it. */
type Response = DecodedPacket & { readonly rcode?: string };

/** Undefined: this is no DNS message. */
function decodeResponse(message: Buffer): Response | undefined {
  return tryOr(() => decode(message), undefined);
}

/** Null: the answer is as expected. */
function problemOf(response: Response | undefined, { type, answers }: DnsQuestion): string | null {
  if (response === undefined) return 'the answer is not DNS';
  if (response.rcode !== 'NOERROR') return `DNS response code ${response.rcode}`;
  const records = (response.answers ?? []).flatMap((record) => (record.type === type ? [comparable(recordText(record.data))] : []));
  if (records.length === 0) return `the answer has no ${type} record`;
  const missing = answers.find((answer) => !records.includes(comparable(expectedText(answer, type))));
  return missing === undefined ? null : `the answer does not contain ${quotedReply(missing)}`;
}

/** The data of a record like `dig +short`: the fields in their order in the record, separated by spaces. */
function recordText(data: unknown): string {
  if (Array.isArray(data)) return Buffer.concat(data as Buffer[]).toString();
  if (typeof data !== 'object' || data === null) return String(data);
  const { issuerCritical: _derived, ...fields } = data as Readonly<Record<string, unknown>>;
  return Object.values(fields).join(' ');
}

/** `dig` ends each name with a dot, also the two of a SOA record, and decodes international names for a terminal. */
function expectedText(answer: string, type: DnsQuestion['type']): string {
  if (type === 'TXT') return joinedText(answer);
  if (type === 'CAA') return answer;
  return answer.replace(/[^ +]+/g, (word) => (/[^ -~]/.test(word) && domainToASCII(word)) || word).replace(/\.(?=[ +])/g, '');
}

/**
 * `dig` prints a TXT record as quoted parts of up to 255 bytes, with `\"` for a quote and `\195` for a byte that is not ASCII:
 *
 *     "v=DKIM1; p=MIIB" "IjAN"    v=DKIM1; p=MIIBIjAN
 *     v=spf1 -all                 the same
 */
function joinedText(answer: string): string {
  if (!answer.startsWith('"')) return answer;
  const parts = Array.from(answer.matchAll(/"((?:[^"\\]|\\.)*)"/gs), ([, part = '']) => part);
  const bytes = Buffer.from(parts.join('')).toString('latin1');
  const plain = bytes.replace(/\\(?:(\d{3})|(.))/gs, (_escape, code?: string, character = '') =>
    code === undefined ? character : String.fromCharCode(Number(code)),
  );
  return Buffer.from(plain, 'latin1').toString();
}

/** Without the differences of notation: case, quotes, the final dot, the form of an address, and `+`, which is a space in a URL. */
function comparable(text: string): string {
  const plain = text.toLowerCase().replaceAll('"', '').replaceAll('+', ' ').replace(/\.$/, '');
  return canonicalAddress(plain) ?? plain;
}
