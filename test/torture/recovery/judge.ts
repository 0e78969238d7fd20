/**
 * Queries each overwatch and each resolver without a pause for the faults, and records every response that a client must not get.
 *
 *     finding         the response
 *     false denial    NXDOMAIN or NODATA for a record that exists
 *     wrong address   other addresses than the name has, only some of them, or those from before a change that is due
 *     bogus           fails validation with the DS of the parent, or with a DNSKEY set that a cache may hold
 *     replayable      has a signature that is valid for more than two weeks
 *     second key      has a key that neither `init` nor the rotation made
 *     failed lookup   an error of a resolver while an overwatch is whole, or its silence when all are; an error or silence of a whole overwatch
 *
 * A resolver hides a bogus answer by asking the next nameserver, so the responses of overwatches are validated here.
 * While two addresses are dead, unbound may try only these for more than 20 s, whatever program serves the third. So the time of a lookup
 * counts from the end of its fault, and the next fault waits for it.
 */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';
import { DNSSEC_OK, decode, encode, RECURSION_DESIRED } from 'dns-packet';
import { keyTagOf } from '../../../src/dns/dnssec/signing-key.ts';
import { validated } from '../../../src/simulation/judge/dnssec/validator.ts';
import { addressOf, type Changes } from './changes.ts';
import { fixed, type Installation, type Seat, seats, ttlSeconds, zone } from './installation.ts';

/** What the faults have done so far. */
export interface Situation {
  /** For each overwatch that is whole, since when. */
  readonly wholeSince: Map<Seat, number>;
  /** Overwatches that started without a peer, and so may have old addresses and cannot check their clock. */
  readonly isolated: Set<Seat>;
  /** Overwatches whose log is dated ahead, while too few peers respond to tell the time. They sign for all times, as the manual says. */
  readonly undecided: Set<Seat>;
  /** Since when resolvers must succeed; `Infinity` while no overwatch is whole. */
  resolvableSince: number;
  /** The tags of the first key and of its successor. */
  readonly keyTags: Set<number>;
  /** Whether the successor is made, but its tag not known yet. */
  expectsKey: boolean;
}

interface Question {
  readonly name: string;
  readonly type: 'A' | 'DNSKEY' | 'NS';
  /** Whether these are its addresses. Omitted: any records. */
  readonly accepts?: (addresses: string) => boolean;
  readonly isAbsent?: true;
}

const dayMs = 86_400_000;
/** A slow response is no finding before this. */
const responseMsMax = 20_000;

/** Undefined: no response. */
async function query(address: string, port: number, { name, type }: Question, signal: AbortSignal): Promise<Buffer | undefined> {
  const socket = createSocket('udp4');
  const additionals = [{ type: 'OPT', name: '.', udpPayloadSize: 1232, flags: DNSSEC_OK }];
  const packet = encode({ type: 'query', id: 7, flags: RECURSION_DESIRED, questions: [{ type, name }], additionals });
  socket.connect(port, address, () => socket.send(packet));
  // As a stub resolver does. Unbound drops the response to a query that has waited for two seconds.
  const again = setInterval(() => socket.send(packet), 1_500);
  const [response] = await once(socket, 'message', { signal }).catch(() => []);
  clearInterval(again);
  socket.close();
  return response;
}

const keyOf = ({ data: { flags, algorithm, key } }) => ({
  algorithm,
  key,
  keyTag: keyTagOf(Buffer.concat([Buffer.from([flags >> 8, flags & 255, 3, algorithm]), key])),
});

