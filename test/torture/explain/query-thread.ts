/**
 * DNS clients on a thread of their own, which record every answer as it arrived: each socket sends one query at a time. Only
 * campaign.ts starts it.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { isMainThread, parentPort, workerData } from 'node:worker_threads';
import { type Answer, decode } from 'dns-packet';
import ipaddr from 'ipaddr.js';
import { query, subnetOption } from '../../unit/dns/authority/demo.ts';
import { drawsFrom } from '../chance.ts';

export interface Question {
  readonly name: string;
  readonly type: 'A' | 'AAAA';
  /** Client subnet of the query, such as `10.1.7.0/24`. Undefined: none, so the client is 127.0.0.1. */
  readonly subnet: string | undefined;
}

export interface QuerySettings {
  readonly port: number;
  readonly questions: readonly Question[];
  readonly queries: number;
  /** The queries are spread evenly over this time; 0: as fast as possible. */
  readonly seconds: number;
  readonly seed: number;
  /** Number of answers after which the thread reports progress. */
  readonly reportEvery: number;
}

/** One entry for each answer. Times are in milliseconds since 1970. */
export interface Recorded {
  readonly question: Uint16Array;
  readonly answer: Uint32Array;
  readonly sentAt: Float64Array;
  readonly receivedAt: Float64Array;
  /** The distinct answers, by their numbers in `answer`. */
  readonly answers: readonly string[];
  readonly lost: number;
}

const sockets = 256;
const giveUpMs = 5_000;

/** The records in zone file format, with the scope of the client subnet; or the response code, or NODATA. */
function answerText(reply: Buffer): string {
  const { answers = [], additionals = [], ...packet } = decode(reply);
  const { rcode } = packet as unknown as { readonly rcode: string };
  if (rcode !== 'NOERROR') return rcode;
  if (answers.length === 0) return 'NODATA';
  const options = additionals.flatMap((record) => (record.type === 'OPT' ? record.options : []));
  const scope = options.flatMap((option) => ('scopePrefixLength' in option ? [`, scope ${option.scopePrefixLength}`] : []));
  return answers.map(recordText).join(', ') + scope.join();
}

function recordText(record: Answer): string {
  const { name, type, ttl, data } = record as { name: string; type: string; ttl: number; data: unknown };
  return `${name}. ${ttl} IN ${type} ${data}`;
}

const typeNumbers = { A: 1, AAAA: 28 } as const;

function packetOf({ name, type, subnet }: Question): Buffer {
  const asked = { type: typeNumbers[type] };
  if (subnet === undefined) return query(name, asked);
  const [address, prefix] = ipaddr.parseCIDR(subnet);
  // Only the bytes that the prefix needs (RFC 7871 section 6).
  const bytes = address.toByteArray().slice(0, Math.ceil(prefix / 8));
  return query(name, { ...asked, edns: { options: subnetOption(address.kind() === 'ipv4' ? 1 : 2, prefix, 0, bytes) } });
}

async function record({ port, questions, queries, seconds, seed, reportEvery }: QuerySettings, report: () => void): Promise<Recorded> {
  const draws = drawsFrom(seed);
  const packets = questions.map(packetOf);
  const columns = {
    question: new Uint16Array(queries),
    answer: new Uint32Array(queries),
    sentAt: new Float64Array(queries),
    receivedAt: new Float64Array(queries),
  };
  const numbers = new Map<string, number>();
  /** By everything behind the identifier, so that few replies are decoded. */
  const known = new Map<string, number>();
  const numberOf = (reply: Buffer): number => {
    const bytes = reply.toString('latin1', 2);
    const before = known.get(bytes);
    if (before !== undefined) return before;
    const text = answerText(reply);
    const number = numbers.get(text) ?? numbers.size;
    numbers.set(text, number);
    known.set(bytes, number);
    return number;
  };
  let [begun, answered, lost] = [0, 0, 0];
  const beganAt = performance.now();

  async function client(first: number): Promise<void> {
    const socket = createSocket('udp4');
    socket.connect(port, '127.0.0.1');
    await once(socket, 'connect');
    let settle: (reply: Buffer | undefined) => void = () => {};
    let id = first;
    socket.on('message', (reply) => {
      if (reply.readUInt16BE(0) === id) settle(reply);
    });
    while (begun < queries) {
      begun += 1;
      const earlyMs = beganAt + (1_000 * seconds * begun) / queries - performance.now();
      if (earlyMs > 0) await delay(earlyMs);
      id = (id + 1) & 0xffff;
      const question = draws.whole(questions.length);
      const packet = packets[question] as Buffer;
      packet.writeUInt16BE(id, 0);
      const replied = new Promise<Buffer | undefined>((resolve) => {
        settle = resolve;
      });
      const sentAt = Date.now();
      // A copy, because other clients use the same packet before it is sent.
      socket.send(Buffer.from(packet));
      const timer = setTimeout(() => settle(undefined), giveUpMs);
      const reply = await replied;
      clearTimeout(timer);
      if (reply === undefined) {
        lost += 1;
        continue;
      }
      columns.receivedAt[answered] = Date.now();
      columns.sentAt[answered] = sentAt;
      columns.question[answered] = question;
      columns.answer[answered] = numberOf(reply);
      answered += 1;
      if (answered % reportEvery === 0) report();
    }
    socket.close();
  }

  await Promise.all(Array.from({ length: sockets }, (_, index) => client(1_000 * index)));
  const used = {
    question: columns.question.subarray(0, answered),
    answer: columns.answer.subarray(0, answered),
    sentAt: columns.sentAt.subarray(0, answered),
    receivedAt: columns.receivedAt.subarray(0, answered),
  };
  return { ...used, answers: [...numbers.keys()], lost };
}

if (!isMainThread && parentPort !== null) {
  const port = parentPort;
  port.postMessage(await record(workerData as QuerySettings, () => port.postMessage('progress')));
}