export function createJudge({ addresses, resolvers, parentDs }: Installation, changes: Changes, situation: Situation) {
  const findings: string[] = [];
  const counts = { answers: 0, withheld: 0, lookups: 0 };
  const keys = new Map<number, ReturnType<typeof keyOf>>();
  /** Until when a cache may hold a DNSKEY set, by its tags; and a signature, by its key. */
  const cached = { keySets: new Map<string, number>(), signers: new Map<number, number>() };
  const held = <T>(times: Map<T, number>) => [...times].flatMap(([what, until]) => (until > performance.now() ? [what] : []));
  const parentTags = () => parentDs().map((record) => Number.parseInt(record, 10));
  const openLookups = new Map<AbortController, Promise<unknown>>();
  let serial = 0;
  let isOver = false;

  /** `due`: the last change that the response must show. `oldest`: the same for its addresses. */
  function questions(due: number, oldest = due): readonly Question[] {
    const equal = (label: string, expected: string) => ({ name: `${label}.${zone}`, type: 'A', accepts: (found) => found === expected });
    const isRecent = (found: string) => changes.addressesFrom(oldest).includes(found);
    serial += 1;
    return [
      { name: zone, type: 'DNSKEY' },
      equal(`n${due}`, addressOf(due)),
      { name: `counter.${zone}`, type: 'A', accepts: isRecent },
      equal('app', fixed.app),
      equal('api', fixed.api),
      equal(`n${serial % (due + 1)}`, addressOf(serial % (due + 1))),
      equal(`r${serial}.wildcard`, fixed.wildcard),
      { name: `${seats[serial % seats.length]}.${zone}`, type: 'A' },
      { name: `absent${serial}.${zone}`, type: 'A', isAbsent: true },
    ];
  }

  function contentFault({ type, accepts, isAbsent }: Question, { rcode, answers }): string | undefined {
    const records = answers.filter((record) => record.type === type);
    if (records.length === 0) return isAbsent ? undefined : `false denial (${rcode})`;
    if (type === 'DNSKEY') {
      const tags = records.map((record) => keyOf(record).keyTag);
      const allowed = situation.keyTags.size + (situation.expectsKey ? 1 : 0);
      for (const record of records) keys.set(keyOf(record).keyTag, keyOf(record));
      return new Set([...situation.keyTags, ...keys.keys()]).size > allowed ? `second key (${tags})` : undefined;
    }
    const found = records.map(({ data }) => data).sort();
    return isAbsent || accepts?.(found.join(' ')) === false ? `wrong address (${found})` : undefined;
  }

  /** `trusted`: the keys that the parent named at any time of the query. */
  function signatureFault(packet: Buffer, reply, sentAt: number, trusted: readonly number[]): string | undefined {
    const records = [...reply.answers, ...reply.authorities];
    const tags = records.filter(({ type }) => type === 'DNSKEY').map((record) => keyOf(record).keyTag);
    const signatures = records.filter(({ type }) => type === 'RRSIG');
    const isInCaches = (tag: number) => held(cached.keySets).every((set) => set.split(',').includes(String(tag)));
    const anchors = [...keys.values()].filter(({ keyTag }) => (tags.length > 0 ? trusted.includes(keyTag) : isInCaches(keyTag)));
    try {
      validated(packet, new Map([[zone, anchors]]), Date.now());
    } catch (error) {
      return `bogus (${error.message}: ${signatures.map(({ data }) => `key ${data.keyTag} from ${data.inception} to ${data.expiration}`)})`;
    }
    if (tags.length > 0) {
      cached.keySets.set(String(tags), sentAt + ttlSeconds.keys * 1_000);
      const lacking = held(cached.signers).filter((tag) => !tags.includes(tag));
      if (lacking.length > 0) return `bogus (caches hold signatures of key ${lacking})`;
    } else for (const { data, ttl } of signatures) cached.signers.set(data.keyTag, sentAt + ttl * 1_000);
    return signatures.some(({ data }) => data.expiration * 1_000 > Date.now() + 14 * dayMs) ? 'replayable' : undefined;
  }

  const isFailure = (reply) => !['NOERROR', 'NXDOMAIN'].includes(reply?.rcode);
  function record(source: string, { name, type }: Question, fault: string | undefined): void {
    if (fault !== undefined) findings.push(`${new Date().toISOString()} ${source}, ${name} ${type}: ${fault}`);
  }

  /** Resolves to whether it answered. */
  async function askOverwatch(seat: Seat, question: Question): Promise<boolean> {
    const [sentAt, trusted] = [performance.now(), parentTags()];
    const isWhole = () => (situation.wholeSince.get(seat) ?? Infinity) < sentAt;
    const packet = await query(addresses[seat], 53, question, AbortSignal.timeout(isWhole() ? responseMsMax : 1_000));
    const reply = packet && decode(packet);
    if (isFailure(reply)) {
      if (reply !== undefined) counts.withheld += 1;
      if (isWhole()) record(seat, question, `failed lookup (${reply?.rcode ?? 'no response'})`);
      return false;
    }
    counts.answers += 1;
    const fault = contentFault(question, reply) ?? signatureFault(packet, reply, sentAt, [...trusted, ...parentTags()]);
    record(seat, question, fault === 'replayable' && (situation.isolated.has(seat) || situation.undecided.has(seat)) ? undefined : fault);
    return true;
  }

  async function askResolver(name: string, question: Question): Promise<boolean> {
    const sentAt = performance.now();
    const limit = new AbortController();
    const response = query('127.0.0.1', resolvers[name].port, question, limit.signal);
    openLookups.set(limit, response);
    const packet = await response;
    openLookups.delete(limit);
    const reply = packet && decode(packet);
    if (isFailure(reply)) {
      if (situation.resolvableSince < sentAt) record(name, question, `failed lookup (${reply?.rcode ?? 'no response'})`);
      return false;
    }
    counts.lookups += 1;
    record(name, question, contentFault(question, reply) ?? (name === 'plain' || reply.flag_ad ? undefined : 'bogus (not secure)'));
    return true;
  }

  /** Requires that all overwatches are whole. */
  async function finishLookups(): Promise<void> {
    const begun = new Map(openLookups);
    const timer = setTimeout(() => {
      for (const limit of begun.keys()) limit.abort();
    }, responseMsMax);
    await Promise.all(begun.values());
    clearTimeout(timer);
  }

  async function resolvesAll(): Promise<boolean> {
    const results = Object.keys(resolvers).flatMap((name) => forResolver().map((question) => askResolver(name, question)));
    await finishLookups();
    return all(results);
  }

  const forOverwatch = (seat: Seat) => {
    const due = changes.lastDue([seat], performance.now());
    return questions(due, situation.isolated.has(seat) ? 0 : due);
  };
  /** Caches count whole seconds, and hold a denial for the TTL of the apex. */
  const forResolver = () => {
    const due = changes.lastDue(seats, performance.now() - (ttlSeconds.keys + 2) * 1_000);
    return questions(due, situation.resolvableSince === Infinity ? 0 : due);
  };
  const all = async (results: readonly Promise<boolean>[]) => (await Promise.all(results)).every(Boolean);
  const answersAll = (seat: Seat) => all(forOverwatch(seat).map((question) => askOverwatch(seat, question)));

  /** One question in each turn, but all of them while an overwatch is on its way back. */
  async function watchOverwatch(seat: Seat): Promise<void> {
    for (let turn = 0; !isOver; turn += 1) {
      const asked = forOverwatch(seat);
      if (situation.wholeSince.has(seat)) await askOverwatch(seat, asked[turn % asked.length]);
      else await answersAll(seat);
      await pause(80);
    }
  }

  async function watchResolver(name: string): Promise<void> {
    for (let turn = 0; !isOver; turn += 1) {
      const asked = forResolver();
      void askResolver(name, asked[turn % asked.length]);
      await pause(120);
    }
  }

  return {
    findings,
    counts,
    answersAll,
    finishLookups,
    resolvesAll,
    async start(): Promise<void> {
      await askOverwatch('ns1', { name: zone, type: 'DNSKEY' });
      for (const seat of seats) void watchOverwatch(seat);
      for (const name of Object.keys(resolvers)) void watchResolver(name);
    },
    stop: () => void (isOver = true),
  };
}
